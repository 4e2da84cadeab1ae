package types

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
)

// These operations move an element to a key in another slot, where no Space holds both keys. The caller reads the
// element, adds it to the destination, and then removes only the versions that it has read. Clients cannot call them.
const (
	// MoveRead finds the element. Its arguments are Move.Origin and, for a set, the member. It replies null if the key
	// does not exist, 0 if the set lacks the member, and otherwise with the input of ReadElement. It is routed as a
	// write, so that it runs on the node that will remove the element.
	MoveRead = 108 | Writes
	// MoveAdd adds its argument to a set. Unlike SADD it always writes a new version, which a concurrent move in the
	// opposite direction has not read and so cannot remove.
	MoveAdd = 109 | Writes
	// MoveRemove takes Move.Origin and the mark of ReadElement, and removes the element unless it has been written
	// since. It replies 1 if it did, and otherwise 0. Repeating it is harmless.
	MoveRemove = 110 | Writes
)

var moveCommands = []*Command{
	{Name: "move-read", Code: MoveRead, Class: PrefersHome, Arity: 4, Flags: Fast | Dots | LargeReply, Keys: oneKey,
		Run: moveRead},
	{Name: "move-add", Code: MoveAdd, Arity: 3, Flags: Fast | Dots, Keys: oneKey, Run: moveAdd},
	{Name: "move-remove", Code: MoveRemove, Class: PrefersHome, Arity: 4, Flags: Fast | Dots, Keys: oneKey,
		Run: moveRemove},
}

// Move is a call of LMOVE, SMOVE or one of their variants.
type Move struct {
	Source, Destination []byte
	Origin              []byte // where the element is in the source: "left", "right" or "set"
	Member              []byte // of SMOVE
	Add                 Code   // adds the element, which is its only argument, to the destination
}

var (
	originLeft, originRight, originSet = []byte("left"), []byte("right"), []byte("set")

	codePushLeft, codePushRight Code = 240 | Writes, 241 | Writes
)

const errMoveArgs = "ERR the key's coordinator cannot decode a step of a move between slots"

// ParseMove parses the arguments after the command's name. It returns nil and no error if the command is not a move.
func ParseMove(cmd *Command, args [][]byte) (m *Move, errText string) {
	from, to, okFrom, okTo := right, left, true, true
	switch cmd.Name {
	case "smove":
		return &Move{Source: args[0], Destination: args[1], Origin: originSet, Member: args[2], Add: MoveAdd}, ""
	case "lmove", "blmove":
		from, okFrom = sideOf(args[2])
		to, okTo = sideOf(args[3])
	case "rpoplpush", "brpoplpush":
	default:
		return nil, ""
	}
	if !okFrom || !okTo {
		return nil, errSyntax
	}
	if cmd.Wait != nil {
		if _, errText = parseTimeout(args[len(args)-1]); errText != "" {
			return nil, errText
		}
	}
	m = &Move{Source: args[0], Destination: args[1], Origin: originRight, Add: codePushLeft}
	if from == left {
		m.Origin = originLeft
	}
	if to == right {
		m.Add = codePushRight
	}
	return m, ""
}

// ReadElement decodes the reply of a MoveRead that found its element. The mark holds the element's name and dots.
func ReadElement(reply []byte) (value, mark []byte, ok bool) { return Fetched(reply) }

// openSource opens the collection that a Move.Origin names. end is 0 for a set.
func openSource(c *Call) (e *elements, end side, ok bool) {
	if len(c.Args) != 2 {
		c.fail(errMoveArgs)
		return nil, 0, false
	}
	if end, isList := sideOf(c.Args[0]); isList {
		e, ok = c.read(causal.KindList)
		return e, end, ok
	}
	e, ok = c.read(causal.KindSet)
	return e, 0, ok
}

func moveRead(c *Call) {
	e, end, ok := openSource(c)
	if !ok || e.len() == 0 {
		return
	}
	x := item{name: c.Args[1], value: c.Args[1]}
	if end != 0 {
		x = (&list{elements: e}).end(end)
	} else if !e.has(x.name) {
		c.int(0)
		return
	}
	mark := appendSized(nil, x.name)
	for _, d := range liveDots(c, e.kind, x.name) {
		mark = appendDot(mark, d)
	}
	c.bulk(append(appendSized(make([]byte, 0, len(mark)+len(x.value)+binary.MaxVarintLen64), mark), x.value...))
}

func moveAdd(c *Call) {
	if len(c.Args) != 1 {
		c.fail(errMoveArgs)
		return
	}
	e, ok := c.open(causal.KindSet)
	if !ok {
		return
	}
	added := e.put(c.Args[0], nil)
	e.close()
	if added {
		c.event(SetEvents, "sadd")
	}
	c.Reply = Reply{Form: OK}
}

func moveRemove(c *Call) {
	e, end, ok := openSource(c)
	if !ok {
		if WrongType(c.Reply.Err) { // the key has been replaced, and the element with it
			c.Reply = Reply{Form: Int}
		}
		return
	}
	dots, name, ok := Fetched(c.Args[1])
	if !ok {
		c.fail(errMoveArgs)
		return
	}
	c.int(0)
	unread := func(d causal.Dot) bool {
		encoded := appendDot(nil, d)
		for read := range slices.Chunk(dots, len(encoded)) {
			if string(read) == string(encoded) {
				return false
			}
		}
		return true
	}
	if !e.has(name) || slices.ContainsFunc(liveDots(c, e.kind, name), unread) {
		return
	}
	c.int(1)
	e.drop(name)
	if end == 0 {
		e.closeAfterRemoval(SetEvents, "srem")
	} else {
		e.closeAfterRemoval(ListEvents, popEvent(end))
	}
}

// liveDots returns the dots of an element's live versions.
func liveDots(c *Call, k causal.Kind, name []byte) []causal.Dot {
	return c.Row.LiveDots([]causal.Version{{Kind: k, Payload: causal.ElementPayload(name, nil)}}, c.Now)[0]
}

func appendSized(b, field []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

func appendDot(b []byte, d causal.Dot) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, uint64(d.Actor)), d.Seq)
}
