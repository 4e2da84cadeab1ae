package types

// Evict is the operation by which a node that holds more than maxmemory has a key deleted. Its argument is the mark
// that Watch answers on the row that was chosen: a key that was written since, or does not expire any more, stays. It
// answers 1 or 0.
const Evict = 123 | Writes

// Drop removes a key and tells nobody: FLUSHDB does it to each key where it cannot flush a partition.
const Drop = 126 | Writes

func (c *Call) drop() {
	if c.shown() != nil {
		c.remove()
	}
	c.Reply = Reply{Form: OK}
}

func (c *Call) evict() {
	same := c.unchanged(c.Args[0])
	c.int(0)
	if same && c.shown() != nil {
		c.remove()
		c.event(EvictedEvents, "evicted")
		c.int(1)
	}
}
