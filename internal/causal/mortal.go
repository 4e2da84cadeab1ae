package causal

import "slices"

// An expired row is normally kept until all owners have it, so that an owner that was down cannot bring back what it
// replaced. Sessions, locks and caches need not wait for that. If everything that a version replaced expires no later
// than the version itself, a returning owner has nothing visible to bring back. Such a version is called mortal. A row
// whose versions are all mortal and expired is removed at once, without consulting other owners.

// mortalFlag shares a byte with the kind in a stored version.
const mortalFlag = 0x80

// ReplacedBy marks the new version v as mortal if it qualifies, given that it replaces the row's versions gone. A
// tombstone that removes mortal values expires when the last of them would have if its TTL had just been restarted. It
// thereby outlasts the copy that a sliding expiry may have left on an unreachable owner.
func (c Row) ReplacedBy(v *Version, gone []Version) {
	switch {
	case c.Large(), len(c.Versions) == 0 && len(c.Vector) > 0:
		// A flush left only the vector, which still supersedes something.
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
		if v.Kind == KindTombstone && x.Kind == KindString && v.HLC > x.HLC {
			until = max(until, x.Expiry+int64((v.HLC-x.HLC)>>16)) // an overflow is negative
		}
	}
	v.Mortal, v.Expiry = true, until
}

// MortalFrom returns the earliest expiry of a mortal string that replaces the whole row, or 0 if none is mortal.
func (c Row) MortalFrom() (from int64) {
	if c.Large() || len(c.Versions) == 0 && len(c.Vector) > 0 {
		return 0
	}
	for i := range c.Versions {
		if !c.Versions[i].Mortal {
			return 0
		}
		from = max(from, c.Versions[i].Expiry)
	}
	return max(from, 1)
}

// MarkMortal marks the row's only version as mortal if it is a string that qualifies. The row must not have been shared
// yet, and from is the MortalFrom of the stored row that it replaces. Versions between the two were never visible, so a
// SET without a TTL does not count if an EXPIRE follows in the same operation.
func (c *Row) MarkMortal(from int64) {
	if from == 0 || len(c.Versions) != 1 {
		return
	}
	if v := &c.Versions[0]; v.Kind == KindString && v.Expiry >= from {
		v.Mortal = true
	}
}

// RemovableAt returns when the row can be removed without consulting other owners, in Unix milliseconds, or 0 for
// never.
func (r *Replica) RemovableAt(row Row) (at int64) {
	if row.Large() || !r.Flushed.IsZero() && !accounted(row) {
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

// accounted reports whether each entry of the vector is the dot of a version in the row, so that only those versions
// superseded what it covers. After a flush that dropped some versions, the vector may cover dots that only the dropped
// ones had seen.
func accounted(c Row) bool {
	return !slices.ContainsFunc(c.Vector, func(d Dot) bool {
		return !slices.ContainsFunc(c.Versions, func(v Version) bool { return v.Dot == d })
	})
}
