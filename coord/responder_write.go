package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onWrite processes a row that a peer has written or is writing back.
func (r *responder) onWrite(from ring.NodeID, it *wire.Message) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() && !(r.buffer.clientAwaits(it) && r.useReserve(it.Row.Size())) {
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	row, err := r.store.Look(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
	}
	if err != nil || it.Has(wire.FlagPart) && rep.Voids(row, it.Row) {
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	r.grants.noteActor(from, it.Partition, it.ActorID)
	switch {
	case it.Row.IsSummary() && row.Resolves(it.Row):
		r.acknowledge(from, it, 0)
	case it.Row.IsSummary():
		r.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
	case it.Has(wire.FlagConditional):
		r.acknowledge(from, it, r.ballot(rep, it, row))
	case !r.bufferDelta(from, it, row, 0):
		r.storeCopy(from, it, rep, row)
		r.buffer.releaseDeltas(r, it.Key)
	}
}

// ballot votes on a conditional write and returns the flags of the acknowledgement.
func (r *responder) ballot(rep *causal.Replica, it *wire.Message, row causal.Row) wire.Flags {
	switch {
	case r.vote(rep, it.Ref(), row, it.Row):
		return 0
	case !r.inSync(it.Partition):
		return wire.FlagRefused
	case it.Row.Delta != nil && !row.Vector.CoversAll(it.Row.Delta.From):
		return wire.FlagRefused | wire.FlagLacks
	}
	return wire.FlagRefused | wire.FlagUncovered
}

// vote stores a conditional write exactly as it came or not at all, and reports which. A replica that is not in sync
// may have lost the value that would fail the condition, so it never accepts.
func (r *responder) vote(rep *causal.Replica, ref wire.Ref, row, in causal.Row) bool {
	if !r.inSync(ref.Partition) {
		return false
	}
	a, ok := rep.FastForward(row, in)
	if ok && (a.Changed || len(a.Fresh) > 0) {
		r.store.Put(ref, a.Row, a.Fresh)
	}
	return ok
}

// storeCopy merges a copy into the row, acknowledges it, and returns the merged row.
func (r *responder) storeCopy(from ring.NodeID, it *wire.Message, rep *causal.Replica, row causal.Row) causal.Row {
	a := r.admit(rep, it.Ref(), row, it.Row)
	switch {
	case !r.concurrent(&a, it.ActorID, it.Row):
		r.acknowledge(from, it, 0)
	case it.ID == 0 && len(a.Fresh) > 0:
		r.Stats.Conflicts++ // the coordinator will not hear of it
	default:
		r.acknowledge(from, it, wire.FlagUncovered)
	}
	return a.Row
}

// onWriteAll is onWrite for several rows, which are stored atomically.
func (r *responder) onWriteAll(from ring.NodeID, it *wire.Message) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() || it.Has(wire.FlagConditional) && !r.inSync(it.Partition) {
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	r.grants.noteActor(from, it.Partition, it.ActorID)
	own := make([]causal.Row, len(it.Rows))
	for i := range it.Rows {
		in := it.Rows[i].Row
		row, err := r.store.Look(it.Rows[i].In(it.Partition))
		switch own[i] = row; {
		case err != nil:
			r.Stats.Unreadable++
			r.acknowledge(from, it, wire.FlagRefused)
			return
		case in.Delta != nil && !row.Vector.CoversAll(in.Delta.From) || !row.Resolves(in):
			r.onIncomplete(from, it)
			return
		case it.Has(wire.FlagPart) && rep.Voids(row, in):
			r.acknowledge(from, it, wire.FlagRefused)
			return
		case it.Has(wire.FlagConditional):
			if _, ok := rep.FastForward(row, in); !ok {
				r.acknowledge(from, it, wire.FlagRefused|wire.FlagUncovered)
				return
			}
		}
	}
	f := wire.Flags(0)
	r.store.Together(func() {
		for i := range it.Rows {
			x := &it.Rows[i]
			if a := r.admit(rep, x.In(it.Partition), own[i], x.Row); r.concurrent(&a, it.ActorID, x.Row) {
				f = wire.FlagUncovered
			}
		}
	})
	r.acknowledge(from, it, f)
}

// onFlush stores a range tombstone.
func (r *responder) onFlush(from ring.NodeID, it *wire.Message) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() {
		r.out.send(from, wire.MsgAck, it.ID).Flags = wire.FlagRefused
		return
	}
	r.grants.noteActor(from, it.Partition, it.ActorID)
	Drop(r.store, rep, it.Partition, it.Dot, it.Clock)
	r.acknowledge(from, it, 0)
}

// acknowledge answers a copy, unless its ID is 0: then nobody waits.
func (r *responder) acknowledge(from ring.NodeID, it *wire.Message, f wire.Flags) {
	if f&wire.FlagRefused != 0 && r.replicaOf(it.Partition) != nil {
		r.buffer.refused.note(it.Partition, it)
	}
	switch {
	case it.ID == 0:
	case f&wire.FlagRefused == 0 && r.grants.Quiet(it.Partition, false) &&
		r.grants.withhold(from, it.Partition, &wire.Message{Kind: wire.MsgAck, ID: it.ID, Flags: f}):
	default:
		r.out.send(from, wire.MsgAck, it.ID).Flags = f
	}
}

// admit merges an incoming row into the local one by the late-message rule, and stores the result.
func (r *responder) admit(rep *causal.Replica, ref wire.Ref, row, in causal.Row) causal.Admitted {
	if in.IsSummary() { // the caller has checked that row resolves it
		return causal.Admitted{Row: row}
	}
	a := rep.Admit(row, in)
	if a.TwoValues {
		r.Stats.TwoValues++
	}
	if a.Changed || len(a.Fresh) > 0 {
		r.store.Put(ref, a.Row, a.Fresh)
	}
	return a
}

// applyFlushed removes from a local row what flushes removed on another owner. The flushes themselves arrive by sync.
func (r *responder) applyFlushed(ref wire.Ref, row causal.Row, flushed *causal.Clock) causal.Row {
	large := row.Large()
	if large && r.store.Replica(ref.Partition).Flushed.Covers(flushed) {
		return row
	}
	row = row.Flat()
	left := without(row, flushed)
	if len(left.Versions) < len(row.Versions) {
		if large && len(left.Versions) > 0 {
			r.inFullUntil = r.now + deltaTTL
		}
		r.store.Put(ref, left, nil)
	}
	return left
}

// concurrent reports whether the merge of an actor's row left it with a sibling that it had not seen. These do not
// count:
//   - a value that arrived first but was written later: it has seen the row, or has the same actor;
//   - a value that has expired on every node: owners garbage-collect it at different moments;
//   - other elements of the same collection.
func (r *responder) concurrent(a *causal.Admitted, actor causal.Actor, in causal.Row) bool {
	if !a.Uncovered {
		return false
	}
	at := r.expiredForAll()
	if a.Row.AnySibling(in.Versions, actor, in.Vector, at) {
		return true
	}
	elements := in.Delta != nil ||
		slices.ContainsFunc(in.Versions, func(v causal.Version) bool { return v.Kind.Element() })
	unseen := func(v causal.Version) bool {
		return v.Dot.Actor != actor && v.Live(at) && !in.Vector.Covers(v.Dot) && !(elements && v.Kind.Element())
	}
	brought := func(v causal.Version) bool { return in.Find(v.Dot) != nil }
	return slices.ContainsFunc(a.Row.Versions, unseen) && slices.ContainsFunc(a.Row.Versions, brought)
}

// reserveBytes is how much is still stored on a full disk for writes that this node had already forwarded, which count
// on its copy.
const reserveBytes = 256 << 10

// useReserve reports whether a copy of that size can be stored, charging it to the reserve if the disk is full.
func (r *responder) useReserve(bytes int) bool {
	if !r.store.Full() {
		r.reserveUsed = 0
		return true
	}
	r.reserveUsed += bytes
	return r.reserveUsed <= reserveBytes
}
