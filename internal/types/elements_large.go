package types

import (
	"slices"

	"shoal/internal/causal"
)

// bigElements is an open large collection: the key's elements, or a copy that the command modifies in place.
type bigElements struct {
	*causal.Elements
	edited  bool   // Elements is a copy
	issued  uint64 // number of dots assigned to new versions
	stamp   uint64 // the newest hybrid logical clock value assigned
	dropped bool   // an element was removed, perhaps a new one
	expired int    // number of hash fields that are stored, but had expired at now
	now     int64
}

func openLarge(e *causal.Elements, now int64) bigElements {
	return bigElements{Elements: e, expired: e.Fields().CountExpired(now), now: now}
}

// maxListpackFields is the number of fields up to which Redis stores a hash as a listpack, and so returns them in write
// order.
const maxListpackFields = 512

func (b *bigElements) inTurn(yield func(name, value []byte) bool) {
	switch written := b.Kind() == causal.KindHash && b.Len() <= maxListpackFields; {
	case b.expired > 0:
		all := bigElements{Elements: b.Elements}
		unexpired(b, all.inTurn)(yield)
	case written:
		b.AsWritten(yield)
	default:
		b.All(yield)
	}
}

// putLarge writes an element with an "added" record, which may be nil, and reports whether its name is new.
func putLarge(e *elements, name []byte, v causal.Version, record, value []byte) (added bool) {
	if added = isHidden(&e.big, name); added {
		e.big.expired--
		reportExpiredField(e.call)
	}
	e.changed = true
	return e.big.edit(e.call).PutWith(name, v, record, value) || added
}

// edit returns the elements for modification, copying them on first use.
func (b *bigElements) edit(c *Call) *causal.Elements {
	if !b.edited {
		b.Elements, b.edited = c.Row.Edit(), true
	}
	return b.Elements
}

// nextVersion is Call.version for a large collection. It does not add to Call.Dots, because the command may end up
// writing nothing.
func (e *elements) nextVersion() causal.Version {
	c, b := e.call, &e.big
	if b.issued == 0 {
		b.stamp = max(b.stamp, b.Newest())
	}
	b.issued++
	b.stamp = max(uint64(c.Wall())<<16, b.stamp+1)
	return causal.Version{
		Dot: causal.Dot{Actor: c.Last.Actor, Seq: c.Last.Seq + b.issued}, Kind: e.kind, HLC: b.stamp, Expiry: e.expiry,
	}
}

// rewriteLarge builds the row of a changed large collection. The cost is proportional to the change.
func (c *Call) rewriteLarge(e *elements) {
	b := &e.big
	if b.issued == 1 && !b.dropped {
		c.Dots = append(c.Dots, causal.Dot{Actor: c.Last.Actor, Seq: c.Last.Seq + 1})
	} else if b.issued > 0 { // elements that were put and then replaced leave gaps in the dots
		c.Dots = b.Elements.CloseGaps(c.Last, c.Dots)
	}
	c.After = causal.Row{Vector: c.Rules.Arena.Vector(c.Row.Vector)}
	c.After.Edited(b.Elements)
	c.Stamp = max(c.Stamp, b.stamp)
	var memory, kept []causal.Version
	for i := range c.Row.Versions {
		if v := &c.Row.Versions[i]; v.Counts() {
			memory = append(memory, *v)
		} else if v.IsTTL() {
			kept = append(kept, *v)
		}
	}
	if len(c.Dots) == 0 || len(memory) > 0 { // a removal needs a dot too
		t := c.version(causal.KindTombstone)
		c.over(&t, memory)
		kept = append(kept, t)
		slices.SortFunc(kept, func(a, b causal.Version) int { return a.Dot.Compare(b.Dot) })
	}
	c.After.Versions = kept
	c.After.Vector = c.After.Vector.With(c.Dots[len(c.Dots)-1])
}
