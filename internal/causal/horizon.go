package causal

import "slices"

// Every restart of a coordinator brings a new actor, and a key's vector would gain an entry for each. Actor IDs grow
// with time, so one ID, a horizon, can stand for all that are below it. Those actors are sealed: they issue no more
// dots, and none of their dots is unknown to the replica that sealed them (antientropy.Sealer).
//
// A Clock with a horizon contains every dot of the sealed actors. It still lists them, so it takes no dot for
// processed that it has not seen.
//
// A Vector with a horizon covers every dot of the sealed actors, and has no entries for them. Giving a row a horizon
// only raises its vector, over dots whose effects the writer holds, so it needs no merge rule of its own.
//
// Both encode the horizon as their first entry, under the actor ID 0, and with the horizon for its sequence number. A
// clock compares that entry like any other: it covers a vector with a horizon only if its own is no lower. Vectors that
// are derived from clocks, such as the GC watermark, never have one.

// horizonActor is the actor ID of a horizon's entry. NewActor never returns it.
const horizonActor Actor = 0

// sealedEntries is the number of a vector's entries that are worth replacing with a horizon.
const sealedEntries = 4

// Horizon returns the actor ID below which the vector covers all dots, or 0.
func (v Vector) Horizon() Actor {
	if len(v) == 0 || v[0].Actor != horizonActor {
		return 0
	}
	return Actor(v[0].Seq)
}

// Dots returns the entries without the horizon. A horizon is raised only by a write, so the entries show every write
// that the vector has and an earlier one lacks.
func (v Vector) Dots() Vector {
	if v.Horizon() != 0 {
		return v[1:]
	}
	return v
}

// Below returns the entries of the actors below an actor ID.
func (v Vector) Below(a Actor) Vector {
	v = v.Dots()
	end, _ := slices.BinarySearchFunc(v, a, byActor)
	return v[:end:end]
}

// Sealed returns the vector with a horizon, in a new slice, if that makes it much shorter. Otherwise it returns v. The
// row must hold the effects of all dots below the horizon.
func (v Vector) Sealed(horizon Actor) Vector {
	if len(v) <= sealedEntries || len(v.Below(horizon)) < sealedEntries {
		return v
	}
	return v.Join(Vector{{horizonActor, uint64(horizon)}})
}

// withoutSealed removes, in place, the entries that the vector's horizon covers.
func (v Vector) withoutSealed() Vector {
	if horizon := v.Horizon(); horizon != 0 {
		return slices.Delete(v, 1, 1+len(v.Below(horizon)))
	}
	return v
}

// listsSealed reports whether a sorted vector has an entry that its horizon covers, which no valid one has.
func (v Vector) listsSealed() bool { return len(v) > 1 && v[1].Actor < v.Horizon() }

// sealedBy reports whether a is below a horizon.
func (a Actor) sealedBy(horizon Actor) bool { return a < horizon && a != horizonActor }

// Horizon returns the actor ID below which the clock contains all dots, or 0.
func (c *Clock) Horizon() Actor { return c.horizon }

// Seal returns a clock that has only a horizon. It may be merged into a clock that contains all dots below it.
func Seal(horizon Actor) Clock { return Clock{horizon: horizon} }

// Below returns the dots of the actors below an actor ID, without a horizon.
func (c *Clock) Below(a Actor) (out Clock) {
	c.settle()
	out.past = c.past.Below(a)
	end, _ := c.find(a)
	out.entries = c.entries[:end]
	return out.Clone()
}

// HasGaps reports whether the clock lacks a dot of an actor and contains a later one.
func (c *Clock) HasGaps() bool {
	c.settle()
	return slices.ContainsFunc(c.entries, func(e Entry) bool { return len(e.Above) > 0 })
}

// Unsealed returns the clock's actors from its horizon on, in ascending order.
func (c *Clock) Unsealed() (actors []Actor) {
	recent := c.from(c.horizon)
	for e := range recent.Entries() {
		actors = append(actors, e.Actor)
	}
	return actors
}

// from returns the dots of the actors from an actor ID on. The result shares the clock's memory, and is only read.
func (c *Clock) from(a Actor) Clock {
	c.settle()
	start, _ := c.find(a)
	return Clock{entries: c.entries[start:], past: c.past[len(c.past.Below(a)):]}
}

// isWithin reports whether a vector covers all dots of the clock.
func (c *Clock) isWithin(v Vector) bool {
	for e := range c.Entries() {
		if last := (Dot{e.Actor, c.Max(e.Actor)}); last.Seq > 0 && !v.Covers(last) {
			return false
		}
	}
	return true
}
