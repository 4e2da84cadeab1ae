package strong

import (
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store holds a node's replicas of strong databases, in partitions that the ring map does not use. A power failure
// loses a suffix of the writes since the last fsync: see Machine.BeginSync. Unless noted, the methods are those of the
// engine.
type Store interface {
	Replica(p ring.Partition) *causal.Replica // nil if the partition does not exist; Syncing if it has lost its rows
	Create(ps ...ring.Partition) error
	Drop(ps ...ring.Partition) (done bool, err error)
	Together(f func())
	Touch(refs []wire.Ref)

	// Look, Put, Expire and Clear are for the keys of clients, who may be blocked on them or cache them.
	Look(ref wire.Ref) (causal.Row, error)
	Put(ref wire.Ref, row causal.Row)
	// Expire is Delete for a row that has a value.
	Expire(ref wire.Ref)
	// Clear drops the versions that upTo covers, which are all of the partition. dot is a new one.
	Clear(p ring.Partition, dot causal.Dot, upTo causal.Vector)

	// Keep stores a row that no client sees yet, or ever. Delete removes one without a tombstone.
	Keep(ref wire.Ref, row causal.Row)
	Delete(ref wire.Ref)

	Dead(p ring.Partition, expired int64, stable causal.Frontier, limit int,
		fn func(slot ring.Slot, key []byte, row causal.Row) (waitsFor causal.Dot, until int64)) (more bool)
	types.PartitionLister
	Bytes(p ring.Partition) int64 // of its rows
	CountDatabase(p ring.Partition, db int, now int64) (keys, expires, left int64)
	RandomKey(p ring.Partition, from ring.Cursor, db int, now int64) []byte
	Snapshot(p ring.Partition) (RowReader, error)

	// StateLost reports whether the store may lack writes that it had fsynced, because it was restored from a copy or
	// its log was corrupt. It stays true across restarts until ForgetStateLost, which first fsyncs all writes.
	StateLost() bool
	ForgetStateLost() error
}

// RowReader reads a partition as it was at one moment. It may be used outside the tick.
type RowReader interface {
	// Next returns a row that is valid until the next call, or io.EOF.
	Next() (key []byte, row causal.Row, err error)
	Close()
}

// partitionsPerDatabase counts one partition for the log and two for rows, of which a snapshot fills the spare one.
const partitionsPerDatabase = 3

// logPartition returns the first partition of a database, in a cluster with q partitions for merging databases.
func logPartition(q, db int) ring.Partition { return ring.Partition(q + partitionsPerDatabase*db) }

// Partitions is how many partitions of the Store, from Q up, belong to strong databases.
const Partitions = partitionsPerDatabase * ring.Databases

// DatabaseOf returns the database of one of those partitions. q is as for logPartition.
func DatabaseOf(q int, p ring.Partition) int { return (int(p) - q) / partitionsPerDatabase }

// IsLog reports whether a partition of the Store holds a Raft log. q is as for logPartition.
func IsLog(q int, p ring.Partition) bool { return int(p) >= q && (int(p)-q)%partitionsPerDatabase == 0 }
