package coord

import (
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A transaction's copies arrive in one message, but a read of one of its keys transfers that row alone and writes it
// back to others. A transaction that only its coordinator holds, because the others voted against it or were
// unreachable, could be torn that way.
//
// So the rows of a transaction have each other's dots in their vectors, as does everything written over them later. An
// owner that receives a row whose vector names dots it has not processed buffers the message, and runs an incremental
// sync with the sender (package antientropy), which brings all that the sender has. The missing dots may also arrive
// sooner on their own, since each copy of a write travels separately.

// CausalBuffer buffers messages for causal delivery: rows that may be part of a transaction, and row summaries.
type CausalBuffer struct {
	// Fetch starts an incremental sync of a partition from a peer, and reports whether it is worth waiting for. The
	// caller reports its end with Machine.Fetched. If Fetch is nil, nothing is buffered.
	Fetch func(now int64, p ring.Partition, peer ring.NodeID) bool

	*local
	view    *View
	out     *sender
	ops     *opTable
	refused refusals // shared with the responder

	list  []part                    // in order of arrival or of the last check
	bytes int                       // the size of all frames in list; at most about maxPartBytes
	large map[ring.NodeID]largeSync // the last one that each peer announced
}

// partSink receives what leaves the buffer.
type partSink interface {
	receive(from ring.NodeID, it *wire.Message)
	advance(p *operation, s step)
}

// part is a buffered message.
type part struct {
	frame     []byte // the message, encoded
	from      ring.NodeID
	partition ring.Partition
	arrived   int64
	missing   causal.Dot // one of its predecessors that is not here
	refetched bool       // a second sync was started for it

	summary     bool // it has a summary; any sync is faster than the collection's full state
	onlySummary bool // it has nothing but summaries
	heavy       bool // full state is not requested while the sync runs, even if the operation times out

	readID     uint64 // the local single-key read that it answers; 0: none
	writeID    uint64 // the peer's write that waits for its acknowledgement; 0: none
	extra      int64  // ms that it may wait beyond the usual limit; see extend
	extensions int    // at most maxExtensions
}

// largeSync is a large reply to an incremental sync that a peer has announced.
type largeSync struct {
	bytes int
	until int64 // it should have arrived by then
}

const (
	maxPartBytes  = 16 << 20 // when the buffer is full, messages are processed as they come
	maxExtensions = 3        // a copy starts two syncs, and one may be in progress already
)

// buffer keeps a message whose rows have predecessors that this node lacks, and reports whether it did.
func (x *CausalBuffer) buffer(from ring.NodeID, it *wire.Message) bool {
	p, reader := it.Partition, (*operation)(nil)
	switch it.Kind {
	case wire.MsgRow, wire.MsgRowAll:
		if reader = x.ops.find(it.ID); reader == nil || it.Has(wire.FlagSame|wire.FlagRefused) {
			return false
		}
		p = reader.op.Partition
	case wire.MsgWrite, wire.MsgWriteAll:
		if !it.Has(wire.FlagPart) && !x.mayFollow(p, it) {
			return false
		}
	case wire.MsgWritten:
		writer := x.ops.find(it.ID)
		if writer == nil || !x.mayFollow(writer.op.Partition, it) {
			return false
		}
		p = writer.op.Partition
	default:
		return false
	}
	rep := x.replicaOf(p)
	if rep == nil || x.Fetch == nil || x.store.Full() {
		return false
	}
	missing, some := x.missing(rep, p, it)
	summary := hasSummary(it)
	if !some || x.bytes+it.RowSize() > maxPartBytes || !x.Fetch(x.now, p, from) && !summary {
		return false
	}
	x.refused.note(p, it) // a write over one of its rows must not overtake it
	b := part{from: from, partition: p, arrived: x.now, missing: missing, summary: summary}
	b.onlySummary, b.heavy = onlySummaries(it), summary && it.Has(wire.FlagHeavy)
	switch it.Kind {
	case wire.MsgRow:
		b.readID = it.ID
	case wire.MsgWrite, wire.MsgWriteAll:
		b.writeID = it.ID
	}
	if reader != nil && slices.Contains(reader.owners, from) {
		reader.found.ahead.add(slices.Index(reader.owners, from))
	}
	keep := func(frame []byte) { b.frame = slices.Clone(frame) } // the last frame; an announcement may precede it
	wire.AppendFrames(nil, wire.Header{}, wire.Encoded{}, []wire.Message{*it}, math.MaxInt, 0, keep)
	x.extend(&b)
	x.add(b)
	return true
}

// mayFollow reports whether a write that did not read this node first may be based on a row of a transaction that is
// not here: this node has refused or buffered one, or it was disconnected and answers reads alone.
func (x *CausalBuffer) mayFollow(p ring.Partition, it *wire.Message) bool {
	if len(x.refused) > 0 && x.refused.precede(x.replicaOf(p), p, it) {
		return true
	}
	return x.cfg.R == 1 && x.view.current != nil && !x.view.current(p)
}

// missing returns a predecessor of a message's rows that the replica has not processed and the message does not bring.
func (x *CausalBuffer) missing(rep *causal.Replica, p ring.Partition, it *wire.Message) (_ causal.Dot, some bool) {
	if onlySummaries(it) { // nothing of it is stored, so it tears nothing
		return x.unresolved(rep, p, it)
	}
	if len(it.Rows) == 0 {
		return rep.Missing(it.Row)
	}
	rows := make([]causal.Row, len(it.Rows))
	for i := range rows {
		rows[i] = it.Rows[i].Row
	}
	return rep.Missing(rows...)
}

// unresolved returns a dot that a summary in the message names, that the local row lacks, and that a sync may bring.
func (x *CausalBuffer) unresolved(rep *causal.Replica, p ring.Partition, it *wire.Message) (_ causal.Dot, some bool) {
	rows := it.Rows
	if len(rows) == 0 {
		rows = []wire.KeyRow{{Slot: it.Slot, Key: it.Key, Row: it.Row}}
	}
	if reader := x.ops.find(it.ID); it.Kind == wire.MsgRow && reader != nil {
		rows[0].Slot, rows[0].Key = reader.op.Slot, reader.op.Key
	} else if it.Kind == wire.MsgRow {
		return causal.Dot{}, false
	}
	for i := range rows {
		if !rows[i].Row.IsSummary() {
			continue
		}
		own, err := x.store.Look(rows[i].In(p))
		for _, d := range rows[i].Row.Vector {
			if err == nil && !own.Vector.Covers(d) && !rep.Clock.Contains(d) {
				return d, true
			}
		}
	}
	return causal.Dot{}, false
}

func (x *CausalBuffer) add(p part) {
	x.list = append(x.list, p)
	x.bytes += len(p.frame)
}

// remove takes the matching messages out of the buffer and returns them.
func (x *CausalBuffer) remove(which func(*part) bool) (removed []part) {
	kept := x.list[:0]
	for i := range x.list {
		if p := &x.list[i]; which(p) {
			x.bytes -= len(p.frame)
			removed = append(removed, *p)
		} else {
			kept = append(kept, *p)
		}
	}
	clear(x.list[len(kept):])
	x.list = kept
	return removed
}

func (x *CausalBuffer) disconnected(peer ring.NodeID) {
	x.remove(func(p *part) bool { return p.from == peer })
	delete(x.large, peer)
}

// release delivers the matching messages. One that still lacks a predecessor stays if waits says so.
func (x *CausalBuffer) release(sink partSink, which, waits func(*part) bool) {
	for _, p := range x.remove(which) {
		_, items, err := wire.DecodeFrame(p.frame)
		if err != nil || len(items) != 1 {
			continue // impossible: this node encoded it
		}
		if rep := x.replicaOf(p.partition); rep != nil {
			if p.heavy {
				_, p.heavy = x.unresolved(rep, p.partition, &items[0])
			}
			if d, some := x.missing(rep, p.partition, &items[0]); some && waits(&p) {
				p.missing = d
				x.add(p)
				continue
			}
		}
		sink.receive(p.from, &items[0])
	}
}

// tick delivers what is complete or has waited long enough. Unless Strict, a slow sync must not fail a read.
func (x *CausalBuffer) tick(sink partSink) {
	cfg, age := &x.cfg, func(p *part) int64 { return x.now - p.arrived }
	always, never := func(*part) bool { return true }, func(*part) bool { return false }
	x.release(sink, func(p *part) bool {
		rep := x.replicaOf(p.partition)
		return rep != nil && rep.Clock.Contains(p.missing)
	}, always)
	x.release(sink, func(p *part) bool { return p.onlySummary && !p.heavy && age(p) >= cfg.syncWait() }, never)
	if cfg.Strict {
		x.handOver(sink)
		x.remove(func(p *part) bool { return age(p) >= cfg.Timeout+cfg.Travel.Time(len(p.frame))+p.extra })
		return
	}
	x.release(sink, func(p *part) bool { return age(p) >= cfg.Timeout/2 }, func(p *part) bool { return p.heavy })
	x.remove(func(p *part) bool { return age(p) >= 2*cfg.Timeout })
}

// fetched delivers what waited for a sync. A message that is still incomplete may be newer than the sync's reply, so it
// waits for one more; after that, nobody has its predecessors.
func (x *CausalBuffer) fetched(sink partSink, partition ring.Partition, peer ring.NodeID) {
	x.release(sink, func(p *part) bool { return p.from == peer && p.partition == partition }, func(p *part) bool {
		if p.refetched && !p.summary {
			return false
		}
		if !x.Fetch(x.now, partition, peer) { // the sync has far to go
			return p.summary
		}
		first := !p.refetched
		p.refetched = true
		return first
	})
}

// handOver passes a client's read that has used half of its time to the owner whose answer is buffered. That owner has
// all predecessors of its row, while the sync may have large values to transfer.
func (x *CausalBuffer) handOver(sink partSink) {
	for i := range x.list {
		b := &x.list[i]
		if b.readID == 0 || x.now-b.arrived < x.cfg.Timeout/2 {
			continue
		}
		if p := x.ops.find(b.readID); p != nil && p.phase == phaseRead && p.mayHandOver(b.from) {
			sink.advance(p, p.handOver(b.from))
		}
		b.readID = 0
	}
}

// onLargeSync processes a peer's announcement that its reply to a sync is large.
func (x *CausalBuffer) onLargeSync(from ring.NodeID, bytes int) {
	x.large[from] = largeSync{bytes, x.now + x.cfg.Travel.Time(bytes)}
	for i := range x.list {
		if x.list[i].from == from {
			x.extend(&x.list[i])
		}
	}
}

// extend lets a copy wait for a large sync in transit, as it must with Strict, and tells its coordinator.
func (x *CausalBuffer) extend(p *part) {
	if sync := x.large[p.from]; x.cfg.Strict && p.writeID != 0 && x.now < sync.until && p.extensions < maxExtensions {
		p.extensions++
		p.extra = max(p.extra, sync.until-p.arrived)
		x.out.announce(p.from, wire.MsgAck, p.writeID, sync.bytes)
	}
}
