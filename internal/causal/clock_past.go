package causal

import (
	"slices"

	"shoal/internal/invariant"
)

// A clock gains an actor with each restart of an owner, and a node holds many copies of each clock. Nearly all of
// those actors have ended, and have no gaps. They are kept in Clock.past, which needs 16 bytes for each and is never
// modified, so copies share it. An actor that gets another dot has an entry again, which overrides the one in past.
//
// Comparing or joining two clocks that share past skips it. So the clocks of a partition's other owners are made to
// share the local one (AdoptPast), and the work of each second does not grow with the number of restarts.

// manyActors is the least number of entries that are worth moving to past.
const manyActors = 8

// of returns the clock's content for an actor, which may be empty, without the buffered dots.
func (c *Clock) of(a Actor) Entry {
	if i, ok := c.find(a); ok {
		return c.entries[i]
	}
	return Entry{Actor: a, Base: c.past.Of(a)}
}

// edit returns an actor's entry for modification, and creates it if necessary. It is valid until the next call.
func (c *Clock) edit(a Actor) *Entry {
	i, ok := c.find(a)
	if ok {
		return &c.entries[i]
	}
	if invariant.Enabled {
		invariant.Check(a != horizonActor, "a horizon is not added to a clock as a dot")
	}
	if len(c.entries) >= manyActors && len(c.entries) == cap(c.entries) {
		c.archive()
		i, _ = c.find(a)
	}
	c.entries = slices.Insert(c.entries, i, Entry{Actor: a, Base: c.past.Of(a)})
	return &c.entries[i]
}

// archive moves the entries without gaps to past, if there are enough of them to justify copying it.
func (c *Clock) archive() {
	var gapless Vector
	var rest []Entry
	for _, e := range c.entries {
		if len(e.Above) > 0 {
			rest = append(rest, e)
		} else if e.Base > 0 {
			gapless = append(gapless, Dot{e.Actor, e.Base})
		}
	}
	if len(gapless) >= max(manyActors, len(c.past)/64) {
		c.entries, c.past = rest, slices.Clone(c.past.Join(gapless)) // without the spare capacity
	}
}

// detach takes an actor out of past, so that its entry can lose dots.
func (c *Clock) detach(a Actor) {
	if c.past.Of(a) == 0 {
		return
	}
	c.edit(a)
	c.past = slices.DeleteFunc(slices.Clone(c.past), func(d Dot) bool { return d.Actor == a })
}

// each is the iterator that Entries returns.
func (c *Clock) each(yield func(Entry) bool) {
	c.settle()
	entries := c.entries
	for _, d := range c.past {
		overridden := false
		for ; len(entries) > 0 && entries[0].Actor <= d.Actor; entries = entries[1:] {
			overridden = entries[0].Actor == d.Actor
			if !yield(entries[0]) {
				return
			}
		}
		if !overridden && !yield(Entry{Actor: d.Actor, Base: d.Seq}) {
			return
		}
	}
	for _, e := range entries {
		if !yield(e) {
			return
		}
	}
}

// actors returns the number of actors that the clock has entries for.
func (c *Clock) actors() int {
	n := len(c.past)
	for i := range c.entries {
		if c.past.Of(c.entries[i].Actor) == 0 {
			n++
		}
	}
	return n
}

// sameSlice reports whether two vectors are not empty, and are the same memory.
func sameSlice(v, w Vector) bool { return len(v) > 0 && len(v) == len(w) && &v[0] == &w[0] }

// SharesPast reports whether two clocks have ended actors, and share them.
func (c *Clock) SharesPast(o *Clock) bool { return sameSlice(c.past, o.past) }

// Past returns the dots that the clock shares with its copies.
func (c *Clock) Past() Clock { return Clock{past: c.past} }

// Recent returns the actors that are not only in Past, with all their dots, and the horizon. It is valid until the
// clock changes, and must not be modified.
func (c *Clock) Recent() Clock {
	c.settle()
	return Clock{entries: c.entries, horizon: c.horizon}
}

// AdoptPast makes the clock share the ended actors of o, if it has all their dots. Its own dots do not change.
func (c *Clock) AdoptPast(o *Clock) {
	if len(o.past) == 0 || c.SharesPast(o) || !c.CoversVector(o.past) {
		return
	}
	var entries []Entry
	past := walk(o.past)
	for e := range c.Entries() {
		if e.Base > past.next(e.Actor) || len(e.Above) > 0 {
			entries = append(entries, e)
		}
	}
	c.entries, c.past = entries, o.past
}
