package causal

import (
	"math"
	"slices"
)

// GarbageAt returns when the row first contains garbage, in Unix milliseconds: 0 for now, and math.MaxInt64 for never.
// A large collection is collected only as a whole; its other dead versions go with the next write. A version that holds
// a collection's TTL stays as long as any element does, and while it would cover a new one. An expired hash field
// or an eviction is garbage too, although only a write removes it.
func (c Row) GarbageAt() int64 {
	at := deadVersionsAt(&c)
	if at != 0 {
		if first := c.Deadlines().First; first != 0 {
			return min(at, first)
		}
	}
	return at
}

func deadVersionsAt(c *Row) int64 {
	first, hasTTL, elements := int64(math.MaxInt64), false, false
	if c.Elements != nil {
		if c.HasEviction() {
			return 0
		}
		if at := c.Elements.Expiry(); at != 0 {
			return at
		}
		return first
	}
	if len(c.Versions) == 0 {
		return 0
	}
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.IsTTL() {
			hasTTL = true
			continue
		}
		if v.Kind == KindTombstone {
			return 0
		}
		elements = elements || v.Kind.Element()
		if at := c.ExpiryOf(v); at != 0 {
			first = min(first, at)
		}
	}
	if hasTTL && !elements {
		return min(first, newestTTL(c.Versions).openUntil())
	}
	return first
}

// IsDeletion reports whether the version is a tombstone other than a TTL version.
func (v *Version) IsDeletion() bool { return v.Kind == KindTombstone && !v.IsTTL() }

// AwaitedDeletion returns the dot of a row that holds one deletion and nothing else. Garbage collection can ignore the
// row until all owners have that dot. ok is false for a mortal tombstone, which may go earlier, and for a dot behind a
// gap in the clock, whose actor may have to be retired. The dot must be in the clock, or about to be added.
func (r *Replica) AwaitedDeletion(row Row) (dot Dot, ok bool) {
	if len(row.Versions) != 1 || !row.Versions[0].IsDeletion() || row.Versions[0].Mortal || row.HasTrees() {
		return dot, false
	}
	dot = row.Versions[0].Dot
	return dot, dot.Seq <= r.Clock.Base(dot.Actor)+1
}

// Uncollectable returns the row without tombstones and versions that had expired by then (Unix ms), or the zero Row if
// nothing remains. The result keeps the vector, which still records what the removed versions had seen.
//
// TTL versions stay while any element is live: another may still arrive from a hint or a retired replica, and must
// expire at the same time on all owners. For the same reason they stay while the newest would cover a new element.
func (c Row) Uncollectable(then int64) (out Row) {
	keepTTL := newestTTL(c.Versions).openUntil() > then ||
		slices.ContainsFunc(c.Versions, func(v Version) bool { return v.Kind.Element() && v.Live(then) })
	for i := range c.Versions {
		if v := &c.Versions[i]; c.Live(v, then) || keepTTL && v.IsTTL() {
			out.Versions = append(out.Versions, *v)
		}
	}
	if len(out.Versions) > 0 {
		out.Vector = c.Vector
	}
	return out
}

// ExpiresAt returns when the row's last value expires, in Unix milliseconds. It returns 0 if the row has no value, or
// one without a TTL. Tombstones are not values: the time in a TTL version or a mortal tombstone outlives a deletion.
func (c Row) ExpiresAt() (last int64) {
	if c.Elements != nil {
		if last = c.Elements.Expiry(); last == 0 {
			return 0
		}
	}
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.Kind == KindTombstone {
			continue
		}
		at := c.ExpiryOf(v)
		if at == 0 {
			return 0
		}
		last = max(last, at)
	}
	return last
}

// HasExpiringElement reports whether an element that is live at now has the TTL of its collection.
func (c Row) HasExpiringElement(now int64) bool {
	if e := c.Elements; e != nil {
		return len(e.expiries) > 0 && e.expiries[len(e.expiries)-1].at > now
	}
	return slices.ContainsFunc(c.Versions, func(v Version) bool {
		return v.Kind.Element() && v.Expiry != 0 && v.Live(now)
	})
}

// SkewBound is the maximum difference, in milliseconds, between the wall clock of a node that coordinates or collects
// garbage and the clocks of most others. Twice this long after its expiry, a version has expired on every such node.
const SkewBound = 500
