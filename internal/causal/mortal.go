package causal

import "slices"

// A row that has ended is kept until all owners have it, so that what it had replaced does not come back with one that
// was away. Sessions, locks and caches need not wait for that: where everything that a version replaced ends no later
// than the version does, an owner that comes back has nothing that anybody would see. Such a version is mortal. When
// all versions of a row are, and have ended, the row is forgotten at once, and nobody is asked.

// mortalFlag stands beside the kind in a stored version.
const mortalFlag = 0x80

// ReplacedBy says what a new version has replaced: of the row, these versions. It makes the version mortal if that is
// so. What removes mortal values ends when the last of them would have.
func (c Row) ReplacedBy(v *Version, gone []Version) {
	switch {
	case c.Large(), len(c.Versions) == 0 && len(c.Vector) > 0:
		// a flush left the vector, which still replaces something
		return
	case v.Kind == KindString && v.Expiry == 0,
		v.Kind == KindTombstone && (v.Expiry != 0 || len(v.Payload) > 0 || len(gone) == 0):
		return
	case v.Kind != KindString && v.Kind != KindTombstone:
		return
	}
	until := v.Expiry
	for i := range gone {
		x := &gone[i]
		if !x.Mortal || v.Kind == KindString && x.Expiry > until {
			return
		}
		until = max(until, x.Expiry)
	}
	v.Mortal, v.Expiry = true, until
}

// EndsAt is when the row can be forgotten without asking anybody, unix ms; 0: never.
func (r *Replica) EndsAt(row Row) (at int64) {
	if row.Large() || !r.Flushed.IsZero() && !row.accounted() {
		return 0
	}
	for i := range row.Versions {
		v := &row.Versions[i]
		if !v.Mortal {
			return 0
		}
		at = max(at, v.Expiry)
	}
	return at
}

// accounted reports whether nothing but versions that are here have replaced what the vector covers: of each actor the
// last dot is one of theirs. Where a flush took some and left others, the vector may name what only those had seen that
// are gone.
func (c Row) accounted() bool {
	return !slices.ContainsFunc(c.Vector, func(d Dot) bool {
		return !slices.ContainsFunc(c.Versions, func(v Version) bool { return v.Dot == d })
	})
}
