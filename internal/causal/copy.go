package causal

import (
	"cmp"
	"slices"
)

// A TTL change writes a string again under a new dot, so that a replica which missed the change can let the old version
// expire. Such a copy names the version that first held the value, its origin. A copy is not a new write: it does not
// survive a concurrent removal or replacement of the value, and it does not hide a value that is newer than its origin.
//
// A row has removed a value if its vector covers the origin, it holds neither the origin nor a copy, and a newer
// version shows that the value did not merely expire there. A merge with such a row drops the other row's copies.
//
// The drop has no dot, and a replica that has already collected the tombstone would keep the copy. So the replica that
// drops a copy also writes a new tombstone, which reaches every owner like any other write: see Replica.Bury.

// Origin identifies the version that first held a value.
type Origin struct {
	Dot Dot
	HLC uint64
}

// FlagReplaces marks a string or count that replaced a live string or a deletion, directly or through earlier versions.
// Without it, the version may have been written because the key had expired, by a node that missed a TTL change.
const FlagReplaces = 2

// Source returns the origin of the version's value, which is the version itself unless it is a copy.
func (v *Version) Source() Origin {
	if v.Origin != nil {
		return *v.Origin
	}
	return Origin{v.Dot, v.HLC}
}

// Compare orders versions from oldest to newest value. Reads prefer the newest.
func (v *Version) Compare(other *Version) int {
	return cmp.Or(cmp.Compare(v.Source().HLC, other.Source().HLC), cmp.Compare(v.HLC, other.HLC),
		v.Dot.Compare(other.Dot))
}

// FlushedBy reports whether a flush of these dots drops the version.
func (v *Version) FlushedBy(dots *Clock) bool {
	return dots.Contains(v.Dot) || v.isCopy() && dots.Contains(v.Origin.Dot)
}

func (v *Version) isCopy() bool { return v.Origin != nil && v.Kind != KindTombstone }

// removes reports whether the version was written by a removal or replacement.
func (v *Version) removes() bool {
	if v.Kind == KindTombstone {
		return !v.IsTTL()
	}
	return !v.Kind.Element() && v.Flags&FlagReplaces != 0
}

// hasRemoved reports whether the row c has removed a value by a write that the vector seen does not cover.
func hasRemoved(c Row, o Origin, seen Vector) (removed bool) {
	if !c.Vector.Covers(o.Dot) {
		return false
	}
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.Kind != KindTombstone && v.Source().Dot == o.Dot {
			return false
		}
		removed = removed || v.removes() && v.Source().HLC > o.HLC && !seen.Covers(v.Dot)
	}
	return removed
}

// withoutRemovedCopies returns the join c of the rows a and b without the copies of values that either has removed.
func withoutRemovedCopies(c, a, b Row) Row {
	c.since = cmp.Or(c.since, a.since, b.since)
	removed := func(v Version) bool {
		gone := v.isCopy() && (hasRemoved(a, *v.Origin, b.Vector) || hasRemoved(b, *v.Origin, a.Vector))
		if gone {
			c.since = &since{dropped: v.Origin}
		}
		return gone
	}
	if slices.ContainsFunc(c.Versions, removed) {
		c.Versions = slices.DeleteFunc(slices.Clone(c.Versions), removed)
	}
	return c
}

// NeedsBurial reports whether a row comes from a merge that dropped a value which no write had seen: a copy, one
// that is concurrent with an eviction, or one that was shed. It must go through Bury to be stored.
func (c Row) NeedsBurial() bool { return c.since != nil && c.since.dropped != nil }

// Bury adds a tombstone with the replica's next dot to a row that NeedsBurial, and appends that dot to dots. The
// tombstone names the origin of a dropped value.
//
// Two kinds of replica leave this to the other owners. One in a full sync issues no dots. One with dots that it has
// issued but not stored may have proposed a write to this key, which a later dot would claim to have seen.
func (r *Replica) Bury(row Row, dots []Dot) (Row, []Dot) {
	v := Version{Kind: KindTombstone, Origin: row.since.dropped}
	row.since = nil
	if r.Syncing || r.Clock.Base(r.ActorID) < r.Seq {
		return row, dots
	}
	for i := range row.Versions {
		v.HLC = max(v.HLC, row.Versions[i].HLC)
	}
	v.Dot = r.Next()
	return row.Add(v), append(slices.Clip(dots), v.Dot)
}
