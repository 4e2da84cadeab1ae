package resp

import (
	"bytes"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/resp/proto"
)

func transactionCommands() []*Command {
	const flags = FlagNoscript | FlagLoading | FlagStale | FlagFast | FlagAllowBusy
	return []*Command{
		{Name: "multi", Arity: 1, Flags: flags, Run: runMulti, notQueued: true},
		{Name: "exec", Arity: 1, Flags: FlagNoscript | FlagLoading | FlagStale | FlagSkipSlowlog, Run: runExec,
			notQueued: true, leavesLoop: true},
		{Name: "discard", Arity: 1, Flags: flags, Run: runDiscard, notQueued: true},
		{Name: "watch", Arity: -2, Flags: flags, FirstKey: 1, LastKey: -1, KeyStep: 1, Run: runWatch, notQueued: true,
			leavesLoop: true},
		{Name: "unwatch", Arity: 1, Flags: flags, Run: runUnwatch},
	}
}

func runMulti(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	if c.tx.open() {
		w.Error("ERR MULTI calls can not be nested")
		return
	}
	c.tx.begin()
	w.OK()
}

func runDiscard(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	if !c.tx.open() {
		w.Error("ERR DISCARD without MULTI")
		return
	}
	c.tx.reset()
	w.OK()
}

func runExec(s *Server, c *Conn, _ [][]byte, w *Writer) {
	switch c.tx.state {
	case noTransaction:
		w.Error("ERR EXEC without MULTI")
		return
	case aborted:
		c.tx.reset()
		w.Error("EXECABORT Transaction discarded because of previous errors.")
		return
	}
	c.tx.state = executing
	if len(c.tx.args) < proto.PipelineArgs {
		runTransaction(s, c)
	} else {
		c.outsideLoop(func() { runTransaction(s, c) })
	}
	c.tx.reset()
}

// runWatch reads the current version of each key, for EXEC to compare.
func runWatch(_ *Server, c *Conn, args [][]byte, w *Writer) {
	if c.tx.open() {
		w.Error("ERR WATCH inside MULTI is not allowed")
		return
	}
	var ops []wire.Op
	for _, key := range args[1:] {
		key = c.storedKey(key)
		repeated := slices.ContainsFunc(ops, func(op wire.Op) bool { return bytes.Equal(op.Key, key) })
		if !repeated && !c.tx.isWatching(key) {
			ops = append(ops, wire.Op{Code: types.Watch, Key: key})
		}
		if len(c.tx.watched)+len(ops) > maxWatchedKeys {
			w.Error("ERR too many keys are watched")
			return
		}
	}
	res, keys := make([]wire.Result, len(ops)), make([]plan.WatchedKey, len(ops))
	if len(ops) > 0 {
		c.exec(ops, res)
	}
	for i := range res {
		if writeFailure(w, res[i]) {
			return
		}
		keys[i] = plan.WatchedKey{Key: ops[i].Key, Version: res[i].Value}
	}
	if !c.tx.watch(keys, c) {
		w.Error(errClientMemory)
		return
	}
	w.OK()
}

func runUnwatch(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	c.tx.unwatch()
	w.OK()
}
