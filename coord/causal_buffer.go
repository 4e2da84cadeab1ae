package coord

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// CausalBuffer holds a message until the writes that it depends on have arrived, and starts an incremental sync with
// its sender to bring them. There are two kinds of dependency:
//   - A row of a transaction, or a row summary, depends on dots in the replica's clock. Such messages are independent
//     of each other, and can be delivered without their predecessors. See causal_buffer_rows.go.
//   - A delta depends on the earlier writes to its key. Deltas are delivered in order, and never without their
//     predecessors. See causal_buffer_deltas.go.
//
// A message that is not delivered leaves through discard, when it expires or its sender disconnects.
type CausalBuffer struct {
	// Fetch starts an incremental sync of a partition from a peer, and reports whether it is worth waiting for. The
	// caller reports its end with Machine.Fetched. If Fetch is nil, only deltas are buffered.
	Fetch func(now int64, p ring.Partition, peer ring.NodeID) bool
	// Prepare, if not nil, prepares the merge of a message's heavy rows outside the tick, and then calls deliver.
	Prepare func(from ring.NodeID, it *wire.Message, deliver func(now int64))

	*local
	view *View
	out  *sender
	ops  *opTable

	rows   []*buffered             // in order of arrival or of the last check
	deltas map[queueID]*deltaQueue // no queue is empty
	bytes  [dependencyCount]int    // the sizes of all messages; each is at most about maxBufferBytes

	refused refusals                  // see mayFollow
	large   map[ring.NodeID]largeSync // the last one that each peer announced
}

// dependency is what a buffered message waits for.
type dependency uint8

const (
	onClock dependency = iota // it is in CausalBuffer.rows
	onKey                     // it is in CausalBuffer.deltas
	dependencyCount
)

// maxBufferBytes bounds the buffer. Each kind of dependency has this much, so that a backlog of deltas cannot cause a
// transaction to be torn. Beyond it, deltas are refused and other messages are processed as they come.
const maxBufferBytes = 16 << 20

// buffered is a message in a CausalBuffer. Times are in ms.
type buffered struct {
	it        wire.Message // points only into memory of its own
	size      int          // approximate bytes
	from      ring.NodeID
	partition ring.Partition
	on        dependency
	arrived   int64
	ttl       int64 // it is discarded at this age

	waiter  uint64 // the local operation that it answers: a single-key read, or a forwarded write; 0: none
	rowWait        // onClock only
}

// bufferSink receives what leaves the buffer.
type bufferSink interface {
	deltaSink
	receive(from ring.NodeID, it *wire.Message)
	receiveLate(now int64, from ring.NodeID, it *wire.Message)
	advance(p *operation, s step)
}

// deltaSink stores deltas.
type deltaSink interface {
	// applyDelta stores or refuses a delta. It reports false, having done nothing, if a predecessor is still missing.
	applyDelta(b *buffered) bool
}

func newCausalBuffer(l *local, view *View, out *sender, ops *opTable) CausalBuffer {
	return CausalBuffer{
		local: l, view: view, out: out, ops: ops,
		deltas: map[queueID]*deltaQueue{}, refused: refusals{}, large: map[ring.NodeID]largeSync{},
	}
}

// mayHold reports whether the buffer might keep a copy of a flat row, or has deltas that would follow it.
func (x *CausalBuffer) mayHold(p ring.Partition, key []byte) bool {
	return len(x.refused) > 0 && len(x.refused[p]) > 0 || x.hasDeltas(key) || x.readsAloneAfterAbsence(p)
}

// hasSpace reports whether a message fits into the buffer.
func (x *CausalBuffer) hasSpace(on dependency, it *wire.Message) bool {
	return x.bytes[on]+len(it.Key)+it.RowSize() <= maxBufferBytes
}

// take copies a message out of its frame and counts its size. The caller must add it to a list.
func (x *CausalBuffer) take(on dependency, from ring.NodeID, p ring.Partition, it *wire.Message) *buffered {
	b := &buffered{it: it.Kept(), size: len(it.Key) + it.RowSize(), from: from, partition: p, on: on, arrived: x.now}
	switch {
	case on == onKey:
		b.ttl = deltaTTL
	case x.cfg.Strict:
		b.ttl = x.cfg.Timeout + x.cfg.Travel.Time(b.size)
	default:
		b.ttl = 2 * x.cfg.Timeout
	}
	x.bytes[on] += b.size
	return b
}

// discard drops the matching messages. A later sync brings their writes.
func (x *CausalBuffer) discard(which func(*buffered) bool) {
	gone := func(b *buffered) bool {
		if !which(b) {
			return false
		}
		x.bytes[b.on] -= b.size
		return true
	}
	x.rows = slices.DeleteFunc(x.rows, gone)
	for id, q := range x.deltas { // order-free: it only removes
		if q.list = slices.DeleteFunc(q.list, gone); len(q.list) == 0 {
			delete(x.deltas, id)
		}
	}
}

// tick delivers what is ready and discards what has expired.
func (x *CausalBuffer) tick(sink bufferSink) {
	x.releaseDue(sink)
	x.discard(func(b *buffered) bool { return x.now-b.arrived >= b.ttl+b.extra })
	x.retryDeltas(sink)
}

// fetched delivers what waited for a sync of a partition from a peer.
func (x *CausalBuffer) fetched(sink bufferSink, p ring.Partition, peer ring.NodeID) {
	x.releaseSynced(sink, p, peer)
	x.retryDeltas(sink)
}

func (x *CausalBuffer) disconnected(peer ring.NodeID) {
	x.discard(func(b *buffered) bool { return b.from == peer })
	delete(x.large, peer)
}
