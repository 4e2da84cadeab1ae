package types

import (
	"encoding/binary"

	"shoal/internal/causal"
)

// A command with the Narrows flag needs only a small part of its largest key. If its keys are in several slots, that
// key is not copied to the node that gathers them. Instead, copies of the other keys are sent to it, and the command
// runs there.
const (
	Peek  = 124 // like Fetch, but returns only the number of elements of a big collection
	Visit = 125 // see VisitArgs and Visited. It writes nothing
)

// maxPeekElements is the number of elements up to which copying is cheaper than another round trip.
const maxPeekElements = 256

func (c *Call) peek() {
	if e := c.Row.Elements; e != nil && e.Versions() > maxPeekElements && c.shown() != nil {
		c.int(int64(e.Versions()))
		return
	}
	c.fetch()
}

// Overwritten replaces the reply of a Fetch for a key that a command only overwrites or deletes.
var Overwritten = func() []byte {
	var c Call
	c.Row = c.Row.Add(causal.Version{Dot: causal.Dot{Actor: 1, Seq: 1}, Kind: causal.KindString})
	c.fetch()
	return c.Reply.Value
}()

// VisitArgs returns the arguments of a Visit that runs a command with args, the arguments after its name. keys lists
// the command's other keys, and answers holds the Fetch reply for each.
func VisitArgs(code Code, args, keys, answers [][]byte) [][]byte {
	var copies []byte
	for i := range keys {
		copies = appendFields(copies, keys[i], answers[i])
	}
	return append([][]byte{binary.BigEndian.AppendUint16(nil, uint16(code)), copies}, args...)
}

func (c *Call) visit() {
	var cmd *Command
	if len(c.Args) >= 2 && len(c.Args[0]) == 2 {
		cmd = c.Rules.command(Code(binary.BigEndian.Uint16(c.Args[0])))
	}
	if cmd == nil || cmd.Flags&Narrows == 0 || len(c.Args)-1 < -cmd.Arity {
		c.fail(errNotHere)
		return
	}
	var keys, answers [][]byte
	copies, ok := fieldsOf(c.Args[1], 2)
	for i := 0; i < len(copies); i += 2 {
		keys, answers = append(keys, copies[i]), append(answers, copies[i+1])
	}
	s, readable := gatherAt(c.Now, keys, answers)
	if !ok || !readable {
		c.fail(ErrContents)
		return
	}
	c.ReadsState = true
	s.AddRow(c.Key, c.Row)
	s.Run(cmd.Code, nil, c.Args[2:])
	b := s.Reply.Append(nil)
	for _, left := range s.Outputs() {
		b = appendFields(b, left.Key, left.Contents, left.Event)
	}
	c.bulk(b)
}

// Visited decodes the reply of a Visit: the command's reply, and the writes to apply before returning it.
func Visited(b []byte) (r Reply, list []Output, ok bool) {
	if r, b, ok = DecodeReply(b); !ok {
		return r, nil, false
	}
	fields, ok := fieldsOf(b, 3)
	for i := 0; i < len(fields); i += 3 {
		list = append(list, Output{Key: fields[i], Contents: fields[i+1], Event: fields[i+2]})
	}
	return r, list, ok
}

func appendFields(b []byte, fields ...[]byte) []byte {
	for _, f := range fields {
		b = append(binary.AppendUvarint(b, uint64(len(f))), f...)
	}
	return b
}

// fieldsOf decodes what appendFields wrote. The number of fields must be a multiple of each.
func fieldsOf(b []byte, each int) (fields [][]byte, ok bool) {
	for len(b) > 0 {
		var f []byte
		if b, f, ok = Fetched(b); !ok {
			return nil, false
		}
		fields = append(fields, f)
	}
	if len(fields)%each != 0 {
		return nil, false
	}
	return fields, true
}
