package types

import (
	"encoding/binary"

	"shoal/internal/causal"
)

// chainCode is the operation of a Chain: commands on one key that run in sequence, each on the result of the previous
// ones, and are stored as one write. Routing, coordination and storage treat it like any other command.
const chainCode Code = 16

// maxReplies bounds the total size of a chain's replies in bytes, because a short request can read a large value many
// times.
var maxReplies = MaxReply

// Chain combines several commands on a key into one operation. Its arguments are, for each command, a header (the code
// and the number of arguments) followed by those arguments.
type Chain struct {
	Args  [][]byte
	Code  Code
	heads []byte
}

// Add appends a command, which must have no Dots flag, or all of another chain. The arguments are not copied.
func (b *Chain) Add(code Code, args [][]byte) {
	if code&^Writes == chainCode {
		b.Args, b.Code = append(b.Args, args...), b.Code|code
		return
	}
	at := len(b.heads)
	b.heads = binary.AppendUvarint(binary.BigEndian.AppendUint16(b.heads, uint16(code)), uint64(len(args)))
	b.Args = append(append(b.Args, b.heads[at:len(b.heads):len(b.heads)]), args...)
	b.Code |= chainCode | code&Writes
}

// Repeated returns the command and the count of a chain that repeats a single command. For any other operation it
// returns that operation's code and 0.
func Repeated(code Code, args [][]byte) (_ Code, n int) {
	if code&^Writes != chainCode {
		return code, 0
	}
	first := code
	for ; len(args) > 0; n++ {
		next, count, ok := head(args[0])
		if !ok || count >= len(args) || n > 0 && next != first {
			return code, 0
		}
		first, args = next, args[1+count:]
	}
	return first, n
}

// Reset empties the chain. Its previous contents must no longer be in use.
func (b *Chain) Reset() {
	clear(b.Args)
	b.Args, b.Code, b.heads = b.Args[:0], 0, b.heads[:0]
}

// chainState is the progress of a running chain.
type chainState struct {
	rest    [][]byte // the commands that have not begun
	replies []byte   // of those that have ended
}

// calls returns how many calls of a command come next.
func (s *chainState) calls(code Code) (count int) {
	for rest := s.rest; len(rest) > 0; count++ {
		next, n, ok := head(rest[0])
		if !ok || next != code || n >= len(rest) {
			break
		}
		rest = rest[1+n:]
	}
	return count
}

// nextInChain reports whether a command is followed in its chain by another call of itself. If so, it ends the reply of
// this call and loads the arguments of that one. A command can thus open and close its key once for many calls, which
// count as one write.
func nextInChain(c *Call) bool {
	rest := c.chain.rest
	if len(rest) == 0 {
		return false
	}
	code, n, ok := head(rest[0])
	if !ok || code != c.Code || n >= len(rest) {
		return false
	}
	c.chain = chainState{rest: rest[1+n:], replies: c.Reply.Append(c.chain.replies)}
	c.Args, c.Reply = rest[1:1+n], Reply{}
	return true
}

// runChain runs a chain and replies with the concatenated replies of its commands; see DecodeReply.
//
// A version that is written and replaced within a chain is never visible and needs no dot, so the remaining versions
// are renumbered with the next dots.
func (c *Call) runChain() {
	one := *c
	one.chain = chainState{rest: c.Args, replies: make([]byte, 0, min(4*len(c.Args), 256))}
	chain := &one.chain
	refuse := func(errText string) {
		c.After, c.Dots, c.Events = causal.Row{}, c.Dots[:0], c.Events[:0]
		c.fail(errText)
	}
	one.Dots, one.Events, one.Streams = nil, nil, false
	writes, overwrites := 0, false
	for i := 0; len(chain.rest) > 0; i++ {
		args := chain.rest
		if e := one.Row.Elements; e != nil && i%causal.MaxPrefetch == 0 {
			prefetchChain(e, args, c.Code.Write())
		}
		code, n, ok := head(args[0])
		cmd := c.Rules.command(code)
		if !ok || n >= len(args) || cmd != nil && (cmd.Run == nil || cmd.Flags&(Dots|MaySwap) != 0) {
			refuse("ERR the key's coordinator cannot decode a batch of commands")
			return
		}
		if cmd == nil { // a command of a later version; the others still run
			unknown := Reply{Form: Error, Err: errNotHere}
			chain.replies, chain.rest = unknown.Append(chain.replies), args[1+n:]
			continue
		}
		one.Code, one.Args, chain.rest = code, args[1:1+n], args[1+n:]
		if writes > 0 {
			one.Row = one.Row.ToEditable()
		}
		before := one.Row
		one.run()
		if len(chain.replies)+len(one.Reply.Value) > maxReplies {
			refuse("ERR the replies to commands on one key are larger than 256 MiB: send fewer of them at once")
			return
		}
		chain.replies = one.Reply.Append(chain.replies)
		c.Events = append(c.Events, one.Events...)
		c.ReadsState = c.ReadsState || one.ReadsState && !c.Replaces
		c.Conditional = c.Conditional || one.Conditional && !c.Replaces
		if len(one.Dots) == 0 {
			if before.Text != nil { // the command may have flattened it
				one.Row = before
			}
			continue
		}
		writes, overwrites = writes+1, overwrites || one.Replaces || !one.Conditional
		c.Replaces = c.Replaces || one.Replaces
		c.Renews = one.Renews && (c.Renews || len(c.Dots) == 0)
		c.After, c.Dots, c.Stamp = one.After, append(c.Dots, one.Dots...), one.Stamp
		one.Row, one.HLC = one.After, one.Stamp
		one.Last.Seq += uint64(len(one.Dots))
	}
	c.Mixed = c.Conditional && writes > 1 && overwrites && c.Row.Visible(c.Now) != nil
	c.Reply = Reply{Form: Raw, Value: chain.replies}
	if len(c.Dots) > 0 {
		next := c.Last
		c.Dots = c.After.Renumber(c.Last, &next, c.Dots[:0])
		c.After.MarkMortal(c.Row.MortalFrom())
	}
}

// prefetchChain prefetches the elements of the next commands of a chain.
func prefetchChain(e *causal.Elements, args [][]byte, writes bool) {
	var names [causal.MaxPrefetch][]byte
	e.Prefetch(appendLikelyNames(names[:0], e.Kind(), args), writes)
}

// appendLikelyNames appends the elements that the next MaxPrefetch commands of a chain probably name: the last argument
// for a sorted set, otherwise the first. A wrong guess only costs a little time.
func appendLikelyNames(names [][]byte, kind causal.Kind, args [][]byte) [][]byte {
	for i := 0; i < causal.MaxPrefetch && len(args) > 0; i++ {
		_, n, ok := head(args[0])
		if !ok || n >= len(args) {
			break
		}
		if n > 0 && kind == causal.KindSortedSet {
			names = append(names, args[n])
		} else if n > 0 {
			names = append(names, args[1])
		}
		args = args[1+n:]
	}
	return names
}

func head(b []byte) (code Code, args int, ok bool) {
	if len(b) < 3 {
		return 0, 0, false
	}
	n, size := binary.Uvarint(b[2:])
	return Code(binary.BigEndian.Uint16(b)), int(min(n, 1<<31)), size > 0
}
