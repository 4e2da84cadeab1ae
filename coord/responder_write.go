package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onWrite processes the rows that a peer has written or is writing back. It stores all of them atomically, or none.
func (r *responder) onWrite(from ring.NodeID, it *wire.Message) {
	if r.replicaOf(it.Partition) != nil && !r.crossing.mayBeUnstored(it) {
		r.grants.noteCopy(from, it.Partition, it.ActorID, it.Flags)
	}
	r.storeCopy(from, it)
}

func (r *responder) storeCopy(from ring.NodeID, it *wire.Message) {
	rep, vote := r.replicaOf(it.Partition), it.Has(wire.FlagConditional)
	if rep == nil || r.store.Full() && !(r.buffer.clientAwaits(it) && r.useReserve(it.Row.Size())) {
		if r.crossing.hasCrossed(from, it.ID) && r.siteOwns(it.Partition) { // its sender will choose another owner
			r.crossing.passOn(it, wire.FlagMayDepend)
		}
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	if vote && !r.inSync(it.Partition) { // see vote
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	rows, result := rowsIn(it), copyResult{}
	for i := 0; i < rows.len() && result.refusal == 0; i++ {
		ref, in := rows.ref(it.Ref(), i), rows.at(i)
		switch own, err := r.store.Look(ref); {
		case err != nil || r.leavesToSync(it.Partition, own, *in):
			if err != nil {
				r.Stats.Unreadable++
			}
			result.refusal = wire.FlagRefused
			if r.crossing.hasCrossed(from, it.ID) { // no other owner in this site gets it
				r.crossing.passOn(it, wire.FlagMayDepend)
			}
		case it.Has(wire.FlagMayDepend) && rep.Voids(own, *in):
			result.refusal = wire.FlagRefused
		case !vote && r.bufferDelta(from, it, own, 0):
			return
		case rep.Lacks(own, *in) || !own.Resolves(*in):
			result.refusal = wire.FlagRefused | wire.FlagLacks
		case !vote:
			r.stageCopy(&result, rep, ref, it.ActorID, own, *in)
		case !r.stageVote(rep, ref, it.ActorID, own, *in):
			result.refusal = wire.FlagRefused | wire.FlagUncovered
		}
	}
	r.settle(from, it, result)
	for i := 0; i < rows.len() && result.refusal == 0 && len(r.buffer.deltas) > 0; i++ {
		r.buffer.releaseDeltas(r, rows.ref(it.Ref(), i).Key)
	}
}

// copyResult is what became of the rows in a copy.
type copyResult struct {
	refusal    wire.Flags // why nothing is stored; 0: all rows are
	concurrent bool       // a row has a sibling that the write had not seen
	precedes   bool       // and that may be older; see local.mayPrecede
	fresh      bool       // such a row brought a new dot
}

// stageCopy stages the merge of an actor's row into the local one, adds to result, and returns the merged row.
func (r *responder) stageCopy(
	result *copyResult, rep *causal.Replica, ref wire.Ref, actor causal.Actor, own, in causal.Row,
) causal.Row {
	a := r.stageMerge(rep, ref, own, in)
	if r.concurrent(ref.Key, &a, actor, in) || r.proposals.holds(ref.Key) {
		result.concurrent, result.fresh = true, result.fresh || len(a.Fresh) > 0
		result.precedes = result.precedes || r.proposals.holds(ref.Key) ||
			r.mayPrecede(ref.Partition, a.Row, actor, in.Vector)
	}
	return a.Row
}

// settle stores or drops the staged rows of a copy, and answers it.
//
// Invariant: a refused copy leaves nothing behind. A coordinator voids a proposal whose copies were all refused.
func (r *responder) settle(from ring.NodeID, it *wire.Message, result copyResult) {
	if result.refusal != 0 {
		r.unstage()
	}
	r.grants.beginCopy(from, it.Partition, it.Flags)
	r.commit()
	r.grants.endCopy()
	if result.refusal == 0 && r.crossing.hasCrossed(from, it.ID) {
		r.crossing.passOn(it, wire.FlagPassedOn)
	}
	switch {
	case result.refusal&wire.FlagLacks != 0:
		r.onIncomplete(from, it)
	case result.refusal != 0 || !result.concurrent:
		r.acknowledge(from, it, result.refusal)
	case it.ID == 0 && result.fresh:
		r.Stats.Conflicts++ // the coordinator will not hear of it
	case !result.precedes:
		r.Stats.Conflicts++
		r.acknowledge(from, it, 0)
	default:
		r.acknowledge(from, it, wire.FlagUncovered)
	}
}

// vote stores a conditional write or refuses it, and reports which; see stageVote. A replica that is not in sync may
// have lost the value that would fail the condition, so it never accepts.
func (r *responder) vote(rep *causal.Replica, ref wire.Ref, actor causal.Actor, row, in causal.Row) bool {
	ok := r.inSync(ref.Partition) && r.stageVote(rep, ref, actor, row, in)
	r.commit()
	return ok
}

// onFlush stores a range tombstone.
func (r *responder) onFlush(from ring.NodeID, it *wire.Message) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() {
		if it.ID != 0 {
			r.out.send(from, wire.MsgAck, it.ID).Flags = wire.FlagRefused
		}
		return
	}
	r.grants.noteCopy(from, it.Partition, it.ActorID, it.Flags)
	r.grants.beginCopy(from, it.Partition, it.Flags)
	Drop(r.store, rep, it.Partition, it.Dot, it.Clock)
	r.grants.endCopy()
	if r.crossing.hasCrossed(from, it.ID) {
		r.crossing.passOn(it, wire.FlagPassedOn)
	}
	r.acknowledge(from, it, 0)
}

// acknowledge answers a copy, unless its ID is 0: then the sender does not wait.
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

// admit merges an incoming row into the local one and stores the result.
func (r *responder) admit(rep *causal.Replica, ref wire.Ref, row, in causal.Row) causal.Admitted {
	a := r.stageMerge(rep, ref, row, in)
	r.commit()
	return a
}

// concurrent reports whether the merge of an actor's row left it with a sibling that it had not seen. These do not
// count:
//   - a value that arrived first but was written later: it has seen the row, or has the same actor;
//   - a value that has expired on every node: owners garbage-collect it at different moments;
//   - other elements of the same collection.
func (r *responder) concurrent(key []byte, a *causal.Admitted, actor causal.Actor, in causal.Row) bool {
	if !a.Uncovered {
		return false
	}
	if in.Large() && a.Row.Large() { // conservative, but examines no element
		return a.Row.Elements.HasSiblings()
	}
	if in.Large() {
		in = in.Flat()
	}
	at := r.expiredForAll(key)
	if a.Row.AnySibling(in.Versions, actor, in.Vector, at) {
		return true
	}
	elements := in.Delta != nil && in.Delta.Kind.Element() ||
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
