package types

import (
	"slices"

	"shoal/internal/causal"
)

// setAdd writes all the members, unless all exist already. One owner's row cannot prove that, so that case sets
// ReadsState.
func setAdd(c *Call) {
	e, ok := c.open(causal.KindSet)
	if !ok {
		return
	}
	if !slices.ContainsFunc(c.Args, func(member []byte) bool { return !e.has(member) }) {
		c.ReadsState = true
		c.int(0)
		return
	}
	added := int64(0)
	for _, member := range c.Args {
		if e.put(member, nil) {
			added++
		}
	}
	c.int(added)
	e.close()
	c.event(SetEvents, "sadd")
}

func setRemove(c *Call) { c.dropElements(causal.KindSet, SetEvents, "srem") }

func setMembers(c *Call) { c.listAll(causal.KindSet, true, false) }

func setLen(c *Call) { c.countElements(causal.KindSet) }

func setHas(c *Call) { c.hasElement(causal.KindSet) }

func setHasEach(c *Call) {
	e, ok := c.read(causal.KindSet)
	if !ok {
		return
	}
	b := appendArray(nil, len(c.Args))
	for _, member := range c.Args {
		is := int64(0)
		if e.has(member) {
			is = 1
		}
		b = appendInt(b, is)
	}
	c.tree(b)
}

// setPop is SPOP key [count]. During a network partition, both sides may return the same member.
func setPop(c *Call) {
	count, one := int64(1), len(c.Args) == 0
	switch {
	case len(c.Args) > 1:
		c.fail(errSyntax)
		return
	case !one:
		n, ok := ParseInt(c.Args[0])
		if !ok || n < 0 {
			c.fail("ERR value is out of range, must be positive")
			return
		}
		count = n
	}
	e, ok := c.read(causal.KindSet)
	if !ok {
		return
	}
	var popped [][]byte
	c.some(e, int(min(count, int64(e.len()))), func(member, _ []byte) bool {
		popped = append(popped, member)
		return true
	})
	for _, member := range popped {
		e.drop(member)
	}
	if len(popped) > 0 {
		e.closeAfterRemoval(SetEvents, "spop")
	}
	if !one {
		b := appendSet(nil, len(popped))
		for _, member := range popped {
			b = appendBulk(b, member)
		}
		c.tree(b)
	} else if len(popped) > 0 {
		c.bulk(popped[0])
	}
}

func setRandom(c *Call) { c.random(causal.KindSet, "", nil) }

func setScan(c *Call) { c.scan(causal.KindSet, nil) }
