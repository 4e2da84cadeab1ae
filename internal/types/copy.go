package types

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// copyOf returns a new version with the value of the string x and another expiry. See causal.Origin.
func copyOf(c *Call, x *causal.Version, expiry int64) causal.Version {
	v := c.version(x.Kind)
	v.Payload, v.Expiry = x.Payload, expiry
	if c.Rules.Level >= ring.Level3 && isString(x) {
		markAsCopy(&v, x)
	}
	c.Row.ReplacedBy(&v, []causal.Version{*x})
	return v
}

// markAsCopy makes the new version v a copy of the string x.
func markAsCopy(v, x *causal.Version) {
	v.Origin, v.Flags = x.Origin, x.Flags&causal.FlagReplaces
	if v.Origin == nil {
		v.Origin = new(x.Source())
	}
}

// flagReplacements sets or clears causal.FlagReplaces on the strings and counts that the call has written.
func flagReplacements(c *Call) {
	if c.Rules.Level < ring.Level3 {
		return
	}
	for i := range c.After.Versions {
		v := &c.After.Versions[i]
		isNew := v.Dot.Actor == c.Last.Actor && v.Dot.Seq > c.Last.Seq
		if !isNew || v.Origin != nil || !isString(v) && v.Kind != causal.KindCount {
			continue
		}
		v.Flags &^= causal.FlagReplaces
		if replacesValue(c) {
			v.Flags |= causal.FlagReplaces
		}
	}
}

// replacesValue reports whether the write replaces a live string, a deletion, or a live version that did.
func replacesValue(c *Call) bool {
	deleted := len(c.Row.Versions) > 0 && !c.Row.Large()
	for i := range c.Row.Versions {
		x := &c.Row.Versions[i]
		deleted = deleted && x.Kind == causal.KindTombstone
		stays := func(v causal.Version) bool { return v.Source().Dot == x.Source().Dot }
		if c.Row.Live(x, c.Now) && (isString(x) || x.Flags&causal.FlagReplaces != 0) &&
			!slices.ContainsFunc(c.After.Versions, stays) {
			return true
		}
	}
	return deleted
}
