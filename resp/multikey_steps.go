package resp

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
)

// execSteps executes the steps of a write across slots while it holds the locks of the command's keys.
func execSteps(c *Conn, steps plan.CrossSlot, class types.Class, keys [][]byte) wire.Result {
	var locks wire.LockSet
	for _, key := range keys {
		locks.Key(key, wire.LockExclusive)
	}
	return c.withLocks(&locks, c.sites.ClassOn(class, keys...), func() wire.Result {
		ops, reply := steps.Next(nil)
		for len(ops) > 0 {
			last := ops[0].Key
			ops, reply = steps.Next(execInBatches(c, ops))
			if len(ops) > 0 && ops[0].Code == types.MoveRemove {
				c.beforeRemoval(last, ops[0].Key)
			}
		}
		return reply
	})
}

// beforeRemoval comes between a move's write to its destination and the removal from its source. With threads the two
// can be in different logs, and a power failure must not keep only the removal.
func (c *Conn) beforeRemoval(destination, source []byte) {
	if c.backend.LockSpans() > 1 {
		c.outsideLoop(func() { c.backend.OrderOnDisk(destination, source) })
	}
}

// execInBatches executes any number of operations on distinct keys.
func execInBatches(c *Conn, ops []wire.Op) []wire.Result {
	res := make([]wire.Result, len(ops))
	for from, to := 0, 0; from < len(ops); from = to {
		for size := 0; to < len(ops) && to-from < batchOps; to++ {
			size += ops[to].Size()
			if size > batchArgBytes && to > from {
				break
			}
		}
		c.exec(ops[from:to:to], res[from:to:to])
	}
	return res
}

// execStoring is execOnCopies for a command with the flag types.Stores. It locks the keys that the command names, so
// that the result is that of one moment.
func execStoring(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	// SORT also reads keys whose names it computes. Waiting for those while it holds locks could deadlock.
	if cmd.Name == "sort" {
		return execOnCopies(c, cmd, args)
	}
	keys, destination := cmd.Keys.Of(args), 0
	if cmd.Keys.AfterOptions != "" {
		destination = len(keys) - 1
	}
	var locks wire.LockSet
	for i, key := range keys {
		if i == destination {
			locks.Key(key, wire.LockExclusive)
		} else {
			locks.Key(key, wire.LockShared)
		}
	}
	class := c.sites.ClassOn(cmd.Class, keys...)
	return c.withLocks(&locks, class, func() wire.Result { return execOnCopies(c, cmd, args) })
}
