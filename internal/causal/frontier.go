package causal

import "slices"

// Frontier is a version vector that was derived from clocks. It shares their ended actors (clock_past.go), so the cost
// of computing it does not grow with those. The zero Frontier covers no dot.
type Frontier struct {
	past    Vector // never modified
	recent  Vector // entries above those of past
	horizon Actor  // the lowest of the clocks
}

// FrontierOf returns the frontier that equals v, which must not change afterwards.
func FrontierOf(v Vector) Frontier { return Frontier{past: v} }

// Frontier is Bases as a Frontier.
func (c *Clock) Frontier() Frontier {
	f := Frontier{past: c.past, recent: make(Vector, 0, len(c.entries)), horizon: c.horizon}
	for i := range c.entries {
		if e := &c.entries[i]; e.Base > c.past.Of(e.Actor) {
			f.recent = append(f.recent, Dot{e.Actor, e.Base})
		}
	}
	return f
}

// LimitTo lowers the frontier to the bases of a clock. Earlier copies of the frontier become invalid.
func (f *Frontier) LimitTo(c *Clock) {
	if len(f.past) > 0 && !sameSlice(f.past, c.past) {
		f.past, f.recent = nil, f.Vector()
	}
	f.recent = slices.DeleteFunc(c.Limit(f.recent), f.past.Covers)
	f.horizon = min(f.horizon, c.horizon)
}

// Horizon returns the horizon that all the clocks have. Above and Vector omit it.
func (f Frontier) Horizon() Actor { return f.horizon }

// Of returns the highest seq of the actor, 0 when there is none.
func (f Frontier) Of(a Actor) uint64 {
	if a == horizonActor {
		return uint64(f.horizon)
	}
	if seq := f.recent.Of(a); seq > 0 {
		return seq
	}
	return f.past.Of(a)
}

// Covers reports whether the dot is at or below the frontier.
func (f Frontier) Covers(d Dot) bool { return d.Seq <= f.Of(d.Actor) }

// Above returns the entries that w does not cover, in a new slice.
func (f Frontier) Above(w Vector) Vector {
	above := f.recent.Above(w)
	if ended := f.past.Above(w); len(ended) > 0 {
		return ended.Join(above)
	}
	return above
}

// Vector returns all entries, in a new slice.
func (f Frontier) Vector() Vector { return f.past.Join(f.recent) }
