package resp

import (
	"slices"
	"sync"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Databases 1 to 15 are one slot each, so that whatever is done to several of their keys is one operation (see
// ring.InDatabase). Commands are planned as if there was one database. Operations name the stored key, and the keys
// among their arguments as the client does (see types.Space), so that no reply has to be translated but those that list
// keys of the cluster.

// strays reports whether a command of database 0 names a key that is stored as one of another database would be.
func usesReservedKey(db int, cmd *Command, args [][]byte) bool {
	switch {
	case db != 0 || cmd.FirstKey == 0 && cmd.Data == nil:
		return false
	case cmd.Run == nil && cmd.Data.Join == types.Single:
		return foreign(args[cmd.FirstKey])
	}
	return slices.ContainsFunc(args, foreign) && slices.ContainsFunc(cmd.keysOf(args), foreign)
}

func foreign(key []byte) bool {
	if len(key) < 2 || key[0] != '{' || key[1] != 0xff {
		return false
	}
	db, _ := ring.DatabaseOf(key)
	return db != 0
}

// parseDB reads the number of a database.
func parseDB(arg []byte) (db int, errText string) {
	n, ok := types.ParseInt(arg)
	switch {
	case !ok:
		return 0, errNotInteger
	case n < 0 || n >= ring.Databases:
		return 0, errDBIndex
	}
	return int(n), ""
}

func runSelect(_ *Server, c *Conn, args [][]byte, w *Writer) {
	db, errText := parseDB(args[1])
	if errText != "" {
		w.Error(errText)
		return
	}
	c.db.Store(int32(db))
	w.OK()
}

// runMove is MOVE key db.
func runMove(_ *Server, c *Conn, args [][]byte, w *Writer) {
	db, errText := parseDB(args[2])
	if errText == "" && db == c.DB() {
		errText = errSameObject
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	r := transferValue(c, transfer{
		from: c.storedKey(args[1]), to: ring.InDatabase(db, args[1]), leaves: "gmove_from", comes: "gmove_to", isNew: true,
	})
	if r.Err == errNoSuchKey {
		r = wire.Result{Form: types.Int}
	}
	writeResult(w, &r)
}

// together runs and answers a command that there is for each of its keys, such as MSET, where all keys are of one slot:
// as one operation.
func runAtomically(c *Conn, cmd *Command, args [][]byte, w *Writer) {
	session := c.session()
	p, errText := session.Plan(cmd.Data, args)
	if errText != "" {
		w.Error(errText)
		return
	}
	all, t := c.execOne(session.Atomic(&p)), joinedReply{join: cmd.Data.Join}
	for range p.Len() {
		one := all.CutReply()
		t.add(&one)
	}
	t.write(w)
}

// flushDatabase drops all keys of the connection's database, and no others. Partitions that have no other database are
// flushed. Where there are two, keys are removed one by one.
func flushDatabase(backend Backend, db int) wire.Result {
	m := backend.Ring()
	if m == nil {
		return wire.Result{Status: wire.Loading}
	}
	if db > 0 {
		slot := ring.SlotOfDatabase(db)
		return dropKeys(backend, db, ring.CursorAt(slot), ring.CursorAt(slot+1))
	}
	var shared []ring.Partition
	for db := 1; db < ring.Databases; db++ {
		if p := m.PartitionOfSlot(ring.SlotOfDatabase(db)); !slices.Contains(shared, p) {
			shared = append(shared, p)
		}
	}
	results := make([]wire.Result, 1+len(shared))
	var all sync.WaitGroup
	all.Go(func() { results[0] = backend.Flush(shared) })
	for i, p := range shared {
		first, last := m.SlotRange(p)
		all.Go(func() { results[1+i] = dropKeys(backend, 0, ring.CursorAt(first), ring.CursorAt(last+1)) })
	}
	all.Wait()
	for _, r := range results {
		if r.Status != wire.OK {
			return r
		}
	}
	return wire.Result{}
}

// empty removes the keys of a database that are in a part of all keys' order.
func dropKeys(backend Backend, db int, from, to ring.Cursor) wire.Result {
	for from < to {
		page, r := backend.List(from, to, scanMost)
		if r.Status != wire.OK {
			return r
		}
		from = page.Next
		ops := make([]wire.Op, 0, len(page.Keys))
		for _, k := range page.Keys {
			if is, _ := ring.DatabaseOf(k.Name); is == db {
				ops = append(ops, wire.Op{Code: types.Drop, Key: k.Name})
			}
		}
		for some := range slices.Chunk(ops, batchOps) {
			res := make([]wire.Result, len(some))
			backend.Exec(some, res)
			for _, r := range res {
				if r.Status != wire.OK {
					return r
				}
			}
		}
	}
	return wire.Result{}
}

// isAtomicInDatabase reports whether a command such as MSET names several keys in a database other than 0, and is small
// enough for runAtomically.
func isAtomicInDatabase(db int, cmd *Command, args [][]byte) bool {
	return db != 0 && cmd.Data.Join != types.Single && len(args) > cmd.FirstKey+cmd.KeyStep &&
		len(args) < maxTransactionArgs
}
