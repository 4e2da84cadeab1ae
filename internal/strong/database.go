package strong

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// keyspace is the types.Keyspace of a replica's applied rows, for one operation.
type keyspace struct {
	store     Store
	partition ring.Partition
	reads     *rowReads
	cfg       *Config
}

func (e *evaluator) keyspace(reads *rowReads) keyspace {
	return keyspace{e.store, e.disk.rows(), reads, &e.cfg}
}

func (k keyspace) List(from ring.Cursor, limit int) (types.KeyPage, error) {
	page, err := types.ListPartition(k.store, k.partition, from, limit, k.reads.now)
	if slices.ContainsFunc(page.Keys, func(k types.ListedKey) bool { return k.Kind == causal.KindTombstone }) {
		err = types.ErrCorruptKeys
	}
	k.reads.listed, k.reads.err = true, cmp.Or(k.reads.err, err)
	return page, err
}

func (k keyspace) Count(db int) (int64, error) {
	keys, _, _ := k.size(db)
	return keys, k.reads.err
}

func (k keyspace) size(db int) (keys, expires, left int64) {
	k.reads.listed = true
	if k.cfg.Miscounted(k.partition) {
		k.reads.err = cmp.Or(k.reads.err, types.ErrCorruptKeys)
	}
	return k.store.CountDatabase(k.partition, db, k.reads.now)
}

// runOnDatabase runs an operation on the whole database. One that reads sees only the applied rows, so all earlier
// writes must be applied.
func (e *evaluator) runOnDatabase(op *wire.Op) wire.Result {
	switch keys := e.keyspace(&e.reads); op.Code {
	case wire.OpFlushDatabase:
		return e.clear(op)
	case wire.OpReadIndex:
		return wire.Result{Form: types.Int, Int: int64(e.disk.state.index)}
	case wire.OpCountDatabase:
		return wire.DatabaseSize(keys.size(e.disk.db))
	case wire.OpRandomKey:
		return e.randomKey(keys)
	case wire.OpListDatabase:
		if from, limit, ok := op.ListRange(); ok {
			page, _ := keys.List(from, limit) // e.reads has the error
			return wire.PageResult(page)
		}
	}
	return failure("ERR the leader runs a version of shoal that does not support this operation")
}

func (e *evaluator) clear(op *wire.Op) wire.Result {
	if e.importing() && !op.Importer {
		return failure(types.ErrImporting)
	}
	e.last.Seq++
	e.open.data, e.open.clears = appendNumbers(e.record(recordClear), e.last.Seq), true
	return wire.Result{}
}

// randomKey lists keys if sampling finds none, as in a database that has few among many deleted ones.
func (e *evaluator) randomKey(keys keyspace) wire.Result {
	db := e.disk.db
	if n, _ := keys.Count(db); n == 0 { // e.reads has the error
		return wire.Result{Form: types.Null}
	}
	from := ring.Cursor(e.cfg.Random() % uint64(ring.CursorEnd))
	if db > 0 {
		from = ring.CursorAt(ring.SlotOfDatabase(db)) | ring.Cursor(from.Hash())
	}
	if key := e.store.RandomKey(keys.partition, from, db, keys.reads.now); key != nil {
		return wire.Result{Form: types.Bulk, Value: bytes.Clone(key)}
	}
	for _, start := range []ring.Cursor{from, 0} {
		if page, _ := keys.List(start, types.MaxPageRows); len(page.Keys) > 0 {
			return wire.Result{Form: types.Bulk, Value: page.Keys[e.jitter(int64(len(page.Keys)))].Name}
		}
	}
	return wire.Result{Status: wire.TryAgain, Err: "no key was found among the deleted ones"}
}
