package resp

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// blockedRetry runs a blocked command again when one of its keys may have data.
//
// Each existing stream gives a new reader a turn, so a turn that finds nothing must not cost a read of all streams.
// Streams in one slot are read together, and one run uses all turns. Otherwise a turn reads its own stream, and the
// others only if that has entries.
type blockedRetry struct {
	c    *Conn
	cmd  *types.Command
	name []byte
	what types.Wait
}

func newBlockedRetry(c *Conn, cmd *types.Command, name []byte, what types.Wait) *blockedRetry {
	x := &blockedRetry{c: c, cmd: cmd, name: name, what: what}
	x.what.Joint = what.AllStreams != nil && c.session().OneOperation(cmd, x.call(what.AllStreams))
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
		ops = []wire.Op{{Code: x.cmd.Code, Key: stored.Keys[0], Args: x.what.AllStreams}}
		x.c.noteWrites(ops)
		return stored, slices.Repeat(ops, len(stored.Keys))
	}
	ops = make([]wire.Op, len(stored.Keys))
	if x.what.AllStreams != nil {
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
	if x.what.AllStreams == nil || x.what.Joint || own.Status != wire.OK || own.Missed() {
		return own
	}
	all := x.call(x.what.AllStreams)
	if x.cmd.Code.Write() {
		return readGroupsBeside(x.c, x.cmd, all, key, own.Value)
	}
	if r := execMultiKey(x.c, x.cmd, all); r.Status == wire.OK && !r.Missed() {
		return r
	}
	return own
}
