package causal

// Renumber gives the row's new versions, those of last.Actor after last, consecutive sequence numbers after next, and
// appends their dots to dots. The row must not have been shared yet.
func (c *Row) Renumber(last Dot, next *Dot, dots []Dot) []Dot {
	isNew := func(d Dot) bool { return d.Actor == last.Actor && d.Seq > last.Seq }
	var put []written
	if c.Elements != nil && c.since != nil {
		put, _ = c.since.net() // sorted by dot, so the new ones are contiguous
		for len(put) > 0 && !isNew(put[0].dot) {
			put = put[1:]
		}
		for len(put) > 0 && !isNew(put[len(put)-1].dot) {
			put = put[:len(put)-1]
		}
	}
	for i := range c.Versions {
		d := &c.Versions[i].Dot
		if !isNew(*d) {
			continue
		}
		for len(put) > 0 && put[0].dot.Seq < d.Seq {
			dots = append(dots, c.renumber(&put[0], next))
			put = put[1:]
		}
		next.Seq++
		d.Seq = next.Seq
		dots = append(dots, *d)
	}
	for i := range put {
		dots = append(dots, c.renumber(&put[i], next))
	}
	for i := range c.Vector {
		if d := &c.Vector[i]; d.Actor == last.Actor {
			d.Seq = next.Seq
		}
	}
	return dots
}

// renumber gives one element the next number.
func (c *Row) renumber(w *written, next *Dot) Dot {
	next.Seq++
	if w.dot.Seq != next.Seq {
		e := c.Edit()
		e.remove(w.name, w.dot)
		x := w.element
		x.dot = *next
		e.join(e.key(new(scratch), w.name), w.name, &x)
		c.Edited(e)
	}
	return *next
}
