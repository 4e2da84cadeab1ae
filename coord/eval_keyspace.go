package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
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

func (r replicaKeys) List(from ring.Cursor, limit int) (types.KeyPage, error) {
	return types.ListPartition(r.lister, r.partition, from, limit, r.now)
}

func (r replicaKeys) Count(db int) int64 {
	keys, _, _ := r.store.CountDatabase(r.partition, db, r.now)
	return keys
}
