package causal

import "slices"

// Garbage collection waits for the owners, but not for hints, retired replicas or old copies of a data directory.
// These can hold an outdated row: one whose key was deleted, collected and perhaps written again. The later write has
// not seen that row, so the two look concurrent.
//
// The versions of an outdated row do no harm by themselves, because their dots are late everywhere else. But an
// eviction and a TTL version also act on concurrent writes, and that effect outlasts them.

// AltersUnseen reports whether a merge with c drops writes of the other row that c has not seen, or changes their
// deadline. A row that may be outdated must not be merged then. The other row may be a delta.
func (c Row) AltersUnseen(other Row) bool {
	if c.Vector.CoversAll(other.Vector) || other.Evicts(c) {
		return false
	}
	return c.Evicts(other) || c.expiresUnseen(other)
}

// expiresUnseen reports whether c has a TTL version that is new to the other row, and covers elements that are new to
// c. It does not read the elements of a large collection, and assumes that there are such.
func (c Row) expiresUnseen(other Row) bool {
	v := NewestTTL(c.Versions)
	if v == nil || other.Vector.Covers(v.Dot) || !v.ttl().over(newestTTL(other.Versions)) {
		return false
	}
	covered := func(e Version) bool { return e.Kind.Element() && v.Covers(e.HLC) && !c.Vector.Covers(e.Dot) }
	return other.Elements != nil || slices.ContainsFunc(other.Versions, covered)
}
