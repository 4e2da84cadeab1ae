package resp

import (
	"math/rand/v2"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// strongDatabase is a database whose Raft leader answers for all of its keys, so no partition is asked.
type strongDatabase struct{ c *Conn }

func (d strongDatabase) writeKeys(w *Writer, pattern []byte) {
	writeResult(w, new(d.c.execOne(listingOp(d.c, "keys", [][]byte{pattern}))))
}

func (d strongDatabase) randomKey() wire.Result {
	r := d.c.execOne(wire.Op{Code: wire.OpRandomKey, Slot: ring.SlotOfDatabase(d.c.DB())})
	_, r.Value = ring.DatabaseOf(r.Value)
	return r
}

// conflictRange is empty, because a strong database has no conflicts.
func (d strongDatabase) conflictRange(*types.KeyScan) (from, to ring.Cursor) { return 0, 0 }

func (d strongDatabase) flush() wire.Result {
	dbs := ring.OneDatabase(d.c.DB())
	return flushStrong(keyspaceOf(d.c, dbs), dbs)
}

// flushStrong removes all keys of some strong databases.
func flushStrong(backend Keyspace, dbs ring.DatabaseSet) wire.Result {
	var ops []wire.Op
	for _, db := range dbs.List() {
		ops = append(ops, wire.Op{Code: wire.OpFlushDatabase, Slot: ring.SlotOfDatabase(db)})
	}
	results := make([]wire.Result, len(ops))
	backend.Exec(ops, results)
	return joinFlushes(results...)
}

// maxStrongPages bounds the requests of one SCAN, while they find only the rows of deleted keys.
const maxStrongPages = 8

func (d strongDatabase) list(from, to ring.Cursor, count int) (out Page, failed wire.Result) {
	out.Next = from
	for pages, rows := 0, count; pages < maxStrongPages && len(out.Keys) < count && out.Next < to; pages++ {
		r := d.c.execOne(wire.ListDatabase(d.c.DB(), out.Next, rows))
		page, ok := r.Page()
		switch {
		case r.Status != wire.OK && out.Next > from:
			return out, wire.Result{}
		case r.Status != wire.OK:
			return out, r
		case !ok:
			return out, wire.Result{Status: wire.Failed, Err: "ERR the leader's list of keys cannot be decoded"}
		}
		out.Next = min(page.Next, to)
		for i, k := range page.Keys {
			if len(out.Keys) >= count && k.At > page.Keys[i-1].At {
				out.Next = min(out.Next, k.At)
			}
			if k.At >= out.Next {
				break
			}
			out.Keys = append(out.Keys, Key{Name: k.Name, Type: types.NameOf(k.Kind), Sure: true})
		}
		rows = min(4*rows, maxScanCount)
	}
	return out, wire.Result{}
}

// listsKeys reports whether a command is one of those that a types.KeyLister runs.
func listsKeys(cmd *Command) bool {
	switch cmd.FullName() {
	case "scan", "keys", "dbsize", "randomkey", "flushdb":
		return true
	}
	return false
}

// listingOp returns the operation that runs such a command atomically on a strong database. args are those after
// the name.
func listingOp(c *Conn, name string, args [][]byte) wire.Op {
	code, args := types.KeyListerOp(name, args, rand.Uint64())
	return wire.Op{Code: code, Key: c.storedKey([]byte(name)), Args: args}
}
