package coord

import (
	"maps"
	"slices"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A write to a large collection is sent as a delta (causal.Delta). An owner that lacks a delta's predecessors runs an
// incremental sync, and asks the coordinator for the full row if they do not come soon. Until then it buffers that
// delta and all later ones for the key: a large row takes time to transfer, and would never catch up with the writes
// made meanwhile. Each write is acknowledged when it is stored.
//
// A patch of a large string is such a delta too. If a concurrent write has replaced its base here, no predecessor can
// help, and the owner asks for the full row at once.

// queueID names a deltaQueue. Copies from other sites have their own, because their predecessors may be a long backlog
// away, and a client of this site waits for the others.
type queueID struct {
	key     string
	crossed bool
}

func (x *CausalBuffer) queueOf(from ring.NodeID, it *wire.Message) queueID {
	return queueID{string(it.Key), it.Has(wire.FlagPassedOn) || it.ID == 0 && x.sites.isFar(from)}
}

// hasDeltas reports whether any delta of a key is buffered.
func (x *CausalBuffer) hasDeltas(key []byte) bool {
	return len(x.deltas) > 0 &&
		(x.deltas[queueID{string(key), false}] != nil || x.deltas[queueID{string(key), true}] != nil)
}

// deltaQueue is buffered deltas of one key, in order of arrival. Times are in ms.
type deltaQueue struct {
	list      []*buffered
	askedFull int64 // when the full row was last requested
	syncUntil int64 // until then a sync may bring the predecessors, so the full row is not requested; 0: that is over
	synced    int64 // when a sync was last started; the reply to an older one may predate the predecessors
}

const (
	deltaTTL     = 10_000 // ms after which a delta is dropped; a later sync brings its write
	askFullEvery = 1000   // ms between requests for the full row
)

// mustWait reports whether a message is a delta of a single key that cannot be applied to row yet.
func (x *CausalBuffer) mustWait(from ring.NodeID, it *wire.Message, row causal.Row) bool {
	return it.Row.Delta != nil && !it.Row.IsSummary() &&
		(len(x.deltas) > 0 && x.deltas[x.queueOf(from, it)] != nil || x.store.Replica(it.Partition).Lacks(row, it.Row))
}

// holdDelta keeps a delta for which mustWait is true, and reports false if the buffer is full.
func (x *CausalBuffer) holdDelta(
	sink deltaSink, from ring.NodeID, it *wire.Message, row causal.Row, waiter uint64,
) bool {
	if !x.hasSpace(onKey, it) {
		return false
	}
	id := x.queueOf(from, it)
	q := x.deltas[id]
	if q == nil {
		q = &deltaQueue{askedFull: x.now - askFullEvery}
		x.deltas[id] = q
		if x.Fetch != nil && !x.store.Full() && !row.Vector.CoversAll(it.Row.Delta.From) {
			x.Fetch(x.now, it.Partition, from)
			q.synced, q.syncUntil = x.now, x.now+x.cfg.syncWait()
			if x.cfg.isHeavy(row) {
				q.syncUntil = x.now + deltaTTL/2
			}
		}
	}
	b := x.take(onKey, from, it.Partition, it)
	b.waiter = waiter
	q.list = append(q.list, b)
	x.releaseQueue(sink, id)
	if q.syncUntil == 0 {
		x.askForFullRow(q)
	}
	return true
}

// askForFullRow asks the newest delta's sender for the full row, unless it was requested a moment ago.
func (x *CausalBuffer) askForFullRow(q *deltaQueue) {
	if len(q.list) == 0 || x.now-q.askedFull < askFullEvery {
		return
	}
	b := q.list[len(q.list)-1]
	if q.list[0].it.Row.IsPatch() { // the row of another sender may lack it
		b = q.list[0]
	}
	q.askedFull = x.now
	ask := x.out.send(b.from, wire.MsgLacks, 0)
	ask.Partition, ask.Slot, ask.Key = b.partition, b.it.Slot, b.it.Key
}

// retryDeltas delivers the deltas whose predecessors have arrived. For the others it syncs again or stops waiting.
func (x *CausalBuffer) retryDeltas(sink deltaSink) {
	if len(x.deltas) == 0 {
		return
	}
	for _, id := range slices.SortedFunc(maps.Keys(x.deltas), compareQueues) {
		q := x.deltas[id]
		x.releaseQueue(sink, id)
		switch {
		case q == nil || q.syncUntil == 0 || len(q.list) == 0:
		case x.now >= q.syncUntil:
			q.syncUntil = 0
			x.askForFullRow(q)
		case x.now-q.synced >= x.cfg.syncWait()/4:
			q.synced = x.now
			x.Fetch(x.now, q.list[0].partition, q.list[0].from)
		}
	}
}

// compareQueues orders queues by key, and puts copies from other sites first: this site's writes may follow them.
func compareQueues(a, b queueID) int {
	switch {
	case a.key != b.key || a.crossed == b.crossed:
		return strings.Compare(a.key, b.key)
	case a.crossed:
		return -1
	}
	return 1
}

// releaseDeltas delivers the deltas of a key that has been written.
func (x *CausalBuffer) releaseDeltas(sink deltaSink, key []byte) {
	x.releaseQueue(sink, queueID{string(key), true})
	x.releaseQueue(sink, queueID{string(key), false})
}

// releaseQueue delivers a queue's deltas, up to the first that still lacks a predecessor.
func (x *CausalBuffer) releaseQueue(sink deltaSink, id queueID) {
	q := x.deltas[id]
	if q == nil {
		return
	}
	for delivered := 0; len(q.list) > 0; delivered++ {
		b := q.list[0]
		if !sink.applyDelta(b) {
			if delivered > 0 && q.syncUntil == 0 && b.it.Row.IsPatch() { // its base was replaced too
				q.askedFull = x.now - askFullEvery
				x.askForFullRow(q)
			}
			return
		}
		x.bytes[onKey] -= b.size
		q.list[0], q.list = nil, q.list[1:]
	}
	delete(x.deltas, id)
}

// clientAwaits reports whether a message writes a single key for which a write forwarded from here waits with a
// buffered delta. The delta's predecessors may then be stored even on a full disk; see useReserve.
func (x *CausalBuffer) clientAwaits(it *wire.Message) bool {
	q := x.deltas[queueID{key: string(it.Key)}]
	return it.Kind == wire.MsgWrite && q != nil &&
		slices.ContainsFunc(q.list, func(b *buffered) bool { return b.waiter != 0 })
}
