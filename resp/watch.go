package resp

import (
	"bytes"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// watched is a key that a client watches, and a mark of what it was.
//
// EXEC compares keys where it writes, in the same operation, if they are all of one slot and it writes to no other (see
// types.Group). Else it compares all before it writes anything, and somebody may come in between.
type watched struct{ key, mark []byte }

// maxWatched bounds the keys that a connection watches.
const maxWatched = batchOps

func runWatch(c *Conn, args [][]byte, w *Writer) {
	if c.multi != nil {
		w.Error("ERR WATCH inside MULTI is not allowed")
		return
	}
	var ops []wire.Op
	for _, key := range args[1:] {
		key = c.stored(key)
		known := slices.ContainsFunc(c.watched, func(x watched) bool { return bytes.Equal(x.key, key) }) ||
			slices.ContainsFunc(ops, func(op wire.Op) bool { return bytes.Equal(op.Key, key) })
		if !known {
			ops = append(ops, wire.Op{Code: types.Watch, Key: key})
		}
		if len(c.watched)+len(ops) > maxWatched {
			w.Error("ERR too many keys are watched")
			return
		}
	}
	res := make([]wire.Result, len(ops))
	if len(ops) > 0 {
		c.exec(ops, res)
	}
	more := 0
	for i := range res {
		if writeFailure(w, res[i]) {
			return
		}
		more += len(ops[i].Key) + len(res[i].Value)
	}
	if c.held.watched += more; !c.mayHold(budgetWait) {
		c.held.watched -= more
		w.Error(errClientMemory)
		return
	}
	for i := range res {
		c.watched = append(c.watched, watched{bytes.Clone(ops[i].Key), bytes.Clone(res[i].Value)})
	}
	w.OK()
}

func runUnwatch(c *Conn, _ [][]byte, w *Writer) {
	c.watched, c.held.watched = nil, 0
	w.OK()
}
