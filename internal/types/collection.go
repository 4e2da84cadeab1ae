package types

import (
	"slices"

	"shoal/internal/causal"
)

// This file holds the helpers that commands on several kinds of collection share.

// tree sets a reply that was built with the functions in tree.go.
func (c *Call) tree(b []byte) { c.Reply = Reply{Form: Tree, Value: b} }

func (e *elements) has(name []byte) bool {
	_, ok := e.get(name)
	return ok
}

// countElements implements HLEN and its equivalents for other types.
func (c *Call) countElements(k causal.Kind) {
	if e, ok := c.read(k); ok {
		c.int(int64(e.len()))
	}
}

// hasElement implements HEXISTS and its equivalents for other types.
func (c *Call) hasElement(k causal.Kind) {
	if e, ok := c.read(k); ok {
		c.int(0)
		if e.has(c.Args[0]) {
			c.int(1)
		}
	}
}

// dropElements implements HDEL and its equivalents for other types.
func (c *Call) dropElements(k causal.Kind, class Events, event string) {
	e, ok := c.read(k)
	if !ok {
		return
	}
	gone := int64(0)
	for _, name := range c.Args {
		if e.drop(name) {
			gone++
		}
	}
	if gone > 0 {
		e.closeAfterRemoval(class, event)
	}
	c.int(gone)
}

// closeAfterRemoval closes a collection after removals and emits the event, followed by "del" if it is now empty.
func (e *elements) closeAfterRemoval(class Events, event string) {
	e.close()
	e.call.event(class, event)
	if e.len() == 0 {
		e.call.event(GenericEvents, "del")
	}
}

func (e *elements) appendNames(b []byte) []byte {
	for name := range e.listed {
		b = appendBulk(b, name)
	}
	return b
}

// replaceBy overwrites the key with a collection and replies with its number of elements. An empty collection deletes
// the key.
func (c *Call) replaceBy(k causal.Kind, e *elements, class Events, event string) {
	c.int(int64(e.len()))
	if e.len() == 0 {
		if c.shown() != nil {
			c.remove()
			c.event(GenericEvents, "del")
		}
		return
	}
	fresh := make([]causal.Version, 0, e.len()+1)
	if slices.ContainsFunc(c.Row.Versions, func(v causal.Version) bool { return v.Counts() }) {
		t := c.version(causal.KindTombstone)
		c.over(&t, c.Row.Versions)
		fresh = append(fresh, t)
	}
	for name, value := range e.all {
		v := c.version(k)
		v.Payload = causal.ElementPayload(name, value)
		fresh = append(fresh, v)
	}
	c.compose(nil, fresh)
	c.Replaces = true
	c.event(class, event)
}
