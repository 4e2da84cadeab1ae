package types

import "slices"

var (
	argPolicy     = Choice("condition", Token("keepref", "KEEPREF"), Token("delref", "DELREF"), Token("acked", "ACKED"))
	argCountedIDs = Argument{Name: "ids", Kind: "block", Token: "IDS", Args: []Argument{integer("numids"), argIDs}}
)

var streamDeleteCommands = []*Command{
	{Name: "xdelex", Code: 426 | Writes, Arity: -5, Flags: Fast, Keys: oneKey, Run: streamDeleteWithPolicy, Help: Help{
		Summary: "Removes entries of a stream, optionally with their pending entries or only if all groups are done",
		Since:   "8.2.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: []string{"RW", "delete"}, Args: []Argument{argKey, argPolicy, argCountedIDs}}},
	{Name: "xackdel", Code: 427 | Writes, Arity: -6, Flags: Fast, Keys: oneKey, Run: streamAckDelete, Help: Help{
		Summary: "Acknowledges entries for a group and removes them from the stream", Since: "8.2.0",
		Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: []string{"RW", "update", "delete"},
		Args: []Argument{argKey, text("group"), argPolicy, argCountedIDs}}},
}

// referencePolicy says how the removal of an entry treats consumer groups. Without one, it keeps the references.
type referencePolicy string

const (
	keepReferences   referencePolicy = "keepref" // the entry's ID stays pending
	deleteReferences referencePolicy = "delref"  // the ID leaves every pending list
	onlyAcknowledged referencePolicy = "acked"   // the entry stays until every group has got and acknowledged it
)

var policies = []string{string(keepReferences), string(deleteReferences), string(onlyAcknowledged)}

// concernsGroups reports whether the removal of an entry must look at the consumer groups.
func (p referencePolicy) concernsGroups() bool { return p == deleteReferences || p == onlyAcknowledged }

// policyOf returns the policy that an argument names, or "".
func policyOf(arg []byte) referencePolicy { return referencePolicy(wordOf(arg, policies)) }

// These are the replies of XDELEX and XACKDEL for each ID.
const (
	entryUnknown = -1
	entryDeleted = 1
	entryNeeded  = 2
)

// needed reports whether some group has an ID pending, or has yet to get it. found holds the entries with that ID. They
// are checked by the group's marks, so one that arrives late, below the group's position, is still needed.
func needed(groups []*group, id streamID, found ...entry) bool {
	return slices.ContainsFunc(groups, func(g *group) bool {
		undelivered := func(x entry) bool { return !g.delivered(x) }
		return id.compare(g.last) > 0 || slices.ContainsFunc(found, undelivered) || g.s.has(g.pendingName(id))
	})
}

// deliveredUpTo lowers an ID to the position of the slowest group.
func deliveredUpTo(groups []*group, id streamID) streamID {
	for _, g := range groups {
		if g.last.compare(id) < 0 {
			id = g.last
		}
	}
	return id
}

// releaseInAll removes an ID from the pending lists of all groups.
func releaseInAll(groups []*group, id streamID) {
	for _, g := range groups {
		g.release(id)
	}
}

// deletion removes entries from a stream by ID.
type deletion struct {
	s       *stream
	policy  referencePolicy
	groups  []*group // all of them, if the policy concerns them
	deleted int64
}

func newDeletion(s *stream, policy referencePolicy) deletion {
	d := deletion{s: s, policy: policy}
	if policy.concernsGroups() {
		d.groups = s.groups()
	}
	return d
}

// remove returns entryUnknown, entryDeleted or entryNeeded.
func (d *deletion) remove(id streamID) int64 {
	found := d.s.find(id)
	switch {
	case d.policy == onlyAcknowledged && needed(d.groups, id, found...):
		return entryNeeded
	case d.policy == deleteReferences:
		releaseInAll(d.groups, id)
	}
	if len(found) == 0 {
		return entryUnknown
	}
	for _, x := range found {
		d.s.dropEntry(x.name)
	}
	d.s.deleted = d.s.deleted.max(id)
	d.deleted++
	return entryDeleted
}

// close closes the stream.
func (d *deletion) close() {
	if d.deleted == 0 {
		d.s.close()
		return
	}
	d.s.keep()
	d.s.call.event(StreamEvents, "xdel")
}

// parseStreamIDs parses IDs, or replies with an error.
func parseStreamIDs(c *Call, args [][]byte) (ids []streamID, ok bool) {
	ids = make([]streamID, len(args))
	for i, arg := range args {
		if ids[i], ok = parseStreamID(arg, 0); !ok {
			c.fail(errStreamID)
			return nil, false
		}
	}
	return ids, true
}

// streamDelete is XDEL key id ...
func streamDelete(c *Call) {
	s, ok := c.stream(true)
	if !ok {
		return
	}
	c.int(0)
	if !s.exists() {
		return
	}
	ids, ok := parseStreamIDs(c, c.Args)
	if !ok {
		return
	}
	d := newDeletion(s, keepReferences)
	for _, id := range ids {
		d.remove(id)
	}
	d.close()
	c.int(d.deleted)
}

// deleteOptions holds [KEEPREF | DELREF | ACKED] IDS numids id ...
type deleteOptions struct {
	policy referencePolicy
	ids    [][]byte
}

func parseDeleteOptions(args [][]byte) (o deleteOptions, errText string) {
	for len(args) > 0 {
		switch {
		case o.policy == "" && policyOf(args[0]) != "":
			o.policy, args = policyOf(args[0]), args[1:]
		case Is(args[0], "ids") && len(args) > 1:
			n, ok := ParseInt(args[1])
			if !ok || n < 1 {
				return o, "ERR Number of IDs must be a positive integer"
			} else if n > int64(len(args)-2) {
				return o, "ERR The `numids` parameter must match the number of arguments"
			}
			o.ids, args = args[2:2+n], args[2+n:]
		default:
			return o, errSyntax
		}
	}
	if o.ids == nil {
		return o, "ERR IDS option is required"
	}
	return o, ""
}

// deleteEach parses the options in args, and replies with what remove returns for each ID. If the stream or group that
// the command needs does not exist, all IDs are unknown.
func deleteEach(s *stream, args [][]byte, exists bool, remove func(*deletion, streamID) int64) {
	c := s.call
	o, errText := parseDeleteOptions(args)
	if errText != "" {
		c.fail(errText)
		return
	}
	b := appendArray(nil, len(o.ids))
	if !exists {
		for range o.ids {
			b = appendInt(b, entryUnknown)
		}
		c.tree(b)
		return
	}
	ids, ok := parseStreamIDs(c, o.ids)
	if !ok {
		return
	}
	d := newDeletion(s, o.policy)
	for _, id := range ids {
		b = appendInt(b, remove(&d, id))
	}
	d.close()
	c.tree(b)
}

// streamDeleteWithPolicy is XDELEX key [KEEPREF | DELREF | ACKED] IDS numids id ...
func streamDeleteWithPolicy(c *Call) {
	if s, ok := c.stream(true); ok {
		deleteEach(s, c.Args, s.exists(), (*deletion).remove)
	}
}

// streamAckDelete is XACKDEL key group [KEEPREF | DELREF | ACKED] IDS numids id ...
func streamAckDelete(c *Call) {
	s, ok := c.stream(true)
	if !ok {
		return
	}
	g, exists := s.group(c.Args[0])
	deleteEach(s, c.Args[1:], exists, func(d *deletion, id streamID) int64 {
		if !g.release(id) {
			return entryUnknown
		}
		return max(entryDeleted, d.remove(id)) // a pending ID whose entry is already gone counts as deleted
	})
}
