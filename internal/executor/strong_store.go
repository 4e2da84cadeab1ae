package executor

import (
	"shoal/internal/causal"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// strongStore adapts the store to strong.Store.
type strongStore struct{ s *store }

func (x strongStore) Replica(p ring.Partition) *causal.Replica { return x.s.Replica(p) }
func (x strongStore) Create(ps ...ring.Partition) error        { return x.s.Create(ps...) }
func (x strongStore) Drop(ps ...ring.Partition) (bool, error)  { return x.s.Drop(ps...) }
func (x strongStore) Together(f func())                        { x.s.Together(f) }
func (x strongStore) Touch(refs []wire.Ref)                    { x.s.Touch(refs) }
func (x strongStore) Look(ref wire.Ref) (causal.Row, error)    { return x.s.Look(ref) }
func (x strongStore) Keep(ref wire.Ref, row causal.Row)        { x.s.Store.Put(ref, row, nil) }
func (x strongStore) StateLost() bool                          { return x.s.StateLost() }
func (x strongStore) ForgetStateLost() error                   { return x.s.ForgetStateLost() }

func (x strongStore) Put(ref wire.Ref, row causal.Row) {
	x.s.Put(ref, row, nil)
	x.s.writes.total++
}

func (x strongStore) Delete(ref wire.Ref) { x.s.Collect(ref, causal.Row{}, nil) }

func (x strongStore) Bytes(p ring.Partition) int64 { return x.s.bytes(p) }

func (x strongStore) Expire(ref wire.Ref) {
	x.Delete(ref)
	x.s.changed(ref.Key)
}

// Clear trims the flush's own dot from the replication log at once, because no other replica reads that log.
func (x strongStore) Clear(p ring.Partition, dot causal.Dot, upTo causal.Vector) {
	var dropped causal.Clock
	for _, d := range upTo {
		dropped.AddRange(d.Actor, causal.Range{From: 1, To: d.Seq})
	}
	x.s.Flush(p, dot, &dropped)
	x.s.Trim(p, causal.Vector{dot})
}

func (x strongStore) Dead(p ring.Partition, expired int64, stable causal.Frontier, limit int,
	fn func(ring.Slot, []byte, causal.Row) (causal.Dot, int64),
) (more bool) {
	return x.s.Dead(p, expired, stable, limit, fn)
}

func (x strongStore) List(p ring.Partition, from ring.Cursor, limit, maxBytes int, now int64,
	fn func(ring.Cursor, []byte, causal.Kind),
) (next ring.Cursor, done bool, err error) {
	return x.s.List(p, from, limit, maxBytes, now, fn)
}

func (x strongStore) CountDatabase(p ring.Partition, db int, now int64) (keys, expires, left int64) {
	return x.s.CountDatabase(p, db, now)
}

func (x strongStore) RandomKey(p ring.Partition, from ring.Cursor, db int, now int64) []byte {
	return x.s.Sampler().RandomKey(p, from, db, now)
}

func (x strongStore) Snapshot(p ring.Partition) (strong.RowReader, error) {
	return x.s.TakeSnapshot(p)
}
