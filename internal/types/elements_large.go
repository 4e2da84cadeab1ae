package types

import (
	"slices"

	"shoal/internal/causal"
)

// bigElements is a large collection that a command has open: the key's elements, or a copy on which it works directly.
type bigElements struct {
	*causal.Elements
	edited  bool   // they are a copy
	issued  uint64 // dots given to new versions
	stamp   uint64 // the newest hybrid logical clock value given
	dropped bool   // an element was removed, perhaps a new one
}

// inPiece is up to how many fields Redis keeps a hash in one piece, and shows them in the order in which they were
// written.
const inPiece = 512

func (b *bigElements) inTurn(yield func(name, value []byte) bool) {
	if b.Kind() == causal.KindHash && b.Len() <= inPiece {
		b.AsWritten(yield)
		return
	}
	b.All(yield)
}

// edit is the elements for who changes them.
func (b *bigElements) edit(c *Call) *causal.Elements {
	if !b.edited {
		b.Elements, b.edited = c.Row.Edit(), true
	}
	return b.Elements
}

// nextVersion is Call.version for a large collection, whose command may find at its end that it writes nothing.
func (e *elements) nextVersion() causal.Version {
	c, b := e.call, &e.big
	if b.issued == 0 {
		b.stamp = max(b.stamp, b.Newest())
	}
	b.issued++
	b.stamp = max(uint64(c.Now)<<16, b.stamp+1)
	return causal.Version{
		Dot: causal.Dot{Actor: c.Last.Actor, Seq: c.Last.Seq + b.issued}, Kind: e.kind, HLC: b.stamp, Expiry: e.expiry,
	}
}

// rewriteLarge makes the row of a large collection that was changed. It costs what was changed.
func (c *Call) rewriteLarge(e *elements) {
	b := &e.big
	c.After = causal.Row{Vector: c.Rules.Arena.Vector(c.Row.Vector)}
	c.After.Edited(b.Elements)
	if b.issued == 1 && !b.dropped {
		c.Dots = append(c.Dots, causal.Dot{Actor: c.Last.Actor, Seq: c.Last.Seq + 1})
	} else if b.issued > 0 { // what was put and replaced since leaves gaps
		next := c.Last
		c.Dots = c.After.Renumber(c.Last, &next, c.Dots)
	}
	c.Stamp = max(c.Stamp, b.stamp)
	var memory, kept []causal.Version
	for i := range c.Row.Versions {
		if v := &c.Row.Versions[i]; v.Counts() {
			memory = append(memory, *v)
		} else if v.Ending() {
			kept = append(kept, *v)
		}
	}
	if len(c.Dots) == 0 || len(memory) > 0 { // that something is gone needs a dot, too
		t := c.version(causal.KindTombstone)
		c.over(&t, memory)
		kept = append(kept, t)
		slices.SortFunc(kept, func(a, b causal.Version) int { return a.Dot.Compare(b.Dot) })
	}
	c.After.Versions = kept
	c.After.Vector = c.After.Vector.With(c.Dots[len(c.Dots)-1])
}
