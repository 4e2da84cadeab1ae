package resp

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// database runs the commands on all keys of a client's selected database, which differ between the two modes. Counting
// is not among them, because Backend.DBSize and Backend.CountSlot serve both modes.
type database interface {
	// list returns about count keys in cursor order, from from up to to. If a request fails after the cursor has
	// advanced, list returns the keys so far, and the next call reports the error.
	list(from, to ring.Cursor, count int) (Page, wire.Result)
	// writeKeys writes the reply of KEYS.
	writeKeys(w *Writer, pattern []byte)
	// randomKey returns the reply of RANDOMKEY: a key without its database prefix, or null if there is none.
	randomKey() wire.Result
	// conflictRange returns the range of cursors in which matching keys can be in conflict.
	conflictRange(s *types.KeyScan) (from, to ring.Cursor)
	// flush removes all keys. The node must have a ring map.
	flush() wire.Result
}

// databaseOf returns the selected database of a client, given the set of strong databases.
func databaseOf(c *Conn, strong ring.DatabaseSet) database {
	if strong.Has(c.DB()) {
		return strongDatabase{c}
	}
	return mergingDatabase{c}
}

// flushDatabase removes all keys of the selected database. It takes the mode from the current ring map, because the
// connection's copy is only as recent as the start of the pipeline.
func flushDatabase(c *Conn) wire.Result {
	m := c.backend.Ring()
	if m == nil {
		return wire.Result{Status: wire.Loading}
	}
	return databaseOf(c, m.RaftDatabases()).flush()
}

// flushAll removes all keys of all databases. It begins with a database that is switching modes, which refuses, because
// the partitions of the merging databases hold its keys too.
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

const errPartlyFlushed = "UNCERTAIN the flush may have reached only some of the databases: repeat it"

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
