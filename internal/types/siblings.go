package types

import (
	"bytes"
	"fmt"
	"slices"

	"shoal/internal/causal"
)

// siblingCommands are specific to shoal: the Dynamo paper's get(key) -> values and context, and put(key, context,
// value).
var siblingCommands = []*Command{
	{Name: "vget", Code: 112, Arity: -2, Flags: Fast | LargeReply | Dots, Keys: oneKey, Run: vget, Help: Help{
		Summary: "Returns every sibling of a key with its dot and timestamp, and their causal context",
		Since:   "0.1.0", Group: groupSiblings,
		Complexity: perSibling, ACL: aclString, KeyFlags: keyRead, Args: []Argument{argKey, argOfField}}},
	{Name: "vset", Code: 113 | Writes, Arity: -4, Flags: flagsVSet, Keys: oneKey, Run: vset, Help: Help{
		Summary:    "Replaces the siblings that a context covers with a value, and returns the new context",
		Since:      "0.1.0",
		Group:      groupSiblings,
		Complexity: perSibling, ACL: aclString, KeyFlags: keyUpdate,
		Args: []Argument{argKey, argContext, argValue, Choice("expiration", timeChoices...), argOfField}}},
	{Name: "vdel", Code: 114 | Writes, Arity: -3, Flags: Fast | Dots | InPlace, Keys: oneKey, Run: vdel, Help: Help{
		Summary: "Removes the siblings that a context covers and returns their number", Since: "0.1.0",
		Group:      groupSiblings,
		Complexity: perSibling, ACL: aclKeyspace, KeyFlags: keyRemove,
		Args: []Argument{argKey, argContext, argOfField}}},
	{Name: "siblings", Code: 115, Arity: -2, Flags: Fast | InPlace, Keys: oneKey, Run: countSiblings, Help: Help{
		Summary: "Counts the siblings of a key", Since: "0.1.0", Group: groupSiblings,
		Complexity: perSibling, ACL: aclKeyspace, KeyFlags: keyLook, Args: []Argument{argKey, argOfField}}},
}

const flagsVSet = Fast | Grows | Dots | InPlace

var argOfField = Argument{Name: "field", Kind: "string", Token: "FIELD", Flags: []string{"optional"}}

const perSibling = "O(N) where N is the number of siblings"

func countSiblings(c *Call) {
	switch field, ok := c.field(c.Args); {
	case !ok:
	case field != nil:
		c.countTwins(field)
	default:
		c.int(int64(c.siblings(c.Row)))
	}
}

// vget replies [context, [[value, dot, unix-ms], ...]], starting with the value that GET returns. A dot is the actor ID
// in 16 hexadecimal digits, a colon, and the sequence number.
func vget(c *Call) {
	field, ok := c.field(c.Args)
	switch {
	case !ok:
		return
	case field != nil:
		c.vgetField(field)
		return
	}
	if v := c.shown(); v != nil && (v.Kind.Element() || !v.Kind.Known()) {
		c.fail(errWrongType)
		return
	}
	c.replySiblings(c.Key, c.values())
}

// replySiblings replies with the values and a context that covers the row. The context is valid only for the name
// sealed.
func (c *Call) replySiblings(sealed []byte, live []causal.Version) {
	b := appendBulk(appendArray(nil, 2), c.Rules.Signer.seal(sealed, contextOf(c.Row)))
	b = appendArray(b, len(live))
	for i := range live {
		v := &live[i]
		b = appendBulk(appendArray(b, 3), v.Payload)
		b = appendBulk(b, dotText(v.Dot))
		b = appendInt(b, int64(v.HLC>>16))
	}
	c.Reply = Reply{Form: Raw, Value: b}
}

// contextOf returns the context that a client gets for a row. A write cancels only the counts that its replica holds,
// so a counter's context has single dots, which make the write wait for them.
func contextOf(row causal.Row) causal.Context {
	if versionsWithCounts(row.Versions) > 0 {
		return causal.ContextWithLastDots(row.Vector)
	}
	return row.Context()
}

// without returns the versions of row that are not in left.
func without(row, left causal.Row) []causal.Version {
	return slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool { return left.Find(v.Dot) != nil })
}

// values returns the siblings, starting with the one that GET returns, which includes any increments.
func (c *Call) values() []causal.Version {
	var out []causal.Version
	for _, v := range byHLC(c.Row.Versions) {
		if isString(&v) && v.Live(c.Now) {
			v.Payload = causal.PlainText(&v)
			out = append(out, v)
		}
	}
	slices.Reverse(out)
	if v := c.current(); len(out) > 0 {
		out[0].Payload = v.Payload
	} else if v != nil {
		out = append(out, *v)
	}
	return out
}

// byHLC returns the versions from oldest to newest. GET prefers the newest.
func byHLC(versions []causal.Version) []causal.Version {
	if len(versions) < 2 {
		return versions
	}
	versions = causal.CloneVersions(versions)
	slices.SortFunc(versions, func(a, b causal.Version) int { return a.Compare(&b) })
	return versions
}

// vset is VSET key context value [EX s | PX ms | EXAT s | PXAT ms]. KEEPTTL has no meaning here: the new value replaces
// the values that its context has seen, which need not include the visible one.
func vset(c *Call) {
	if len(c.Args) == 4 && Is(c.Args[2], "field") {
		c.vsetField(c.Args[3])
		return
	}
	o, ok := c.options(c.Args[2:])
	if !ok {
		return
	}
	expiry, ok := c.expiry(&o)
	if !ok {
		return
	}
	ctx, ok := c.clientContext()
	if !ok {
		return
	}
	left, ok := c.discard(ctx)
	switch {
	case !ok:
		return
	case c.siblings(left) >= c.Rules.Siblings:
		c.fail(errSiblings)
		return
	}
	c.Concurrent = left.LiveCount(c.Now) > 0
	v := c.version(causal.KindString)
	v.Payload, v.Expiry = c.Args[1], expiry
	c.over(&v, without(c.Row, left))
	c.After = left.Add(v)
	c.event(StringEvents, "set")
	if expiry != 0 {
		c.event(GenericEvents, "expire")
	}
	c.bulk(c.Rules.Signer.seal(c.Key, contextAfter(ctx, c.After, v.Dot)))
}

func vdel(c *Call) {
	switch field, ok := c.field(c.Args[1:]); {
	case !ok:
		return
	case field != nil:
		c.vdelField(field)
		return
	}
	ctx, ok := c.clientContext()
	if !ok {
		return
	}
	c.ReadsState = true
	if keepsLargeValue(c.Row, ctx) { // it is the only sibling
		c.deletedNothing(ctx)
		return
	}
	left, ok := c.discard(ctx)
	if !ok {
		return
	}
	gone := c.siblings(c.Row) - c.siblings(left)
	if gone == 0 {
		c.deletedNothing(ctx)
		return
	}
	v := c.version(causal.KindTombstone)
	c.over(&v, without(c.Row, left))
	c.After = left.Add(v)
	c.event(GenericEvents, "del")
	c.int(int64(gone))
}

// deletedNothing answers a VDEL that writes no tombstone, and so would not remove a value that is still to arrive.
func (c *Call) deletedNothing(ctx causal.Context) {
	if c.lacksWritesOf(ctx) {
		c.fail(errContextNews)
		return
	}
	c.int(0)
}

// clientContext verifies the client's context, the first argument.
func (c *Call) clientContext() (ctx causal.Context, ok bool) {
	if ctx, ok = c.Rules.Signer.open(c.Key, c.Args[0]); !ok {
		c.fail(errContext)
		return ctx, false
	}
	c.ReadsState = ahead(ctx, c.Clock)
	if c.lacksAny(ctx.Dots) { // no vector can say that a single dot was superseded
		c.fail(errContextNews)
		return ctx, false
	}
	return ctx, true
}

// keepsLargeValue reports whether the row has a large string or collection that the context does not cover entirely.
func keepsLargeValue(row causal.Row, ctx causal.Context) bool {
	unseen := func(v causal.Version) bool { return !ctx.Covers(v.Dot) }
	switch {
	case row.Text != nil:
		return slices.ContainsFunc(row.Versions, unseen)
	case !row.Large() || ctx.Vector.CoversAll(row.Vector):
		return false
	}
	for name := range row.Elements.All {
		if slices.ContainsFunc(row.Elements.VersionsOf(name), unseen) {
			return true
		}
	}
	return false
}

// discard returns the row without the versions that the context covers. It flattens a large value only if that stays,
// because a row with siblings is always flat.
func (c *Call) discard(ctx causal.Context) (left causal.Row, ok bool) {
	row := c.Row
	if (row.Large() || row.Text != nil) && !keepsLargeValue(row, ctx) {
		row = causal.Row{Versions: row.Versions, Vector: row.Vector}
	}
	left = row.Discard(ctx)
	if slices.ContainsFunc(left.Versions, func(v causal.Version) bool {
		return v.Kind == causal.KindCount && c.Row.Live(&v, c.Now)
	}) {
		c.ReadsState = true
		c.fail(errCounted) // a context does not say which increments the client had seen
		return left, false
	}
	left.Vector = left.Vector.Join(ctx.Vector)
	return left, true
}

// ahead reports whether the context names something that the clock has not processed: this coordinator is stale.
func ahead(ctx causal.Context, clock *causal.Clock) bool {
	unknown := func(d causal.Dot) bool { return !clock.Contains(d) }
	return slices.ContainsFunc(ctx.Vector, unknown) || slices.ContainsFunc(ctx.Dots, unknown)
}

// lacksWritesOf reports whether a write that the context covers has not arrived. A command must then be refused, unless
// it gives the row the context's vector, which removes that write when it comes.
func (c *Call) lacksWritesOf(ctx causal.Context) bool {
	return c.lacksAny(ctx.Dots) || c.lacksAny(ctx.Vector.Dots())
}

// lacksAny reports whether one of the dots is neither in the row nor processed by this replica.
func (c *Call) lacksAny(dots []causal.Dot) bool {
	return slices.ContainsFunc(dots, func(d causal.Dot) bool { return !c.Row.Vector.Covers(d) && !c.Clock.Contains(d) })
}

// contextAfter returns what the writer of dot has now seen. If no sibling remains, the row's vector covers only that
// dot and superseded ones, so it is the context. Otherwise it is the old vector plus the new dot. The old context's
// individual dots are superseded by the new one and can be omitted.
func contextAfter(ctx causal.Context, after causal.Row, dot causal.Dot) causal.Context {
	if len(after.Versions) == 1 {
		return contextOf(after)
	}
	return causal.Context{Vector: ctx.Vector}.With(dot)
}

// Sibling is one live value as VGET shows it.
type Sibling struct {
	Value  []byte
	Dot    causal.Dot
	UnixMs int64
}

// DecodeSiblings parses a VGET reply, for the simulator and tests.
func DecodeSiblings(reply []byte) (context []byte, list []Sibling, err error) {
	r := replyReader{b: reply}
	r.line('*')
	context = r.bulk()
	for range r.line('*') {
		r.line('*')
		s := Sibling{Value: r.bulk()}
		if _, err := fmt.Sscanf(string(r.bulk()), "%016x:%d", &s.Dot.Actor, &s.Dot.Seq); err != nil {
			r.bad = true
		}
		s.UnixMs = r.line(':')
		list = append(list, s)
	}
	if r.bad || len(r.b) > 0 {
		return nil, nil, fmt.Errorf("not a reply of VGET: %q", reply)
	}
	return context, list, nil
}

// replyReader reads a reply from the front of b.
type replyReader struct {
	b   []byte
	bad bool
}

// line reads the kind and the number of a line.
func (r *replyReader) line(kind byte) int64 {
	text, rest, ok := bytes.Cut(r.b, []byte("\r\n"))
	if !ok || len(text) == 0 || text[0] != kind {
		r.b, r.bad = nil, true
		return 0
	}
	n, ok := ParseInt(text[1:])
	r.b = rest
	if !ok || n > int64(len(rest)) && kind != ':' {
		r.b, r.bad = nil, true
		return 0
	}
	return n
}

func (r *replyReader) bulk() []byte {
	n := r.line('$')
	if r.bad || n < 0 || int(n)+2 > len(r.b) {
		r.b, r.bad = nil, true
		return nil
	}
	value := r.b[:n:n]
	r.b = r.b[n+2:]
	return value
}
