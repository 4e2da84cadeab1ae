package causal

import "slices"

// Renumber gives the row's new versions, those of last.Actor after last, consecutive sequence numbers after next, and
// appends their dots to dots. The row must not have been shared yet. A row that came from ToEditable becomes flat,
// and so does a Text whose base was never stored. An increment whose base was never stored becomes its own base,
// because a later write may get that dot.
//
// It takes time in proportion to all changes since the row was settled, so a sequence of commands calls it only once.
func (c *Row) Renumber(last Dot, next *Dot, dots []Dot) []Dot {
	isNew := func(d Dot) bool { return d.Actor == last.Actor && d.Seq > last.Seq }
	hasNewBase := func(x *element) bool { return len(x.sum()) >= baseBytes && isNew(baseOf(x.sum())) }
	if c.since != nil && c.since.whole || c.Text != nil && isNew(c.Text.base) {
		*c = c.Flat()
	}
	dots = ReserveDots(dots, len(c.Versions))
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
	var moved []renumbered
	renumberElement := func(w *written) {
		next.Seq++
		if hasNewBase(&w.element) {
			moved = append(moved, renumbered{&written{w.name, w.withBase(*next)}, *next})
		} else if w.dot.Seq != next.Seq {
			moved = append(moved, renumbered{w, *next})
		}
		dots = append(dots, *next)
	}
	for i := range c.Versions {
		d := &c.Versions[i].Dot
		if !isNew(*d) {
			continue
		}
		for ; len(put) > 0 && put[0].dot.Seq < d.Seq; put = put[1:] {
			renumberElement(&put[0])
		}
		if o := c.Versions[i].Origin; o != nil && isNew(o.Dot) { // the origin was never stored
			c.Versions[i].Origin = nil
		}
		next.Seq++
		d.Seq = next.Seq
		dots = append(dots, *d)
		if v := &c.Versions[i]; v.Kind.Element() && v.hasRecord() {
			if name, x := v.element(); hasNewBase(&x) {
				v.Payload = CountedPayload(name, x.withBase(*d).added, x.value)
			}
		}
	}
	for i := range put {
		renumberElement(&put[i])
	}
	if len(moved) > 0 {
		e := c.Edit()
		e.named = e.named.Draft()
		e.setDots(moved...)
		e.named = e.named.Final()
		c.Edited(e)
	}
	for i := range c.Vector {
		if d := &c.Vector[i]; d.Actor == last.Actor {
			d.Seq = next.Seq
		}
	}
	return dots
}

// CloseGaps gives the versions that the edit e has put and not removed consecutive sequence numbers after last,
// and appends their dots to dots. Unlike Renumber, it does not look at earlier edits.
func (e *Elements) CloseGaps(last Dot, dots []Dot) []Dot {
	put := e.since.put
	isNew := func(x ElementRef) bool { return x.Dot.Actor == last.Actor && x.Dot.Seq > last.Seq }
	if slices.ContainsFunc(e.since.gone, isNew) || !inSequence(put, last) {
		own := since{put: slices.Clone(put), gone: slices.Clone(e.since.gone)}
		put, _ = own.net()
	}
	for i := range put {
		last.Seq++
		if put[i].dot != last {
			e.setDots(renumbered{&put[i], last}) // it moves down, to a dot that is free
		}
		dots = append(dots, last)
	}
	return dots
}

// inSequence reports whether versions have the dots that follow last, in order.
func inSequence(list []written, last Dot) bool {
	for i := range list {
		last.Seq++
		if list[i].dot != last {
			return false
		}
	}
	return true
}

// renumbered is a version with the dot that it is to get.
type renumbered struct {
	*written
	to Dot
}

// setDots gives versions other dots. Two versions of a name must never share a dot, and one may get the dot that
// another had, so all are removed before any is added again.
func (e *Elements) setDots(list ...renumbered) {
	hasSiblings := e.siblings.Len() > 0
	if hasSiblings {
		for _, w := range list {
			e.remove(w.name, w.dot)
		}
	}
	for _, w := range list {
		var r scratch
		x := w.element
		x.dot = w.to
		if hasSiblings {
			e.join(e.key(&r, w.name), w.name, &x)
		} else {
			e.swap(e.key(&r, w.name), w.name, &x)
		}
	}
}
