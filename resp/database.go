package resp

import (
	"strings"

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

// flushOutcome sums up the parts of a flush.
type flushOutcome struct {
	applied bool        // a part has succeeded
	failed  wire.Result // of a part; an uncertain one takes precedence
}

func (o *flushOutcome) add(results ...wire.Result) {
	for _, r := range results {
		switch {
		case r.Status == wire.OK:
			o.applied = true
		case o.failed.Status == wire.OK || isUncertain(&r):
			o.failed = r
		}
	}
}

// result is a refusal only if no part can have taken effect.
func (o *flushOutcome) result() wire.Result {
	if o.failed.Status == wire.OK || !o.applied || isUncertain(&o.failed) {
		return o.failed
	}
	_, cause, _ := strings.Cut(errOfResult(&o.failed), " ")
	return wire.Result{
		Status: wire.Uncertain, Err: "UNCERTAIN the flush may have removed only some keys, so repeat it: " + cause,
	}
}

func isUncertain(r *wire.Result) bool { return strings.HasPrefix(errOfResult(r), "UNCERTAIN") }

// joinFlushes returns the result of several flushes.
func joinFlushes(results ...wire.Result) wire.Result {
	var o flushOutcome
	o.add(results...)
	return o.result()
}
