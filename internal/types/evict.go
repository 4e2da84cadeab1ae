package types

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/tally"
	"shoal/ring"
)

// Evict is the operation with which a node above maxmemory deletes a key. Its argument is the EvictMark of
// the chosen row, so a key that was written since, or whose TTL was removed, stays. It replies 1 or 0.
const Evict = 123 | Writes

// Drop deletes a key without a keyspace event. FLUSHDB uses it on each key when it cannot flush a whole partition.
const Drop = 126 | Writes

// ClearEviction is the operation that replaces a row's evictions (causal.Version.IsEviction) with an ordinary
// tombstone, from feature level 4 on. Its argument is the vector of a row that has seen every write that is concurrent
// with them. It changes no value, and replies 0.
const ClearEviction = 466 | Writes

// ClearEvictionArgs returns the arguments of ClearEviction.
func ClearEvictionArgs(seen causal.Vector) [][]byte { return [][]byte{seen.Append(nil)} }

func (c *Call) drop() {
	if c.shown() != nil {
		c.remove()
	}
	c.Reply = Reply{Form: OK}
}

func (c *Call) evict() {
	c.int(0)
	v := c.shown()
	if v == nil {
		return
	}
	lastingString := len(c.Row.Versions) == 1 && v.Kind == causal.KindString && v.Expiry == 0
	if !stillChosen(c, c.Args[0]) {
		return
	}
	c.event(EvictedEvents, "evicted")
	c.int(1)
	if c.Rules.Level >= ring.Level4 && !c.Rules.Strong && isDivisible(c.Row) {
		t := c.version(causal.KindTombstone)
		t.AsEviction(c.Row)
		c.After, c.Replaces = c.Rules.Arena.Overwrite(c.Row, t), true
		return
	}
	c.remove()
	// A value that the coordinator lacks survives the deletion, so a quorum read is not needed, and neither is a
	// retry over that value. Other keys need the read: a PERSIST or a change to a collection would not survive whole.
	if lastingString {
		c.ReadsState, c.Replaces = false, false
	}
}

// isDivisible reports whether a concurrent write could change a part of the row's value, and depend on the rest. That
// holds for collections, counters, and the strings that INCR or INCRBYFLOAT accepts.
func isDivisible(row causal.Row) bool {
	if t := row.Text; t != nil {
		return t.Len() < tally.MaxTextLen && tally.IsNumber(t.Slice(0, t.Len()))
	}
	return row.Large() || slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Kind.Element() || v.Kind == causal.KindCount || isString(&v) && tally.IsNumber(causal.PlainText(&v))
	})
}

// keepEvictions carries the row's evictions over into After.
func keepEvictions(c *Call) {
	if !c.Row.HasEviction() {
		return
	}
	for _, v := range c.Row.Versions {
		if v.IsEviction() && (causal.Row{Versions: c.After.Versions}).Find(v.Dot) == nil {
			c.After.Versions = withVersion(c.After.Versions, v)
		}
	}
}

// clearEviction gets the row as it is stored, because it must leave expired values to garbage collection.
func clearEviction(c *Call, stored causal.Row) {
	c.Row = stored
	c.int(0)
	seen, _, err := causal.DecodeVector(c.Args[0])
	later := func(v causal.Version) bool { return v.IsEviction() && !seen.Covers(v.Dot) }
	if err != nil || !stored.HasEviction() || !stored.Vector.CoversAll(seen) ||
		slices.ContainsFunc(stored.Versions, later) {
		return
	}
	t := causal.Version{Dot: c.dot(), Kind: causal.KindTombstone}
	kept := make([]causal.Version, 0, len(stored.Versions))
	for _, v := range stored.Versions {
		if v.IsEviction() { // with a later timestamp, the tombstone would pass for a deletion of later values
			t.HLC = max(t.HLC, v.HLC)
		} else {
			kept = append(kept, v)
		}
	}
	c.compose(kept, []causal.Version{t})
	if stored.Large() {
		c.After.Edited(stored.Edit())
	}
}
