package causal

import "math"

// GarbageAt returns when the row first contains garbage, in Unix milliseconds: 0 for now, and math.MaxInt64 for never.
// A large collection is collected only as a whole; its other dead versions go with the next write. A version that holds
// a collection's TTL stays as long as any element does.
func (c Row) GarbageAt() int64 {
	first, hasTTL, elements := int64(math.MaxInt64), false, false
	if c.Elements != nil {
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
		if elements = elements || v.Kind.Element(); v.Expiry != 0 {
			first = min(first, v.Expiry)
		}
	}
	if hasTTL && !elements {
		return 0
	}
	return first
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
		if v.Expiry == 0 {
			return 0
		}
		last = max(last, v.Expiry)
	}
	return last
}

// SkewBound is the maximum difference, in milliseconds, between the wall clock of a node that coordinates or collects
// garbage and the clocks of most others. Twice this long after its expiry, a version has expired on every such node.
const SkewBound = 500
