package causal

import "slices"

// Upto returns the clock that contains every dot of actor a up to n.
func Upto(a Actor, n uint64) (c Clock) {
	if n > 0 {
		c.entries = []Entry{{Actor: a, Base: n}}
	}
	return c
}

// Only returns the part of the clock that belongs to one actor.
func (c *Clock) Only(a Actor) (out Clock) {
	c.settle()
	if e := c.of(a); e.Base > 0 || len(e.Above) > 0 {
		out.entries = []Entry{{e.Actor, e.Base, append([]Range(nil), e.Above...)}}
	}
	return out
}

// Within returns the dots of the clock that v covers.
func (c *Clock) Within(v Vector) (out Clock) {
	c.settle()
	for _, d := range v {
		e := c.of(d.Actor)
		part := Entry{d.Actor, min(e.Base, d.Seq), nil}
		for _, r := range e.Above[:e.after(d.Seq)] {
			part.Above = append(part.Above, Range{r.From, min(r.To, d.Seq)})
		}
		if part.Base > 0 || part.Above != nil {
			out.entries = append(out.entries, part)
		}
	}
	return out
}

// Common returns the dots that are in both clocks, without a horizon.
func (c *Clock) Common(o *Clock) (out Clock) {
	o.settle()
	for mine := range c.Entries() {
		theirs := o.of(mine.Actor)
		for x, y := mine.runs(), theirs.runs(); len(x) > 0 && len(y) > 0; {
			if both := (Range{max(x[0].From, y[0].From), min(x[0].To, y[0].To)}); both.From <= both.To {
				out.AddRange(mine.Actor, both)
			}
			if x[0].To < y[0].To {
				x = x[1:]
			} else {
				y = y[1:]
			}
		}
	}
	return out
}

// runs returns all of the entry's sequence numbers. The result is only read.
func (e *Entry) runs() []Range {
	if e.Base == 0 {
		return e.Above
	}
	return append([]Range{{1, e.Base}}, e.Above...)
}

// Len returns the number of dots in the clock.
func (c *Clock) Len() (n uint64) {
	for e := range c.Entries() {
		n += e.Base
		for _, r := range e.Above {
			n += r.To - r.From + 1
		}
	}
	return n
}

// RemoveUpTo removes an actor's dots up to seq and returns how many it removed. It is for callers that use a Clock as a
// plain set of dots.
func (c *Clock) RemoveUpTo(a Actor, seq uint64) (gone uint64) {
	c.settle()
	c.detach(a)
	i, ok := c.find(a)
	if !ok {
		return 0
	}
	e := &c.entries[i]
	if e.Base > 0 {
		e.Above, e.Base = slices.Insert(e.Above, 0, Range{1, e.Base}), 0
	}
	first := e.after(seq)
	for _, r := range e.Above[:first] {
		gone += min(r.To, seq) - r.From + 1
	}
	if first > 0 && e.Above[first-1].To > seq {
		first--
		e.Above[first].From = seq + 1
	}
	e.Above = e.Above[first:]
	switch {
	case len(e.Above) == 0:
		c.entries = slices.Delete(c.entries, i, i+1)
	case e.Above[0].From == 1: // nothing was removed
		e.Base = e.Above[0].To
		e.drop(0)
	}
	return gone
}
