package engine

import "shoal/internal/causal"

// dotSet is the set of dots that have entries in a partition's log, in live segments or in Pebble.
type dotSet struct {
	set causal.Clock
	n   int // dots
}

// add reports whether the dot was new.
func (x *dotSet) add(d causal.Dot) bool {
	if !x.set.Add(d) {
		return false
	}
	x.n++
	return true
}

// cut removes the dots of an actor up to a seq and returns how many there were.
func (x *dotSet) cut(a causal.Actor, seq uint64) int {
	gone := int(x.set.RemoveUpTo(a, seq))
	x.n -= gone
	return gone
}

func (x *dotSet) append(b []byte) []byte { return x.set.Append(b) }

func decodeDotSet(b []byte) (dotSet, error) {
	set, err := causal.DecodeClock(b)
	return dotSet{set, int(set.Len())}, err
}
