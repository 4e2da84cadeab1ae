package strong

import (
	"bytes"
	"errors"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Limits of one page of keys. Reading it blocks the node.
const (
	pageRows  = 1024
	pageBytes = 256 << 10
)

// keyspace is the types.Keyspace of a replica's applied rows, at a fixed wall-clock time.
type keyspace struct {
	store     Store
	partition ring.Partition
	now       int64
}

func (k keyspace) List(from ring.Cursor, limit int) (page types.KeyPage, err error) {
	next, done, err := k.store.List(k.partition, from, min(limit, pageRows), pageBytes, k.now,
		func(at ring.Cursor, key []byte, kind causal.Kind) {
			page.Keys = append(page.Keys, types.ListedKey{At: at, Name: bytes.Clone(key), Kind: kind})
		})
	if err != nil {
		return page, errors.Join(types.ErrCorruptKeys, err)
	}
	if page.Next = next; done {
		page.Next = ring.CursorEnd
	}
	return page, nil
}

func (k keyspace) Count(db int) int64 {
	keys, _, _ := k.store.CountDatabase(k.partition, db, k.now)
	return keys
}

// runOnDatabase runs an operation on the whole database. One that reads sees only the applied rows, which have every
// acknowledged write.
func (e *evaluator) runOnDatabase(op *wire.Op) wire.Result {
	db, keys := e.disk.db, keyspace{e.store, e.disk.rows(), e.snapshot(op).Now}
	if op.Code == wire.OpFlushDatabase {
		return e.clear(op)
	}
	e.sweep() // so that no key returns that the answer omits as expired
	switch e.visited = e.visited || len(e.rows) > 0; op.Code {
	case wire.OpReadIndex:
		return wire.Result{Form: types.Int, Int: int64(e.disk.state.index)}
	case wire.OpCountDatabase:
		return wire.DatabaseSize(e.store.CountDatabase(keys.partition, db, keys.now))
	case wire.OpRandomKey:
		return e.randomKey(keys)
	case wire.OpListDatabase:
		if from, limit, ok := op.ListRange(); ok {
			page, err := keys.List(from, limit)
			return e.conclude(&rowReads{}, wire.PageResult(page), err)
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
	if keys.Count(db) == 0 {
		return wire.Result{Form: types.Null}
	}
	from := ring.Cursor(e.cfg.Random() % uint64(ring.CursorEnd))
	if db > 0 {
		from = ring.CursorAt(ring.SlotOfDatabase(db)) | ring.Cursor(from.Hash())
	}
	if key := e.store.RandomKey(keys.partition, from, db, keys.now); key != nil {
		return wire.Result{Form: types.Bulk, Value: bytes.Clone(key)}
	}
	for _, start := range []ring.Cursor{from, 0} {
		if page, _ := keys.List(start, pageRows); len(page.Keys) > 0 {
			return wire.Result{Form: types.Bulk, Value: page.Keys[e.jitter(int64(len(page.Keys)))].Name}
		}
	}
	return wire.Result{Status: wire.TryAgain, Err: "no key was found among the deleted ones"}
}
