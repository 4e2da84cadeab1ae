package resp

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// blockedRetry runs a blocked command again when one of its keys may have data.
//
// If the command is one operation, it runs whole and uses all turns. A turn says only that a key may have data, so a
// pop on that key alone could skip an earlier one.
//
// Otherwise a turn runs the command on its own key. A read of streams then reads the others if that has entries. Each
// existing stream gives a new reader a turn, so a turn that finds nothing must not cost a read of all streams.
type blockedRetry struct {
	c    *Conn
	cmd  *types.Command
	name []byte
	what types.Wait
}

func newBlockedRetry(c *Conn, cmd *types.Command, name []byte, what types.Wait) *blockedRetry {
	x := &blockedRetry{c: c, cmd: cmd, name: name, what: what}
	x.what.Joint = c.session().OneOperation(cmd, x.call(what.AllKeys))
	return x
}

func (x *blockedRetry) call(args [][]byte) [][]byte { return append([][]byte{x.name}, args...) }

// registration returns the arguments of Waiter.Wait, and notes the writes among the operations.
func (x *blockedRetry) registration() (stored types.Wait, ops []wire.Op) {
	stored = x.what
	stored.Keys = make([][]byte, len(x.what.Keys))
	for i, key := range x.what.Keys {
		stored.Keys[i] = x.c.storedKey(key)
	}
	if x.what.Joint {
		ops = []wire.Op{{Code: x.cmd.Code, Key: stored.Keys[0], Args: x.what.AllKeys}}
		x.c.noteWrites(ops)
		return stored, slices.Repeat(ops, len(stored.Keys))
	}
	ops = make([]wire.Op, len(stored.Keys))
	if x.what.Kind == causal.KindStream {
		return stored, ops // the client runs them
	}
	for i, key := range x.what.Keys {
		if args := x.what.RetryArgs(key); x.c.session().OneOperation(x.cmd, x.call(args)) {
			ops[i] = wire.Op{Code: x.cmd.Code, Key: stored.Keys[i], Args: args}
		}
	}
	x.c.noteWrites(ops)
	return stored, ops
}

// run executes the command for a turn on the key with that index.
func (x *blockedRetry) run(index int) wire.Result {
	key := x.what.Keys[index]
	own := execMultiKey(x.c, x.cmd, x.call(x.what.RetryArgs(key)))
	if x.what.PassesOver && types.WrongType(own.Err) {
		return x.popPastOtherTypes()
	}
	if x.what.Kind != causal.KindStream || x.what.Joint || own.Status != wire.OK || own.Missed() {
		return own
	}
	all := x.call(x.what.AllKeys)
	if x.cmd.Code.Write() {
		return readGroupsBeside(x.c, x.cmd, all, key, own.Value)
	}
	if r := execMultiKey(x.c, x.cmd, all); r.Status == wire.OK && !r.Missed() {
		return r
	}
	return own
}

// popPastOtherTypes pops from the first key that has elements of the right type. A turn runs some time after the write
// that caused it, so it can meet a value that it would not have met in Redis: one that was written later, or that
// another blocked client is about to take.
func (x *blockedRetry) popPastOtherTypes() wire.Result {
	for _, key := range x.what.Keys {
		r := execMultiKey(x.c, x.cmd, x.call(x.what.OneKey(key)))
		if !r.Missed() && !types.WrongType(r.Err) {
			return r
		}
	}
	return wire.Reply(types.TimedOut)
}
