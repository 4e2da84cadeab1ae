package coord

import (
	"bytes"
	"errors"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Limits of one page that a script lists. Reading it blocks the node.
const (
	scriptPageRows  = 1024
	scriptPageBytes = 256 << 10
)

// replicaKeys is the types.Keyspace of a local replica, at a fixed wall-clock time.
type replicaKeys struct {
	store     Store
	lister    ListStore
	partition ring.Partition
	now       int64
}

// keyspace returns the keys of an operation's replica at the wall-clock time now, or nil if the store cannot list
// them. The result is stored in mem.
func (e *Evaluator) keyspace(now int64, op *wire.Op, mem *replicaKeys) types.Keyspace {
	if e.cfg.Keys == nil {
		return nil
	}
	*mem = replicaKeys{store: e.store, lister: e.cfg.Keys, partition: op.Partition, now: expiryTime(e.local, now, op)}
	return mem
}

func (r replicaKeys) List(from ring.Cursor, limit int) (page types.KeyPage, err error) {
	next, done, err := r.lister.List(r.partition, from, min(limit, scriptPageRows), scriptPageBytes, r.now,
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

func (r replicaKeys) Count(db int) int64 {
	keys, _, _ := r.store.CountDatabase(r.partition, db, r.now)
	return keys
}
