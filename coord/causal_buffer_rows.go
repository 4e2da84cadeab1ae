package coord

import (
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
//
// A transaction's deltas wait here too, because they must be stored together. They are early whenever they have
// overtaken a large write on the same connection, and refusing them would make the coordinator send the full state of
// the collection for each: more large messages, which more deltas would overtake.

// rowWait is the state of a message that waits for dots in the replica's clock.
type rowWait struct {
	missing   causal.Dot // one of its predecessors that is not here
	refetched bool       // a second sync was started for it

	partial     bool // it has a summary or an early delta; any sync is faster than the collection's full state
	onlySummary bool // it has nothing but summaries
	heavy       bool // full state is not requested while the sync runs, even if the operation times out

	extra      int64 // ms that it may wait beyond its TTL; see extend
	extensions int   // at most maxExtensions
}

// largeSync is a large reply to an incremental sync that a peer has announced.
type largeSync struct {
	bytes int
	until int64 // it should have arrived by then
}

const maxExtensions = 3 // a copy starts two syncs, and one may be in progress already

// holdRows keeps a message whose rows have predecessors that this node lacks, and reports whether it did.
func (x *CausalBuffer) holdRows(from ring.NodeID, it *wire.Message) bool {
	p, reader := it.Partition, (*operation)(nil)
	switch it.Kind {
	case wire.MsgRow, wire.MsgRowAll:
		if reader = x.ops.find(it.ID); reader == nil || it.Has(wire.FlagSame|wire.FlagRefused) {
			return false
		}
		p = reader.op.Partition
	case wire.MsgWrite, wire.MsgWriteAll:
		if !it.Has(wire.FlagMayDepend) && !x.mayFollow(p, it) && !x.hasEarlyDelta(p, it, anyRow) {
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
	partial := hasSummary(it) || x.hasEarlyDelta(p, it, anyRow)
	if !some || !x.hasSpace(onClock, it) || !x.Fetch(x.now, p, from) && !partial {
		return false
	}
	x.refused.note(p, it) // a write over one of its rows must not overtake it
	b := x.take(onClock, from, p, it)
	b.missing, b.partial, b.onlySummary = missing, partial, onlySummaries(it)
	b.heavy = hasSummary(it) && it.Has(wire.FlagHeavy) || x.hasEarlyDelta(p, it, x.cfg.isHeavy)
	if it.Kind == wire.MsgRow {
		b.waiter = it.ID
	}
	if reader != nil && slices.Contains(reader.owners, from) {
		reader.found.ahead.add(slices.Index(reader.owners, from))
	}
	x.extend(b)
	x.rows = append(x.rows, b)
	return true
}

// mayFollow reports whether a write that did not read this node first may be based on a row of a transaction that is
// not here: this node has refused or buffered one, or it was disconnected and answers reads alone.
func (x *CausalBuffer) mayFollow(p ring.Partition, it *wire.Message) bool {
	if len(x.refused) > 0 && x.refused.precede(x.replicaOf(p), p, it) {
		return true
	}
	return x.readsAloneAfterAbsence(p)
}

func (x *CausalBuffer) readsAloneAfterAbsence(p ring.Partition) bool {
	return x.cfg.R == 1 && x.view.current != nil && !x.view.current(p)
}

// hasEarlyDelta reports whether a transaction has a delta that follows a write still to come, for a key whose local row
// matches.
func (x *CausalBuffer) hasEarlyDelta(p ring.Partition, it *wire.Message, match func(causal.Row) bool) bool {
	for i := range it.Rows {
		in := &it.Rows[i]
		if in.Row.Delta == nil || in.Row.IsSummary() {
			continue
		}
		rep := x.replicaOf(p)
		toCome := func(d causal.Dot) bool { return !rep.Clock.Contains(d) }
		if rep == nil || !slices.ContainsFunc(in.Row.Delta.From, toCome) {
			continue
		}
		if own, err := x.store.Look(in.In(p)); err == nil && !own.Vector.CoversAll(in.Row.Delta.From) && match(own) {
			return true
		}
	}
	return false
}

func anyRow(causal.Row) bool { return true }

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

// release delivers the matching messages. One that still lacks a predecessor stays if waits says so.
func (x *CausalBuffer) release(sink bufferSink, which, waits func(*buffered) bool) {
	var due []*buffered
	x.rows = slices.DeleteFunc(x.rows, func(b *buffered) bool {
		matches := which(b)
		if matches {
			due = append(due, b)
		}
		return matches
	})
	for _, b := range due {
		if rep := x.replicaOf(b.partition); rep != nil {
			if b.heavy {
				_, b.heavy = x.unresolved(rep, b.partition, &b.it)
				b.heavy = b.heavy || x.hasEarlyDelta(b.partition, &b.it, x.cfg.isHeavy)
			}
			if d, some := x.missing(rep, b.partition, &b.it); some && waits(b) {
				b.missing = d
				x.rows = append(x.rows, b)
				continue
			}
		}
		x.bytes[onClock] -= b.size
		if b.it.HasLargeRow() && x.Prepare != nil {
			x.Prepare(b.from, &b.it, func(now int64) { sink.receiveLate(now, b.from, &b.it) })
		} else {
			sink.receive(b.from, &b.it)
		}
	}
}

// Subject returns the key of the operation that awaits replies with this ID.
func (x *CausalBuffer) Subject(id uint64) (_ wire.Ref, awaited bool) {
	if p := x.ops.find(id); p != nil {
		return p.op.Ref(), true
	}
	return wire.Ref{}, false
}

// receiveLate implements bufferSink.
func (m *Machine) receiveLate(now int64, from ring.NodeID, it *wire.Message) {
	m.View.at(now)
	m.receive(from, it)
	m.gate.serve()
}

// releaseDue delivers what is complete or has waited long enough. Unless Strict, a slow sync must not fail a read.
func (x *CausalBuffer) releaseDue(sink bufferSink) {
	cfg, age := &x.cfg, func(b *buffered) int64 { return x.now - b.arrived }
	always, never := func(*buffered) bool { return true }, func(*buffered) bool { return false }
	x.release(sink, func(b *buffered) bool {
		rep := x.replicaOf(b.partition)
		return rep != nil && rep.Clock.Contains(b.missing)
	}, always)
	x.release(sink, func(b *buffered) bool { return b.onlySummary && !b.heavy && age(b) >= cfg.syncWait() }, never)
	if cfg.Strict {
		x.handOver(sink)
		return
	}
	heavy := func(b *buffered) bool { return b.heavy }
	x.release(sink, func(b *buffered) bool { return age(b) >= cfg.Timeout/2 }, heavy)
}

// releaseSynced delivers what waited for a sync. A message that is still incomplete may be newer than the sync's reply,
// so it waits for one more; after that, no owner has its predecessors.
func (x *CausalBuffer) releaseSynced(sink bufferSink, p ring.Partition, peer ring.NodeID) {
	x.release(sink, func(b *buffered) bool { return b.from == peer && b.partition == p }, func(b *buffered) bool {
		if b.refetched && !b.partial {
			return false
		}
		if !x.Fetch(x.now, p, peer) { // the sync has far to go
			return b.partial
		}
		first := !b.refetched
		b.refetched = true
		return first
	})
}

// handOver passes a client's read that has used half of its time to the owner whose answer is buffered. That owner has
// all predecessors of its row, while the sync may have large values to transfer.
func (x *CausalBuffer) handOver(sink bufferSink) {
	for _, b := range x.rows {
		if b.waiter == 0 || x.now-b.arrived < x.cfg.Timeout/2 {
			continue
		}
		if p := x.ops.find(b.waiter); p != nil && p.phase == phaseRead && p.mayHandOver(b.from) {
			sink.advance(p, p.handOver(b.from))
		}
		b.waiter = 0
	}
}

// onLargeSync processes a peer's announcement that its reply to a sync is large.
func (x *CausalBuffer) onLargeSync(from ring.NodeID, bytes int) {
	x.large[from] = largeSync{bytes, x.now + x.cfg.Travel.Time(bytes)}
	for _, b := range x.rows {
		if b.from == from {
			x.extend(b)
			x.extendReader(b)
		}
	}
}

// maxReaderWait bounds the ms for which extendReader keeps a read round waiting.
const maxReaderWait = 60_000

// extendReader lets a read round wait for a large sync in transit, if it has nothing but the summary of a heavy row.
func (x *CausalBuffer) extendReader(b *buffered) {
	if !b.heavy || b.it.Kind != wire.MsgRow && b.it.Kind != wire.MsgRowAll || x.now-b.arrived >= maxReaderWait {
		return
	}
	if p := x.ops.find(b.it.ID); p != nil && p.phase == phaseRead {
		hedged, hedgeAt := p.timer.hedged, p.timer.hedgeAt // another owner may answer with a row that needs no sync
		x.out.extend(p, x.large[b.from].bytes)
		p.timer.hedged, p.timer.hedgeAt = hedged, hedgeAt
		b.extra = max(b.extra, x.large[b.from].until-b.arrived)
	}
}

// extend lets a copy wait for a large sync in transit, as it must with Strict, and tells its coordinator.
func (x *CausalBuffer) extend(b *buffered) {
	awaited := b.it.ID != 0 && (b.it.Kind == wire.MsgWrite || b.it.Kind == wire.MsgWriteAll)
	if sync := x.large[b.from]; x.cfg.Strict && awaited && x.now < sync.until && b.extensions < maxExtensions {
		b.extensions++
		b.extra = max(b.extra, sync.until-b.arrived)
		x.out.announce(b.from, wire.MsgAck, b.it.ID, sync.bytes)
	}
}
