package causal

import (
	"cmp"
	"iter"
	"slices"

	"shoal/internal/invariant"
)

// Range is an inclusive run of sequence numbers.
type Range struct{ From, To uint64 }

// Entry is a clock's content for one actor: every sequence number up to Base, and the runs in Above. The runs are
// sorted, disjoint and not adjacent, and the first starts above Base+1.
type Entry struct {
	Actor Actor
	Base  uint64
	Above []Range
}

// Clock is the exact set of dots that a partition replica has processed. The zero Clock is empty and usable. It is
// changed in place: copy it with Clone, not by assignment.
type Clock struct {
	entries  []Entry
	buffered []Dot  // processed dots that are not in entries yet: see clock_buffer.go
	past     Vector // actors without gaps that have had no dot lately: see clock_past.go
	horizon  Actor  // see horizon.go
}

// Entries returns the clock's entries sorted by actor. The caller must change neither them nor the clock.
func (c *Clock) Entries() iter.Seq[Entry] {
	return func(yield func(Entry) bool) { c.each(yield) } // a method value would make yield escape
}

// IsZero reports whether no dot is in the clock.
func (c *Clock) IsZero() bool { return len(c.entries) == 0 && len(c.past) == 0 && c.horizon == 0 }

func (c *Clock) find(a Actor) (int, bool) {
	if n := len(c.entries); n > 0 && c.entries[n-1].Actor == a { // the newest actor is the last and the busiest
		return n - 1, true
	}
	return slices.BinarySearchFunc(c.entries, a, func(e Entry, a Actor) int { return cmp.Compare(e.Actor, a) })
}

// Contains reports whether the dot has been processed.
func (c *Clock) Contains(d Dot) bool {
	i, ok := c.find(d.Actor)
	if !ok {
		return d.Seq > 0 && d.Seq <= c.endedBase(d.Actor)
	}
	return c.entries[i].contains(d.Seq) || len(c.buffered) > 0 && c.isBuffered(d)
}

// Through returns the end of the gapless run of dots that contains d, or 0 if the clock lacks d.
func (c *Clock) Through(d Dot) uint64 {
	c.settle()
	e := c.of(d.Actor)
	if !e.contains(d.Seq) {
		return 0
	}
	if d.Seq <= e.Base {
		return e.Base
	}
	return e.Above[e.after(d.Seq)-1].To
}

func (e *Entry) contains(seq uint64) bool {
	if seq <= e.Base {
		return true
	}
	i := e.after(seq)
	return i > 0 && seq <= e.Above[i-1].To
}

// after returns the index of the first run that starts above seq.
func (e *Entry) after(seq uint64) int {
	i, found := slices.BinarySearchFunc(e.Above, seq, func(r Range, seq uint64) int { return cmp.Compare(r.From, seq) })
	if found {
		i++
	}
	return i
}

// Base returns the actor's highest sequence number up to which the clock has no gap.
func (c *Clock) Base(a Actor) uint64 {
	if i, ok := c.find(a); ok {
		return c.entries[i].Base
	}
	return c.endedBase(a)
}

// endedBase is Base for an actor that is not in entries.
func (c *Clock) endedBase(a Actor) uint64 {
	if a == horizonActor {
		return uint64(c.horizon)
	}
	return c.past.Of(a)
}

// Max returns the highest seq of the actor in the clock, 0 when there is none.
func (c *Clock) Max(a Actor) uint64 {
	c.settle()
	e := c.of(a)
	if n := len(e.Above); n > 0 {
		return e.Above[n-1].To
	}
	return e.Base
}

// Add marks one dot as processed and reports whether it was new. Seq 0 names no dot and is never new.
func (c *Clock) Add(d Dot) bool {
	if d.Seq == 0 {
		return false
	}
	e := c.edit(d.Actor)
	if d.Seq == e.Base+1 && len(e.Above) == 0 { // the usual case
		e.Base = d.Seq
		return true
	}
	if n := len(e.Above); n > 0 && e.Above[n-1].To == d.Seq-1 && len(c.buffered) == 0 { // in order, after a gap
		e.Above[n-1].To = d.Seq
		return true
	}
	if len(e.Above) >= manyRuns { // with fewer runs, none of this actor's dots are buffered
		if d.Seq > e.Base+1 {
			return c.addBuffered(e, d)
		}
		c.settle()
	}
	return e.add(d.Seq)
}

func (e *Entry) add(seq uint64) bool {
	if e.contains(seq) {
		return false
	}
	i := e.after(seq)
	atBase := seq-1 == e.Base
	touchesLeft := i > 0 && e.Above[i-1].To == seq-1
	touchesRight := i < len(e.Above) && e.Above[i].From-1 == seq
	switch {
	case atBase && touchesRight:
		e.Base = e.Above[0].To
		e.drop(0)
	case atBase:
		e.Base = seq
	case touchesLeft && touchesRight:
		e.Above[i-1].To = e.Above[i].To
		e.drop(i)
	case touchesLeft:
		e.Above[i-1].To = seq
	case touchesRight:
		e.Above[i].From = seq
	default:
		e.Above = slices.Insert(e.Above, i, Range{seq, seq})
	}
	if invariant.Enabled {
		checkEntry(e)
	}
	return true
}

func (e *Entry) drop(i int) {
	e.Above = slices.Delete(e.Above, i, i+1)
	if len(e.Above) == 0 {
		e.Above = nil
	}
}

// Union marks every dot of o as processed.
func (c *Clock) Union(o *Clock) {
	c.settle()
	c.horizon = max(c.horizon, o.horizon)
	if c.SharesPast(o) {
		o = new(o.Recent())
	}
	for e := range o.Entries() {
		if mine := c.of(e.Actor); !mine.covers(&e) {
			c.edit(e.Actor).union(&e)
		}
	}
}

// union merges two sorted lists of runs and restores the invariants of Entry. It subtracts from starts rather than
// adding to ends, which could overflow.
func (e *Entry) union(o *Entry) {
	e.Base = max(e.Base, o.Base)
	x, y := e.Above, o.Above
	var out []Range
	if n := len(x) + len(y); n > manyRuns {
		out = make([]Range, 0, n)
	}
	for len(x) > 0 || len(y) > 0 {
		var r Range
		if len(y) == 0 || len(x) > 0 && x[0].From <= y[0].From {
			r, x = x[0], x[1:]
		} else {
			r, y = y[0], y[1:]
		}
		if last := len(out) - 1; r.From-1 <= e.Base {
			e.Base = max(e.Base, r.To)
		} else if last >= 0 && r.From-1 <= out[last].To {
			out[last].To = max(out[last].To, r.To)
		} else {
			out = append(out, r)
		}
	}
	e.Above = out
	if invariant.Enabled {
		checkEntry(e)
	}
}

// Covers reports whether every dot of o is in c, and c's horizon is no lower.
func (c *Clock) Covers(o *Clock) bool {
	if c.horizon < o.horizon {
		return false
	}
	c.settle()
	o.settle()
	for _, e := range o.entries {
		if mine := c.of(e.Actor); !mine.covers(&e) {
			return false
		}
	}
	return c.SharesPast(o) || c.CoversVector(o.past)
}

func (e *Entry) covers(o *Entry) bool {
	if o.Base > e.Base { // e lacks e.Base+1
		return false
	}
	for _, r := range o.Above {
		if r.To <= e.Base {
			continue
		}
		if i := e.after(r.From); i == 0 || r.To > e.Above[i-1].To {
			return false
		}
	}
	return true
}

// CoversVector reports whether the clock has every dot up to each entry of v, that is, whether its bases reach v.
func (c *Clock) CoversVector(v Vector) bool {
	ended, v := afterCommonStart(c.past, v)
	past := walk(ended)
	for _, d := range v {
		if (len(past) == 0 || past.next(d.Actor) < d.Seq) && c.Base(d.Actor) < d.Seq {
			return false
		}
	}
	return true
}

// Bases returns the vector up to which the clock has no gaps, in a new slice.
func (c *Clock) Bases() Vector {
	v := make(Vector, 0, len(c.past)+len(c.entries))
	for e := range c.Entries() {
		if e.Base > 0 {
			v = append(v, Dot{e.Actor, e.Base})
		}
	}
	return v
}

// Limit lowers v to the clock's bases, in place, and returns what remains of it.
func (c *Clock) Limit(v Vector) Vector {
	past, kept := walk(c.past), v[:0]
	for _, d := range v {
		if past.next(d.Actor) < d.Seq {
			d.Seq = min(d.Seq, c.Base(d.Actor))
		}
		if d.Seq > 0 {
			kept = append(kept, d)
		}
	}
	return kept
}

// Clone returns an independent copy.
func (c *Clock) Clone() Clock {
	c.settle()
	out := Clock{entries: slices.Clone(c.entries), past: c.past, horizon: c.horizon}
	for i := range out.entries {
		out.entries[i].Above = slices.Clone(out.entries[i].Above)
	}
	return out
}

// Equal reports whether both clocks hold the same dots.
func (c *Clock) Equal(o *Clock) bool { return c.Covers(o) && o.Covers(c) }
