package types

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"shoal/ring"
)

// The subcommands of XGROUP, XACK and XPENDING.

const errGroupNeedsKey = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to " +
	"use the MKSTREAM option to create an empty stream automatically."

// failNoGroup replies that an existing stream lacks the group.
func (c *Call) failNoGroup(group []byte) {
	c.fail("NOGROUP No such consumer group '" + string(group) + "' for key name '" + c.named() + "'")
}

// failNoKeyOrGroup replies for commands that do not distinguish a missing key from a missing group.
func (c *Call) failNoKeyOrGroup(group []byte) {
	c.fail("NOGROUP No such key '" + c.named() + "' or consumer group '" + string(group) + "'")
}

// failSubcommand replies that a subcommand was given an option that it does not support.
func (c *Call) failSubcommand() {
	name, sub, _ := strings.Cut(strings.ToUpper(c.Code.Command().Name), "|")
	c.fail("ERR unknown subcommand or wrong number of arguments for '" + sub + "'. Try " + name + " HELP.")
}

// groupOptions parses [MKSTREAM] [ENTRIESREAD n] after the ID.
func (c *Call) groupOptions(args [][]byte, creates bool) (makes bool, read int64, ok bool) {
	for read = readUnknown; len(args) > 0; args = args[1:] {
		switch {
		case creates && Is(args[0], "mkstream"):
			makes = true
		case Is(args[0], "entriesread") && len(args) > 1:
			if read, ok = ParseInt(args[1]); !ok {
				c.fail(errNotInteger)
				return makes, read, false
			} else if read < 0 && read != readUnknown {
				c.fail("ERR value for ENTRIESREAD must be positive or -1")
				return makes, read, false
			}
			args = args[1:]
		default:
			c.failSubcommand()
			return makes, read, false
		}
	}
	return makes, read, true
}

// groupCreate is XGROUP CREATE key group id|$ [MKSTREAM] [ENTRIESREAD n].
func groupCreate(c *Call) {
	makes, read, ok := c.groupOptions(c.Args[2:], true)
	if !ok {
		return
	}
	s, ok := c.stream(true)
	switch {
	case !ok:
		return
	case !s.exists() && !makes:
		c.fail(errGroupNeedsKey)
		return
	}
	id := s.last
	if string(c.Args[1]) != "$" {
		if id, ok = parseStreamID(c.Args[1], 0); !ok {
			c.fail(errStreamID)
			return
		}
	}
	g, ok := s.group(c.Args[0])
	if ok {
		c.fail("BUSYGROUP Consumer Group name already exists")
		return
	}
	g.begin(id, read)
	g.keep()
	g.closeStream()
	c.event(StreamEvents, "xgroup-create")
	c.Reply.Form = OK
}

// existingGroup opens a group for the other subcommands of XGROUP.
func (c *Call) existingGroup() (s *stream, g *group, ok bool) {
	s, ok = c.stream(true)
	switch {
	case !ok:
		return nil, nil, false
	case !s.exists():
		c.fail(errGroupNeedsKey)
		return nil, nil, false
	}
	if g, ok = s.group(c.Args[0]); !ok {
		c.failNoGroup(g.name)
	}
	return s, g, ok
}

// groupSetID is XGROUP SETID key group id|$ [ENTRIESREAD n].
func groupSetID(c *Call) {
	_, read, ok := c.groupOptions(c.Args[2:], false)
	if !ok {
		return
	}
	s, g, ok := c.existingGroup()
	if !ok {
		return
	}
	id, errText := s.last, ""
	if string(c.Args[1]) != "$" {
		if id, errText = wholeID(c.Args[1]); errText != "" {
			c.fail(errText)
			return
		}
	}
	g.begin(id, read)
	g.keep()
	s.close()
	c.event(StreamEvents, "xgroup-setid")
	c.Reply.Form = OK
}

// wholeID reads an id, "-" or "+".
func wholeID(arg []byte) (id streamID, errText string) {
	if len(arg) > 0 && arg[0] == '(' {
		return id, errStreamID
	}
	return streamBound(arg, 0)
}

// closeStream closes the stream of a group that was created or destroyed. The stream needs a head to exist without the
// group. An existing head is left alone, because WATCH takes a new one for a write.
func (g *group) closeStream() {
	if len(g.s.heads) == 0 {
		g.s.keepHead()
	}
	g.s.close()
}

// groupDestroy is XGROUP DESTROY key group.
func groupDestroy(c *Call) {
	s, ok := c.stream(true)
	switch {
	case !ok:
		return
	case !s.exists():
		c.fail(errGroupNeedsKey)
		return
	}
	g, ok := s.group(c.Args[0])
	c.int(0)
	if !ok {
		return
	}
	for _, part := range []byte{groupCursor, groupConsumer, groupPending} {
		var names [][]byte
		for name := range g.part(part, nil, nil) {
			names = append(names, name)
		}
		for _, name := range names {
			s.drop(name)
		}
	}
	g.closeStream()
	c.event(StreamEvents, "xgroup-destroy")
	c.int(1)
}

// groupAddConsumer is XGROUP CREATECONSUMER key group consumer.
func groupAddConsumer(c *Call) {
	s, g, ok := c.existingGroup()
	if !ok {
		return
	}
	if _, exists := g.consumer(c.Args[1]); exists {
		c.int(0)
		return
	}
	g.touch(c.Args[1], false)
	g.keep()
	s.close()
	c.int(1)
}

// groupDropConsumer is XGROUP DELCONSUMER key group consumer.
func groupDropConsumer(c *Call) {
	s, g, ok := c.existingGroup()
	if !ok {
		return
	}
	if _, exists := g.consumer(c.Args[1]); !exists {
		c.int(0)
		return
	}
	own := slices.Collect(g.pendingOf(c.Args[1], streamID{}, lastStreamID))
	for _, p := range own {
		g.release(p.id)
	}
	s.drop(g.element(groupConsumer, c.Args[1]))
	s.close()
	c.event(StreamEvents, "xgroup-delconsumer")
	c.int(int64(len(own)))
}

// streamAck is XACK key group id ...
func streamAck(c *Call) {
	s, ok := c.stream(true)
	if !ok {
		return
	}
	g, ok := s.group(c.Args[0])
	c.int(0)
	if !ok {
		return
	}
	ids, ok := parseStreamIDs(c, c.Args[1:])
	if !ok {
		return
	}
	done := int64(0)
	for _, id := range ids {
		if g.release(id) {
			done++
		}
	}
	s.close()
	c.int(done)
}

// streamPending is XPENDING key group [[IDLE ms] start end count [consumer]].
func streamPending(c *Call) {
	args := c.Args[1:]
	if len(args) == 0 {
		if g, ok := c.neededGroup(); ok {
			c.tree(g.appendSummary(nil))
		}
		return
	}
	if len(args) < 3 || len(args) > 6 {
		c.fail(errSyntax)
		return
	}
	idle, ok := int64(0), true
	if Is(args[0], "idle") {
		if idle, ok = ParseInt(args[1]); !ok {
			c.fail(errNotInteger)
			return
		} else if len(args) < 5 {
			c.fail(errSyntax)
			return
		}
		args = args[2:]
	}
	count, ok := ParseInt(args[2])
	if !ok {
		c.fail(errNotInteger)
		return
	}
	from, to, errText := streamBounds(args[0], args[1])
	if errText != "" {
		c.fail(errText)
		return
	}
	g, ok := c.neededGroup()
	if !ok {
		return
	}
	candidates := g.pending(from, to)
	if len(args) > 3 {
		candidates = g.pendingOf(args[3], from, to)
	}
	var list []pending
	if count > 0 {
		for p := range candidates {
			if idle != 0 && c.Wall()-p.at < idle {
				continue
			}
			if list = append(list, p); int64(len(list)) == count {
				break
			}
		}
	}
	b := appendArray(nil, len(list))
	for _, p := range list {
		b = appendBulk(appendBulk(appendArray(b, 4), p.id.text()), p.consumer)
		b = appendInt(appendInt(b, max(0, c.Wall()-p.at)), p.times)
	}
	c.tree(b)
}

// neededGroup opens the group named by the first argument, or replies with an error if it or the key is missing.
func (c *Call) neededGroup() (g *group, ok bool) {
	s, ok := c.stream(true)
	if !ok {
		return nil, false
	}
	if g, ok = s.group(c.Args[0]); !ok {
		c.failNoKeyOrGroup(g.name)
	}
	return g, ok
}

// appendSummary appends the reply of XPENDING without a range.
func (g *group) appendSummary(b []byte) []byte {
	n := g.pendingCount()
	b = appendInt(appendArray(b, 4), n)
	if n == 0 {
		return appendNullArray(appendNull(appendNull(b)))
	}
	b = appendBulk(appendBulk(b, g.pendingEdge(false).text()), g.pendingEdge(true).text())
	counts := g.pendingCounts()
	b = appendArray(b, len(counts))
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		b = appendBulk(appendBulk(appendArray(b, 2), name), strconv.AppendInt(nil, counts[name], 10))
	}
	return b
}

// named returns the key's name as the client knows it.
func (c *Call) named() string {
	_, key := ring.DatabaseOf(c.Key)
	return string(key)
}
