package types

import "shoal/internal/causal"

// Evict is the operation with which a node above maxmemory deletes a key. Its argument is the EvictMark of
// the chosen row, so a key that was written since, or whose TTL was removed, stays. It replies 1 or 0.
const Evict = 123 | Writes

// Drop deletes a key without a keyspace event. FLUSHDB uses it on each key when it cannot flush a whole partition.
const Drop = 126 | Writes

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
	c.remove()
	c.event(EvictedEvents, "evicted")
	c.int(1)
	// A value that the coordinator lacks survives the deletion, so a quorum read is not needed, and neither is a
	// retry over that value. Other keys need the read: a PERSIST or a change to a collection would not survive whole.
	if lastingString {
		c.ReadsState, c.Replaces = false, false
	}
}
