package types

import "math"

// XINFO reports the radix tree that Redis would have with the default stream-node-max-entries.

// streamInfo is XINFO STREAM key [FULL [COUNT n]].
func streamInfo(c *Call) {
	most, full := int64(10), len(c.Args) > 0
	switch {
	case full && !Is(c.Args[0], "full"), len(c.Args) == 2, len(c.Args) > 3, len(c.Args) == 3 && !Is(c.Args[1], "count"):
		c.failSubcommand()
		return
	case len(c.Args) == 3:
		n, ok := ParseInt(c.Args[2])
		if !ok {
			c.fail(errNotInteger)
			return
		}
		if n >= 0 {
			most = n
		}
		if n == 0 {
			most = math.MaxInt64
		}
	}
	s, ok := c.existingStream()
	if !ok {
		return
	}
	e := s.extent()
	perNode := DefaultSettings[StreamNodeEntries]
	nodes := (int64(e.length) + perNode - 1) / perNode
	b := appendMap(nil, 10)
	if full {
		b = appendMap(nil, 9)
	}
	b = appendInt(appendBulk(b, "length"), int64(e.length))
	b = appendInt(appendBulk(b, "radix-tree-keys"), nodes)
	b = appendInt(appendBulk(b, "radix-tree-nodes"), nodes+1)
	b = appendBulk(appendBulk(b, "last-generated-id"), e.last.text())
	b = appendBulk(appendBulk(b, "max-deleted-entry-id"), e.deleted.text())
	b = appendInt(appendBulk(b, "entries-added"), int64(e.added))
	b = appendBulk(appendBulk(b, "recorded-first-entry-id"), e.first.text())
	if !full {
		b = appendInt(appendBulk(b, "groups"), int64(len(s.groups())))
		b = s.appendEdge(appendBulk(b, "first-entry"), false)
		c.tree(s.appendEdge(appendBulk(b, "last-entry"), true))
		return
	}
	var list []entry
	for x := range s.between(streamID{}, lastStreamID, false) {
		if list = append(list, x); int64(len(list)) == most {
			break
		}
	}
	b = appendEntries(appendBulk(b, "entries"), list)
	groups := s.groups()
	b = appendArray(appendBulk(b, "groups"), len(groups))
	for _, g := range groups {
		b = g.appendFull(b, &e, most)
	}
	c.tree(b)
}

// existingStream opens the key's stream, or replies with an error if there is none.
func (c *Call) existingStream() (s *stream, ok bool) {
	if s, ok = c.stream(true); ok && !s.exists() {
		c.fail(errNoKey)
		return nil, false
	}
	return s, ok
}

func (s *stream) appendEdge(b []byte, last bool) []byte {
	if x, ok := s.edge(last); ok {
		return appendEntry(b, x)
	}
	return appendNull(b)
}

// appendProgress appends the group's progress as four members of a map.
func (g *group) appendProgress(b []byte, e *extent) []byte {
	b = appendBulk(appendBulk(b, "last-delivered-id"), g.last.text())
	b = appendKnown(appendBulk(b, "entries-read"), g.read, g.read != readUnknown)
	lag, known := e.lag(g.read, g.last)
	if g.read == readUnknown && lag == 0 && len(g.fresh(1)) > 0 { // entries below the last delivered ID are left
		known = false
	}
	return appendKnown(appendBulk(b, "lag"), lag, known)
}

func appendKnown(b []byte, n int64, known bool) []byte {
	if !known {
		return appendNull(b)
	}
	return appendInt(b, n)
}

// appendFull appends a group's part of XINFO STREAM FULL, with a limit on the number of pending entries.
func (g *group) appendFull(b []byte, e *extent, most int64) []byte {
	b = appendBulk(appendBulk(appendMap(b, 7), "name"), g.name)
	b = g.appendProgress(b, e)
	b = appendInt(appendBulk(b, "pel-count"), g.pendingCount())
	shown := firstPending(g.pending(streamID{}, lastStreamID), most)
	b = appendArray(appendBulk(b, "pending"), len(shown))
	for _, p := range shown {
		b = appendBulk(appendBulk(appendArray(b, 4), p.id.text()), p.consumer)
		b = appendInt(appendInt(b, p.at), p.times)
	}
	consumers, counts := g.consumers(), g.pendingCounts()
	b = appendArray(appendBulk(b, "consumers"), len(consumers))
	for _, x := range consumers {
		b = appendBulk(appendBulk(appendMap(b, 5), "name"), x.name)
		b = appendInt(appendBulk(b, "seen-time"), x.seen)
		b = appendInt(appendBulk(b, "active-time"), x.active)
		b = appendInt(appendBulk(b, "pel-count"), counts[string(x.name)])
		own := firstPending(g.pendingOf(x.name, streamID{}, lastStreamID), most)
		b = appendArray(appendBulk(b, "pending"), len(own))
		for _, p := range own {
			b = appendInt(appendInt(appendBulk(appendArray(b, 3), p.id.text()), p.at), p.times)
		}
	}
	return b
}

// streamGroups is XINFO GROUPS key.
func streamGroups(c *Call) {
	s, ok := c.existingStream()
	if !ok {
		return
	}
	groups, e := s.groups(), s.extent()
	b := appendArray(nil, len(groups))
	for _, g := range groups {
		b = appendBulk(appendBulk(appendMap(b, 6), "name"), g.name)
		b = appendInt(appendBulk(b, "consumers"), int64(g.count(groupConsumer)))
		b = appendInt(appendBulk(b, "pending"), g.pendingCount())
		b = g.appendProgress(b, &e)
	}
	c.tree(b)
}

// streamConsumers is XINFO CONSUMERS key group.
func streamConsumers(c *Call) {
	s, ok := c.existingStream()
	if !ok {
		return
	}
	g, ok := s.group(c.Args[0])
	if !ok {
		c.failNoGroup(g.name)
		return
	}
	consumers, counts := g.consumers(), g.pendingCounts()
	b := appendArray(nil, len(consumers))
	for _, x := range consumers {
		b = appendBulk(appendBulk(appendMap(b, 4), "name"), x.name)
		b = appendInt(appendBulk(b, "pending"), counts[string(x.name)])
		b = appendInt(appendBulk(b, "idle"), max(0, c.Wall()-x.seen))
		b = appendInt(appendBulk(b, "inactive"), x.inactive(c.Wall()))
	}
	c.tree(b)
}
