package coord

import (
	"bytes"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A write to a large collection is sent as a delta (causal.Delta). An owner that lacks a delta's predecessors runs an
// incremental sync, and asks the coordinator for the full row if they do not come soon. Until then it buffers that
// delta and all later ones for the key: a large row takes time to transfer, and would never catch up with the writes
// made meanwhile. Each write is acknowledged when it is stored.

// deltaWaiters are the writes that this node forwarded and whose rows came back as deltas.
type deltaWaiters interface {
	awaitsDelta(id uint64) bool
	// deltaApplied reports the row after the delta of a waiting write was stored, or nil if it cannot be stored.
	deltaApplied(id uint64, delta *wire.Message, row *causal.Row)
}

// deltaQueue is the buffered deltas of one key, in order of arrival. Times are in ms.
type deltaQueue struct {
	list      []bufferedDelta
	askedFull int64 // when the full row was last requested
	syncUntil int64 // until then a sync may bring the predecessors, so the full row is not requested; 0: that is over
	synced    int64 // when a sync was last started; the reply to an older one may predate the predecessors
}

type bufferedDelta struct {
	from    ring.NodeID
	arrived int64
	it      wire.Message // does not point into its frame. Digest is the ID for deltaWaiters, or 0
	size    int
}

const (
	maxDeltaBytes = 16 << 20 // when the buffer is full, deltas are refused
	deltaTTL      = 10_000   // ms after which a delta is dropped; a later sync brings its write
	askFullEvery  = 1000     // ms between requests for the full row
)

// bufferDelta takes over a delta that cannot be applied to row yet, and reports whether it did.
func (r *responder) bufferDelta(from ring.NodeID, it *wire.Message, row causal.Row) bool {
	if it.Row.Delta == nil {
		return false
	}
	q := r.deltas[string(it.Key)]
	if q == nil && row.Vector.CoversAll(it.Row.Delta.From) {
		return false
	}
	if r.deltaBytes+len(it.Key)+it.Row.Size() > maxDeltaBytes {
		r.acknowledge(from, it, wire.FlagRefused)
		return true
	}
	if q == nil {
		q = &deltaQueue{askedFull: r.now - askFullEvery}
		r.deltas[string(it.Key)] = q
		if r.parts.Fetch != nil && !r.store.Full() {
			r.parts.Fetch(r.now, it.Partition, from)
			if q.synced, q.syncUntil = r.now, r.now+r.cfg.syncWait(); r.cfg.isHeavy(row) {
				q.syncUntil = r.now + deltaTTL/2
			}
		}
	}
	b := it.Row.Append(nil)
	d := bufferedDelta{from, r.now, *it, len(b)}
	d.it.Key = bytes.Clone(it.Key)
	d.it.Row, _ = causal.DecodeRow(b) // cannot fail: it was just encoded
	q.list = append(q.list, d)
	r.deltaBytes += len(b)
	if r.applyDeltas(it.Key); q.syncUntil == 0 {
		r.askForFullRow(q)
	}
	return true
}

// askForFullRow asks the newest delta's sender for the full row, unless it was requested a moment ago.
func (r *responder) askForFullRow(q *deltaQueue) {
	if len(q.list) == 0 || r.now-q.askedFull < askFullEvery {
		return
	}
	d := &q.list[len(q.list)-1]
	q.askedFull = r.now
	ask := r.out.send(d.from, wire.MsgLacks, 0)
	ask.Partition, ask.Slot, ask.Key = d.it.Partition, d.it.Slot, d.it.Key
}

// retryDeltas applies the deltas whose predecessors have arrived. For the others it syncs again or stops waiting.
func (r *responder) retryDeltas() {
	if len(r.deltas) == 0 {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(r.deltas)) {
		q := r.deltas[key]
		switch r.applyDeltas([]byte(key)); {
		case q == nil || q.syncUntil == 0 || len(q.list) == 0:
		case r.now >= q.syncUntil:
			q.syncUntil = 0
			r.askForFullRow(q)
		case r.now-q.synced >= r.cfg.syncWait()/4:
			q.synced = r.now
			r.parts.Fetch(r.now, q.list[0].it.Partition, q.list[0].from)
		}
	}
}

// applyDeltas stores a key's buffered deltas, up to the first that still lacks a predecessor.
func (r *responder) applyDeltas(key []byte) {
	q := r.deltas[string(key)]
	if q == nil {
		return
	}
	for len(q.list) > 0 {
		d := &q.list[0]
		rep, awaited := r.replicaOf(d.it.Partition), r.waiters.awaitsDelta(d.it.Digest)
		switch {
		case rep == nil && awaited:
			r.waiters.deltaApplied(d.it.Digest, &d.it, nil)
		case rep == nil || r.store.Full() && !awaited:
			r.acknowledge(d.from, &d.it, wire.FlagRefused)
		default:
			row, err := r.store.Look(d.it.Ref())
			if err != nil || !row.Vector.CoversAll(d.it.Row.Delta.From) {
				return
			}
			if row = r.storeCopy(d.from, &d.it, rep, row); awaited {
				r.waiters.deltaApplied(d.it.Digest, &d.it, &row)
			}
		}
		r.deltaBytes -= d.size
		q.list = q.list[1:]
	}
	delete(r.deltas, string(key))
}

// clientAwaits reports whether a write forwarded from here waits for a buffered delta of a key. The delta's
// predecessors may then be stored even on a full disk; see useReserve.
func (r *responder) clientAwaits(key []byte) bool {
	q := r.deltas[string(key)]
	return q != nil && slices.ContainsFunc(q.list, func(d bufferedDelta) bool { return d.it.Digest != 0 })
}

// dropDeltas discards the matching deltas.
func (r *responder) dropDeltas(which func(*bufferedDelta) bool) {
	for key, q := range r.deltas { // order-free: it only removes
		q.list = slices.DeleteFunc(q.list, func(d bufferedDelta) bool {
			gone := which(&d)
			if gone {
				r.deltaBytes -= d.size
			}
			return gone
		})
		if len(q.list) == 0 {
			delete(r.deltas, key)
		}
	}
}

// onIncomplete handles a write of several keys with a delta or a summary that cannot be applied yet.
func (r *responder) onIncomplete(from ring.NodeID, it *wire.Message) {
	if it.ID != 0 {
		r.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
		return
	}
	if it.Has(wire.FlagConditional) || hasSummary(it) { // row by row they would skip the vote, or be stored in part
		return
	}
	for i := range it.Rows { // nobody waits for them to be stored atomically
		x := &it.Rows[i]
		r.onWrite(from, &wire.Message{
			Kind: wire.MsgWrite, Partition: it.Partition, Slot: x.Slot, Key: x.Key, ActorID: it.ActorID, Row: x.Row,
		})
	}
}

// onLacks sends the full row to an owner that has asked for it.
func (r *responder) onLacks(from ring.NodeID, it *wire.Message) {
	rep := r.replicaOf(it.Partition)
	if rep == nil {
		return
	}
	row, err := r.store.Row(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
		return
	}
	full := r.out.send(from, wire.MsgWrite, 0)
	full.Partition, full.Slot, full.Key, full.ActorID, full.Row = it.Partition, it.Slot, it.Key, rep.ActorID, row
}
