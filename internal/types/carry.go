package types

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// The operations by which a key's value goes to a key of another slot, where no Space has both. Whoever carries it
// copies first and removes then, and only what he has seen: so a value may be there twice, and is never lost.
const (
	Fetch = 123 // answers what Place takes and Leave takes, see Fetched; null where the key does not exist
	// contents, the event in short, and "new" to write them only if the key does not exist: answers 1, else 0
	Place = 124 | Writes
	Leave = 125 | Writes // context, the event in short, and perhaps counts: removes what it has seen
)

// ErrContents says that what Fetch has answered is damaged.
const ErrContents = "ERR the serialized value of the key cannot be decoded"

// WithCounts is the argument of a Fetch whose answer is to say what had been added to a counter: see FetchedCounts.
var WithCounts = []byte("counts")

func (c *Call) fetch() {
	values := c.contents()
	if values == nil {
		return
	}
	context := c.Row.Context().Append(nil)
	row := causal.Row{Versions: slices.Clone(values)}
	for i := range row.Versions {
		row.Versions[i].Dot = causal.Dot{Actor: 1, Seq: uint64(i + 1)}
	}
	row.Vector = causal.Vector{{Actor: 1, Seq: uint64(len(values))}}
	var b []byte
	seen := causal.Version{Kind: causal.KindTombstone}
	if c.over(&seen, c.Row.Versions); len(seen.Payload) > 0 && len(c.Args) > 0 {
		b = append(binary.AppendUvarint([]byte{0}, uint64(len(seen.Payload))), seen.Payload...)
	}
	b = append(binary.AppendUvarint(b, uint64(len(context))), context...)
	c.bulk(row.Append(b))
}

// FetchedCounts takes the counts, for Leave, from the front of the answer of a Fetch WithCounts. They stand behind a
// zero, which is the length of no context. There are none of other keys, or from an earlier version of the program.
func FetchedCounts(b []byte) (counts, rest []byte) {
	if len(b) == 0 || b[0] != 0 {
		return nil, b
	}
	rest, counts, _ = Fetched(b[1:])
	return counts, rest
}

// Fetched takes the answer of Fetch apart.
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
	c.overwrite(row.Versions)
	e := eventOf(c.Args[1])
	c.event(e.Class, e.Name)
	c.int(1)
}

func (c *Call) leave() {
	ctx, err := causal.DecodeContext(c.Args[0])
	if err != nil {
		c.fail("ERR the causal context of the key cannot be decoded")
		return
	}
	c.Looked = true
	c.flat()
	left := c.Row.Discard(ctx)
	gone := without(c.Row, left)
	removes := slices.ContainsFunc(gone, func(v causal.Version) bool { return v.Live(c.Now) })
	counted := func(v causal.Version) bool { return v.Kind == causal.KindCount && v.Live(c.Now) }
	// EXPIRE writes the number that counts were added to again: without them it would be a value of long ago.
	based := func(v causal.Version) bool { return isString(&v) && v.Live(c.Now) }
	if len(c.Args) > 2 && len(c.Args[2]) > 0 && slices.ContainsFunc(left.Versions, counted) &&
		!slices.ContainsFunc(left.Versions, based) {
		// A count that has grown since is another version, with all that was carried away in it. This is the DEL that
		// had seen so much of it.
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

// anySlot is the slot of a Space whose keys are copies, and may be of any.
const anySlot ring.Slot = 1<<16 - 1

// Gather makes a Space of copies of keys that may be of any slot, for whoever is at none of them. Fetch has answered
// what each holds. What is run on the Space is written by whoever gathers, each key by itself: see Left.
func Gather(keys, answers [][]byte) (s *Space, ok bool) {
	return gatherAt(0, keys, answers) // at 0 all lives that has come
}

func gatherAt(now int64, keys, answers [][]byte) (s *Space, ok bool) {
	s = &Space{Rules: &Rules{Events: AllEvents}}
	s.Begin(anySlot, Picture{Now: now})
	for i, key := range keys {
		var row causal.Row
		if contents, _, found := Fetched(answers[i]); found {
			var err error
			if row, err = causal.DecodeRow(contents); err != nil {
				return nil, false
			}
		}
		s.Give(key, row)
	}
	return s, true
}

// Left is what a command has left in a key of a Space of copies.
type Left struct {
	Key      []byte
	Contents []byte // for Place, empty: the key is to be removed
	Event    []byte // for Place
}

// Left lists the keys that were written.
func (s *Space) Left() (list []Left) {
	for i := range s.places {
		x := &s.places[i]
		if !x.written {
			continue
		}
		left := Left{Key: x.key}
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

// live is a row with its values alone, which are to be as new where they are placed.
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

// text is an event in short: the letter of its class and its name.
func (e Event) text() []byte { return append([]byte(e.Class.String()), e.Name...) }

func eventOf(text []byte) Event {
	if len(text) > 0 {
		if class, ok := ParseEvents(string(text[:1])); ok {
			return Event{class, string(text[1:])}
		}
	}
	return Event{}
}
