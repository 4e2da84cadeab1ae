package resp

import (
	"math/rand/v2"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The commands on a whole strong database. Its leader answers them, so no partition is asked.

const errPartlyFlushed = "UNCERTAIN the flush may have reached only some of the databases: repeat it"

// execOnDatabase executes an operation on the whole selected database.
func execOnDatabase(c *Conn, code types.Code) wire.Result {
	return c.execOne(wire.Op{Code: code, Slot: ring.SlotOfDatabase(c.DB())})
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

// joinFlushes returns the result of several flushes. It is a refusal only if none of them can have taken effect.
func joinFlushes(results ...wire.Result) wire.Result {
	failed := slices.IndexFunc(results, func(r wire.Result) bool { return r.Status != wire.OK })
	switch {
	case failed < 0:
		return wire.Result{}
	case len(results) == 1 || !slices.ContainsFunc(results, func(r wire.Result) bool { return !r.Refused() }):
		return results[failed]
	}
	return wire.Result{Status: wire.Uncertain, Err: errPartlyFlushed}
}

// flushAll removes all keys of all databases. It begins with a switching one, which refuses, because the partitions of
// the merging databases hold its keys too.
func flushAll(backend Keyspace) wire.Result {
	m := backend.Ring()
	strong := m.RaftDatabases()
	if strong == 0 {
		return backend.Flush(nil)
	}
	for db, x := range m.Modes() {
		if x.Mode.Switching() {
			if r := flushStrong(backend, ring.OneDatabase(db)); r.Status != wire.OK {
				return r
			}
		}
	}
	r := flushStrong(backend, strong)
	if r.Status != wire.OK || strong == ring.AllDatabases {
		return r
	}
	return joinFlushes(r, backend.Flush(nil))
}

// maxStrongPages bounds the requests of one SCAN, while they find only the rows of deleted keys.
const maxStrongPages = 8

// listStrongKeys is listKeys for a strong database.
func listStrongKeys(c *Conn, from, to ring.Cursor, count int) (out Page, failed wire.Result) {
	out.Next = from
	for pages, rows := 0, count; pages < maxStrongPages && len(out.Keys) < count && out.Next < to; pages++ {
		r := c.execOne(wire.ListDatabase(c.DB(), out.Next, rows))
		page, ok := r.Page()
		switch {
		case r.Status != wire.OK && out.Next > from: // return the keys so far; the next call reports the error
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

// listingOp returns the operation that runs such a command atomically on a strong database.
func listingOp(c *Conn, name string, args [][]byte) wire.Op {
	code, args := types.KeyListerOp(name, args[1:], rand.Uint64())
	return wire.Op{Code: code, Key: c.storedKey([]byte(name)), Args: args}
}
