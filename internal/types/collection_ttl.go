package types

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// hasTTLRegisters reports whether all members understand TTLs that cover concurrent writes.
func (r *Rules) hasTTLRegisters() bool { return r.Level >= ring.Level3 }

// opensTTL reports whether a collection's TTL may cover concurrent writes. The row can show that before the ring map.
func opensTTL(c *Call) bool {
	if c.Rules.hasTTLRegisters() {
		return true
	}
	v := causal.NewestTTL(c.Row.Versions)
	return v != nil && v.Reach() != causal.ReachOlder
}

// collectionTTLVersion returns a TTL version for a collection; an expiry of 0 means never.
func (c *Call) collectionTTLVersion(expiry int64) causal.Version {
	v, reach := c.version(causal.KindTombstone), causal.ReachOlder
	if opensTTL(c) {
		reach = causal.ReachOpen
	}
	v.AsTTL(expiry, reach)
	return v
}

func (c *Call) renewLarge(expiry int64) {
	v, e := c.collectionTTLVersion(expiry), c.Row.Edit()
	e.ApplyTTL(v)
	c.compose(withoutTTLVersions(c.Row.Versions), []causal.Version{v})
	c.After.Edited(e)
}

func withoutTTLVersions(versions []causal.Version) []causal.Version {
	return slices.DeleteFunc(slices.Clone(versions), func(v causal.Version) bool { return v.IsTTL() })
}

// keepTTLVersion runs after every write. It carries the newest TTL version over into After, unless the write has set a
// newer one. This applies even to DEL, which has not seen the elements written on the other side of a network
// partition. Those survive, and must expire at the same time on all owners.
func (c *Call) keepTTLVersion() {
	old := causal.NewestTTL(c.Row.Versions)
	if old == nil {
		return
	}
	kept := causal.NewestTTL(c.After.Versions)
	if kept != nil && kept.Overrules(old) {
		return
	}
	if kept == nil || old.Overrules(kept) {
		c.After.Versions = withVersion(c.After.Versions, *old)
	}
	if old.Reach() != causal.ReachOlder && old.Expiry > c.Now {
		adjustTTLVersion(c, old)
		c.After.ApplyNewestTTL()
	}
}

// adjustTTLVersion replaces a TTL version whose deadline lies ahead, if it would give the wrong expiry to the elements
// of this write or of later ones.
//
// A version that repeats the old deadline gets the timestamp directly after the old one. With the current time it would
// win over a concurrent EXPIRE or PERSIST, and elements would be lost at a deadline that a client has replaced.
func adjustTTLVersion(c *Call, old *causal.Version) {
	switch {
	case c.Replaces || !hasElements(c.Row, c.Now) || !hasElements(c.After, c.Now):
		if old.Reach() == causal.ReachOpen { // the collection has ended, and the next must not inherit its TTL
			replaceTTLVersion(c, repeatedTTL(c, old, causal.ReachClosed))
		}
	case old.Covers(c.Stamp) || c.Row.ExpiresAt() == 0:
	case int64(c.Stamp>>16) < old.Expiry: // the key and its TTL have outlived a concurrent DEL
		replaceTTLVersion(c, repeatedTTL(c, old, causal.ReachOpen))
	default: // a fast clock has pushed timestamps past the deadline, so only a newer version covers this write
		c.Stamp = max(c.Stamp, old.HLC)
		replaceTTLVersion(c, c.collectionTTLVersion(old.Expiry))
	}
}

// repeatedTTL returns a version with the deadline of old, which wins over old and over nothing newer.
func repeatedTTL(c *Call, old *causal.Version, reach causal.Reach) causal.Version {
	v := c.version(causal.KindTombstone)
	v.AsTTL(old.Expiry, reach)
	v.HLC = old.HLC + 1
	return v
}

func replaceTTLVersion(c *Call, v causal.Version) {
	c.After.Versions = withVersion(withoutTTLVersions(c.After.Versions), v)
	c.After.Vector = slices.Clone(c.After.Vector).With(v.Dot)
}

// withVersion returns a copy of versions with v inserted in dot order.
func withVersion(versions []causal.Version, v causal.Version) []causal.Version {
	i, _ := slices.BinarySearchFunc(versions, v.Dot,
		func(x causal.Version, d causal.Dot) int { return x.Dot.Compare(d) })
	return slices.Insert(slices.Clip(versions), i, v)
}

// hasElements reports whether a row has a live element.
func hasElements(row causal.Row, now int64) bool {
	if row.Large() {
		return !row.AllExpired(now)
	}
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return v.Kind.Element() && v.Live(now) })
}

// carriedTTL returns the expiry of the collection that values form, or 0 if it has none or they hold no element.
func carriedTTL(values []causal.Version) (expiry int64) {
	for i := range values {
		if v := &values[i]; v.Kind.Element() {
			if v.Expiry == 0 {
				return 0
			}
			expiry = max(expiry, v.Expiry)
		}
	}
	return expiry
}
