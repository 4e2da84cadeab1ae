package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// replicaKeys is the types.Keyspace of a local replica, at a fixed wall-clock time.
type replicaKeys struct {
	*local
	partition ring.Partition
	now       int64
}

// keyspace returns the keys of an operation's replica at the wall-clock time now, or nil if the store cannot list
// them. The result is stored in mem.
func (e *Evaluator) keyspace(now int64, op *wire.Op, mem *replicaKeys) types.Keyspace {
	if e.cfg.Keys == nil {
		return nil
	}
	*mem = replicaKeys{local: e.local, partition: op.Partition, now: expiryTime(e.local, now, op)}
	return mem
}

func (r replicaKeys) List(from ring.Cursor, limit int) (types.KeyPage, error) {
	return types.ListPartition(r.cfg.Keys, r.partition, from, limit, r.now)
}

func (r replicaKeys) Count(db int) (int64, error) {
	if r.cfg.Miscounted(r.partition) {
		return 0, types.ErrCorruptKeys
	}
	keys, _, _ := r.store.CountDatabase(r.partition, db, r.now)
	return keys, nil
}

// isCount reports whether an operation counts the keys of its coordinator's replica.
func isCount(op *wire.Op) bool {
	return op.Code == wire.OpCount || op.Code == wire.OpCountSlot || op.Code == wire.OpCountDatabase
}

const errMiscounted = "some keys cannot be counted until a corrupt block has been repaired; see the log of their owner"
