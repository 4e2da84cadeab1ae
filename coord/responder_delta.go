package coord

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// deltaWaiters are the writes that this node forwarded and whose rows came back as deltas.
type deltaWaiters interface {
	awaitsDelta(id uint64) bool
	// deltaApplied reports the row after the delta of a waiting write was stored, or nil if it cannot be stored.
	deltaApplied(id uint64, delta *wire.Message, row *causal.Row)
}

// bufferDelta takes over a delta that cannot be applied to row yet, and reports whether it did. waiter is the ID for
// deltaWaiters, or 0.
func (r *responder) bufferDelta(from ring.NodeID, it *wire.Message, row causal.Row, waiter uint64) bool {
	if !r.buffer.mustWait(from, it, row) {
		return false
	}
	if !r.buffer.holdDelta(r, from, it, row, waiter) {
		r.acknowledge(from, it, wire.FlagRefused)
	}
	return true
}

// applyDelta implements deltaSink.
func (r *responder) applyDelta(b *buffered) bool {
	rep, awaited := r.replicaOf(b.partition), r.waiters.awaitsDelta(b.waiter)
	switch {
	case rep == nil && awaited:
		r.waiters.deltaApplied(b.waiter, &b.it, nil)
	case rep == nil || r.store.Full() && !awaited:
		r.acknowledge(b.from, &b.it, wire.FlagRefused)
	default:
		row, err := r.store.Look(b.it.Ref())
		if err != nil || rep.Lacks(row, b.it.Row) {
			return false
		}
		var result copyResult
		if causal.Try(func() { row = r.stageCopy(&result, rep, b.it.Ref(), b.it.ActorID, row, b.it.Row) }) != nil {
			r.unstage()
			return false
		}
		r.settle(b.from, &b.it, result)
		if awaited {
			r.waiters.deltaApplied(b.waiter, &b.it, &row)
		}
	}
	return true
}

// onIncomplete handles a copy with a delta or a summary that can neither be applied nor buffered.
func (r *responder) onIncomplete(from ring.NodeID, it *wire.Message) {
	if it.ID != 0 {
		r.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
		return
	}
	if it.Has(wire.FlagConditional) || hasSummary(it) { // row by row they would skip the vote, or be stored in part
		return
	}
	for i := range it.Rows { // no client waits for them to be stored atomically
		x := &it.Rows[i]
		r.storeCopy(from, &wire.Message{
			Kind: wire.MsgWrite, Partition: it.Partition, Slot: x.Slot, Key: x.Key, ActorID: it.ActorID, Row: x.Row,
			Flags: it.Flags & wire.FlagPassedOn,
		})
	}
}

// onLacks sends the full row to an owner that has asked for it.
func (r *responder) onLacks(from ring.NodeID, it *wire.Message) {
	rep := r.replicaOf(it.Partition)
	if rep == nil {
		return
	}
	row, err := r.store.Look(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
		return
	}
	r.out.sendWhole(from, it.Ref(), rep.ActorID, row)
}

// sendWhole sends the full state of a replica's row, which is not acknowledged.
func (s *sender) sendWhole(to ring.NodeID, ref wire.Ref, actor causal.Actor, row causal.Row) {
	row = s.cfg.HeavyFrom.FlatIfLight(row) // before the message exists, because a page may fail
	full := s.send(to, wire.MsgWrite, 0)
	full.Partition, full.Slot, full.Key, full.ActorID = ref.Partition, ref.Slot, ref.Key, actor
	full.Row = row
}
