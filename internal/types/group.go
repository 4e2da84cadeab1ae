package types

import (
	"encoding/binary"

	"shoal/ring"
)

// groupCode is the operation of a Group.
const groupCode Code = 122

// Group combines commands on keys of one slot into one operation, as Chain does for one key. It runs on a Space. Its
// Args are, for each command, a header, a stored key and the arguments for Space.Do. The operation's own key is any one
// of those keys.
type Group struct{ Chain }

// Add appends a command, which must have no Dots flag. Nothing is copied.
func (g *Group) Add(code Code, key []byte, args [][]byte) {
	at := len(g.heads)
	g.heads = binary.AppendUvarint(binary.BigEndian.AppendUint16(g.heads, uint16(code)), uint64(len(args)+1))
	g.Args = append(append(g.Args, g.heads[at:len(g.heads):len(g.heads)], key), args...)
	g.Code |= groupCode | code&Writes
}

// Unless makes the whole group do nothing and reply null if the key has changed since Watch returned the mark. It must
// precede all commands.
func (g *Group) Unless(key, changed []byte) { g.Add(unless, key, [][]byte{changed}) }

// Spans reports whether the operation runs on a Space, because it may touch keys other than its own, or swap.
func (c Code) Spans() bool {
	if c&^Writes == groupCode {
		return true
	}
	cmd := c.Command()
	return cmd != nil && (cmd.Across != nil || cmd.Flags&MaySwap != 0)
}

// Run runs an operation whose code Spans and leaves the reply in s.Reply. For a Group, that is the concatenated replies
// of its commands; see DecodeReply.
func (s *Space) Run(code Code, key []byte, args [][]byte) {
	code, args = unwrap(code, args)
	switch {
	case code&^Writes == groupCode:
		s.runGroup(args)
	case code == Fetch || code == Place && len(args) > 0:
		s.Reply = s.carryHeavy(code, s.Enter(key), args)
	default:
		s.Reply = s.Do(code, s.Enter(key), args)
	}
	if s.renewsLock() {
		s.Conditional, s.Swaps = true, true
	}
}

// runGroup first requests all keys that the commands name, even if the first condition would end the group. Reading
// only some of the rows that were written together would deliver just those to owners that lack them.
func (s *Space) runGroup(args [][]byte) {
	for rest := args; len(rest) > 0; {
		_, n, ok := head(rest[0])
		if !ok || n < 1 || n >= len(rest) {
			s.Abandon("ERR the keys' coordinator cannot decode a group of commands")
			return
		}
		s.Has(s.Enter(rest[1]))
		rest = rest[1+n:]
	}
	if len(s.missing) > 0 {
		return
	}
	var replies []byte
	for len(args) > 0 {
		code, n, _ := head(args[0])
		key, own := s.Enter(args[1]), args[2:1+n]
		args = args[1+n:]
		if code == unless && len(own) == 0 { // earlier releases send this with the writes of a long-running script
			s.Conditional = true
			continue
		}
		if code == unless && len(own) == 1 {
			if !s.unchanged(key, own[0]) {
				return
			}
			continue
		}
		r := s.Do(code, key, own)
		if r.Err == ErrLongScript || r.Err == ErrScriptNotSent {
			s.Abandon(r.Err)
			return
		}
		if len(replies)+len(r.Value) > maxReplies {
			s.Abandon(
				"ERR the replies to commands on keys of one slot are larger than 256 MiB: send fewer of them at once")
			return
		}
		replies = r.Append(replies)
	}
	s.Reply = Reply{Form: Raw, Value: replies}
}

// Abandon ends the run with an error and discards its writes.
func (s *Space) Abandon(errText string) {
	for i := range s.places {
		s.places[i].written = false
	}
	s.Conditional, s.Compares, s.Swaps, s.Events = false, false, false, nil
	s.Reply = Reply{Form: Error, Err: errText}
}

// unchanged reports whether nothing has happened to a key since Watch returned the mark. The mark of a release before
// 0.4.0 cannot show that.
func (s *Space) unchanged(key, mark []byte) (is bool) {
	was, ok := DecodeMark(mark)
	checked := was.Flags == markChecked
	s.Compares = s.Compares || !checked
	s.on(key, true, func(c *Call) { is = checked || was.stillIs(markOf(c, ring.InDatabase(s.database, key))) })
	s.NoteHolderCheck(key, HolderRead)
	return is && ok
}
