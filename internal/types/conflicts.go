package types

import (
	"encoding/hex"
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/conflict"
	"shoal/ring"
)

// conflictCommands are the subcommands of CONFLICTS that concern one key. The RESP server has the others.
var conflictCommands = []*Command{
	{Name: "conflicts|get", Code: 462, Arity: 3, Flags: LargeReply | Dots, Keys: secondKey, Run: getConflicts,
		Help: Help{
			Summary: "Returns a key's conflicts with their rivals, and a causal context", Since: "0.3.0",
			Group: groupSiblings, Complexity: perSibling, ACL: aclKeyspace, KeyFlags: keyRead,
			Args: []Argument{argKey}}},
	{Name: "conflicts|keep", Code: 463 | Writes, Arity: -5, Flags: Grows | Dots, Keys: secondKey, Run: keepRival,
		Help: Help{
			Summary: "Resolves a conflict in favor of one rival, or of a new value in its place", Since: "0.3.0",
			Group: groupSiblings, Complexity: perSibling, ACL: aclKeyspace, KeyFlags: keyUpdate,
			Args: []Argument{argKey, argContext, text("rival"),
				optional(Argument{Name: "value", Kind: "string", Token: "VALUE"})}}},
}

// ConflictKinds is the operation that replies with the conflict.Kinds of a key, as an integer.
const ConflictKinds Code = 464

var conflictKindsCommand = &Command{
	Name: "conflicts|kinds", Code: ConflictKinds, Arity: 3, Flags: InPlace, Keys: secondKey, Run: conflictKinds,
}

// The limits of a reply of CONFLICTS GET. The conflict that exceeds the bytes is still included.
const (
	maxListedConflicts = 1000
	maxListedBytes     = 16 << 20
)

// deleteKey is Call.remove for a command that a client sends to delete the key.
func deleteKey(c *Call) {
	v := c.version(causal.KindTombstone)
	if c.Rules.Level >= ring.Level3 {
		v.Flags = causal.FlagDeletes
	}
	c.replace(v)
}

func conflictKinds(c *Call) {
	c.ReadsState = true
	var kinds conflict.Kinds
	for x := range c.Row.Conflicts(c.Now) {
		kinds = kinds.With(x.Kind)
		if x.Kind.OfElement() { // all further ones have the same kind
			break
		}
	}
	c.int(int64(kinds))
}

// getConflicts replies [context, [[kind, element, rivals], ...]]. The context is hexadecimal, so that it can be pasted,
// and survives clients that decode replies as text.
func getConflicts(c *Call) {
	c.ReadsState = true
	var list []byte
	n := 0
	for x := range c.Row.Conflicts(c.Now) {
		list = AppendConflict(appendArray(list, ConflictFields), describeConflict(c.Row, c.Now, x))
		n++
		if n == maxListedConflicts || len(list) > maxListedBytes {
			break
		}
	}
	b := appendBulk(appendArray(nil, 2), hex.AppendEncode(nil, c.Rules.Signer.seal(c.Key, c.Row.Context())))
	c.Reply = Reply{Form: Tree, Value: append(appendArray(b, n), list...)}
}

// NewConflicts describes up to most conflicts that a write from one row to another has added. The result may alias
// the rows. A paged row needs causal.Try.
func NewConflicts(before, after causal.Row, now int64, most int) (list []conflict.Conflict) {
	for _, x := range causal.NewConflicts(before, after, now, most) {
		list = append(list, describeConflict(after, now, x))
	}
	return list
}

func describeConflict(row causal.Row, now int64, x causal.Conflict) conflict.Conflict {
	out := conflict.Conflict{Kind: x.Kind, Element: x.Element}
	for i := range x.Rivals {
		v := &x.Rivals[i]
		r := conflict.Rival{ID: rivalID(v), Value: v.Payload, Written: int64(v.Source().HLC >> 16), Expiry: v.Expiry}
		switch {
		case v.Kind == causal.KindTombstone:
			r.Deleted = true
		case x.Kind == conflict.Score:
			r.Value = AppendFloat(nil, scoreOf(v.Payload))
		case x.Kind.OfElement():
		case v.Kind.Element():
			r.Value = collectionSummary(row, now, v.Kind)
		default:
			r.Value = withHyperLogLogs(withIncrements(row, now, v), row.Versions, now)
		}
		out.Rivals = append(out.Rivals, r)
	}
	return out
}

// rivalID names a collection or a counter by its type, because each write to one changes its dots.
func rivalID(v *causal.Version) string {
	switch {
	case v.Dot != causal.Dot{}:
		return dotText(v.Dot)
	case v.Kind == causal.KindCount:
		return "counter"
	}
	return NameOf(v.Kind)
}

func dotText(d causal.Dot) string { return fmt.Sprintf("%016x:%d", uint64(d.Actor), d.Seq) }

// withIncrements returns what GET would show if a string or a counter were the key's only rival.
func withIncrements(row causal.Row, now int64, rival *causal.Version) []byte {
	var versions []causal.Version
	for _, v := range row.Versions {
		if v.Dot == rival.Dot || v.Kind == causal.KindCount {
			versions = append(versions, v)
		} else if v.Counts() { // only what it has cancelled
			v.Kind, v.Expiry, v.Flags = causal.KindTombstone, 0, 0
			versions = append(versions, v)
		}
	}
	alone := Call{Snapshot: Snapshot{Row: causal.Row{Versions: versions}, Now: now}}
	if v := alone.current(); v != nil {
		return v.Payload
	}
	return rival.Payload
}

var elementNouns = map[causal.Kind][2]string{
	causal.KindHash: {"field", "fields"}, causal.KindSet: {"member", "members"},
	causal.KindSortedSet: {"member", "members"}, causal.KindList: {"item", "items"},
	causal.KindStream: {"entry", "entries"},
}

// collectionSummary returns the length of a row's collection of one kind, as in "3 fields".
func collectionSummary(row causal.Row, now int64, k causal.Kind) []byte {
	if !row.Large() {
		row.Versions = slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool { return v.Kind != k })
	}
	alone, n := Call{Rules: &Rules{}, Snapshot: Snapshot{Row: row.ReadableAt(now), Now: now}}, 0
	if k == causal.KindStream {
		s, _ := alone.stream(false)
		n = s.length()
	} else {
		e, _ := alone.open(k)
		n = e.len()
	}
	if n == 1 {
		return []byte("1 " + elementNouns[k][0])
	}
	return fmt.Appendf(nil, "%d %s", n, elementNouns[k][1])
}
