package threadsim

import (
	"shoal/antientropy"
	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// store adapts an engine's store to member.Store. No node restarts, so ring maps are not kept.
type store struct{ *engine.Store }

func (store) KeepMap(*ring.Map) bool                { return true }
func (store) KeepAcceptor(*ring.AcceptorState) bool { return true }
func (store) Full() bool                            { return false }

func (s store) CountSlot(slot ring.Slot, now int64) int64 {
	keys, err := s.Store.CountSlot(ring.Partition(ring.SpanIndex(slot, partitions)), slot, now)
	must(err)
	return keys
}

func (s store) Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	return s.Store.Log(p, lacks, 0, fn)
}

func (s store) Range(
	p ring.Partition, first bool, after wire.Ref, limit, maxBytes int, fn func(ring.Slot, []byte, causal.Row, error),
) (bool, error) {
	return s.Store.Range(p, first, after, limit, maxBytes, fn)
}

func (s store) Walk(p ring.Partition, deep bool) antientropy.Walk {
	return walk{s.Store.Walk(p, deep).AsStored()}
}

type walk struct{ *engine.Walk }

func (w walk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) bool {
	return w.Walk.Next(limit, func(r engine.Row) { fn(r.Slot, r.Key, r.State, r.Err) })
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
