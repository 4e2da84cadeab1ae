package types

import (
	"bytes"
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// These operations move a key's value to a key in another slot, where no Space holds both. The caller copies first and
// then removes only what it has seen, so a value may exist twice but is never lost.
const (
	Fetch = 123 // replies with the inputs of Place and Leave (see Fetched), or null if the key does not exist
	// arguments: contents, encoded event, and "new" to write only if the key does not exist; replies 1 if it wrote,
	// else 0
	Place = 124 | Writes
	Leave = 125 | Writes // arguments: context, encoded event, optional counts; removes what the context covers
)

// ErrContents says that a reply of Fetch is corrupt.
const ErrContents = "ERR the serialized value of the key cannot be decoded"

// A Fetch that is followed by Place has one of these arguments: see CarriesHeavy.
var (
	// WithCounts is for a value that moves. The reply includes a counter's increments (see FetchedCounts), and
	// elements keep theirs.
	WithCounts = []byte("counts")
	// ForCopy is for a value that stays. The reply has no increments: see copyKey.
	ForCopy = []byte("copy")
)

func (c *Call) fetch() {
	values := c.contents()
	if values == nil {
		return
	}
	moves := len(c.Args) > 0 && bytes.Equal(c.Args[0], WithCounts)
	if !moves {
		values = causal.FoldIncrements(values)
	}
	context := c.Row.Context().Append(nil)
	row := causal.Row{Versions: causal.CloneVersions(values)}
	for i := range row.Versions {
		row.Versions[i].Dot = causal.Dot{Actor: 1, Seq: uint64(i + 1)}
	}
	row.Vector = causal.Vector{{Actor: 1, Seq: uint64(len(values))}}
	var b []byte
	seen := causal.Version{Kind: causal.KindTombstone}
	c.over(&seen, c.Row.Versions)
	if len(seen.Payload) > 0 && moves {
		b = append(binary.AppendUvarint([]byte{0}, uint64(len(seen.Payload))), seen.Payload...)
	}
	b = append(binary.AppendUvarint(b, uint64(len(context))), context...)
	c.bulk(row.Append(b))
}

// FetchedCounts splits the counts, for Leave, from the front of the reply of a Fetch WithCounts. They follow a zero
// byte, which is never the length of a context. Other keys, and replies from earlier versions, have none.
func FetchedCounts(b []byte) (counts, rest []byte) {
	if len(b) == 0 || b[0] != 0 {
		return nil, b
	}
	rest, counts, _ = Fetched(b[1:])
	return counts, rest
}

// Fetched decodes the reply of Fetch.
func Fetched(b []byte) (contents, context []byte, ok bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) {
		return nil, nil, false
	}
	end := size + int(n)
	return b[end:], b[size:end], true
}

func (c *Call) place() {
	row, err := causal.DecodeRow(c.Args[0])
	if err != nil || len(row.Versions) == 0 || len(c.Args) < 2 {
		c.fail(ErrContents)
		return
	}
	c.int(0)
	if len(c.Args) > 2 {
		if c.shown() != nil {
			return
		}
		c.Conditional = true
	}
	c.overwrite(withOwnPositions(c, row.Versions))
	e := eventOf(c.Args[1])
	c.event(e.Class, e.Name)
	c.int(1)
}

// withOwnPositions gives the items of a list that was computed in a Space of copies the positions of this coordinator.
// That Space has no actor ID and no clock, so all its lists have the same positions. Its versions have no timestamps.
func withOwnPositions(c *Call, values []causal.Version) []causal.Version {
	if values[0].Kind != causal.KindList || values[0].HLC != 0 {
		return values
	}
	items := make([][]byte, len(values))
	for i := range values {
		_, items[i] = values[i].Element()
	}
	return c.listOf(items)
}

func (c *Call) leave() {
	ctx, err := causal.DecodeContext(c.Args[0])
	if err != nil {
		c.fail("ERR the causal context of the key cannot be decoded")
		return
	}
	c.ReadsState = true
	left, gone, removes := discarding(c, ctx)
	counted := func(v causal.Version) bool { return v.Kind == causal.KindCount && c.Row.Live(&v, c.Now) }
	// EXPIRE rewrites the counter's base string. Without its increments, that string would be a stale value.
	based := func(v causal.Version) bool { return isString(&v) && v.Live(c.Now) }
	if len(c.Args) > 2 && len(c.Args[2]) > 0 && slices.ContainsFunc(left.Versions, counted) &&
		!slices.ContainsFunc(left.Versions, based) {
		// A count that has grown since is a new version that still includes the moved increments. This tombstone acts
		// as a DEL that had seen exactly those.
		gone, removes = append(gone, causal.Version{Kind: causal.KindTombstone, Payload: c.Args[2]}), true
	}
	if removes {
		t := c.version(causal.KindTombstone)
		c.over(&t, gone)
		c.After = left.Add(t)
		e := Event{GenericEvents, "rename_from"}
		if len(c.Args) > 1 {
			e = eventOf(c.Args[1])
		}
		c.event(e.Class, e.Name)
	}
	c.Reply = Reply{Form: OK}
}

// discarding splits the row into what the context does not cover and what it does, and reports whether any of the
// latter is live. If it covers all of a large collection, gone omits the elements.
func discarding(c *Call, ctx causal.Context) (left causal.Row, gone []causal.Version, live bool) {
	if c.Row.Large() && ctx.Vector.CoversAll(c.Row.Vector) {
		return causal.Row{Vector: c.Row.Vector}, slices.Clip(c.Row.Versions), c.Row.LiveCount(c.Now) > 0
	}
	c.flat()
	left = c.Row.Discard(ctx)
	gone = without(c.Row, left)
	return left, gone, slices.ContainsFunc(gone, func(v causal.Version) bool { return c.Row.Live(&v, c.Now) })
}

// AnySlot is the slot of a Space whose keys may be in any slot: one of copies, or of a strong database 0.
const AnySlot ring.Slot = 1<<16 - 1

// Gather returns a Space of copies of keys from any slots, given the Fetch reply for each. The caller applies the
// resulting writes itself, one key at a time; see Outputs.
func Gather(keys, answers [][]byte) (s *Space, ok bool) {
	return gatherAt(0, keys, answers) // at time 0, every fetched version is live
}

func gatherAt(now int64, keys, answers [][]byte) (s *Space, ok bool) {
	s = &Space{Rules: &Rules{Events: AllEvents}}
	s.Begin(AnySlot, Snapshot{Now: now})
	for i, key := range keys {
		var row causal.Row
		if contents, _, found := Fetched(answers[i]); found {
			var err error
			if row, err = causal.DecodeRow(contents); err != nil {
				return nil, false
			}
		}
		s.AddRow(key, row)
	}
	return s, true
}

// Output is the result that a command wrote to one key of a Space of copies.
type Output struct {
	Key      []byte
	Contents []byte // for Place; empty if the key is to be removed
	Event    []byte // for Place
}

// Outputs lists the keys that were written.
func (s *Space) Outputs() (list []Output) {
	for i := range s.places {
		x := &s.places[i]
		if !x.written {
			continue
		}
		left := Output{Key: x.key}
		if row := live(x.row); len(row.Versions) > 0 {
			left.Contents = row.Append(nil)
		}
		for _, e := range s.Events {
			if string(e.Key) == string(x.key) {
				left.Event = e.text()
			}
		}
		list = append(list, left)
	}
	return list
}

// live returns only the live values of a row, with dots and timestamps reset so that they are written as new.
func live(row causal.Row) (out causal.Row) {
	for _, v := range row.Flat().Versions {
		if v.Live(0) {
			v.HLC, v.Dot = 0, causal.Dot{Actor: 1, Seq: uint64(len(out.Versions) + 1)}
			out.Versions = append(out.Versions, v)
		}
	}
	out.Vector = causal.Vector{{Actor: 1, Seq: uint64(len(out.Versions))}}
	return out
}

// text encodes an event as the letter of its class followed by its name.
func (e Event) text() []byte { return append([]byte(e.Class.String()), e.Name...) }

func eventOf(text []byte) Event {
	if len(text) > 0 {
		if class, ok := ParseEvents(string(text[:1])); ok {
			return Event{class, string(text[1:])}
		}
	}
	return Event{}
}
