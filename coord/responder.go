package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// responder is this node as a replica for other coordinators: it reports its rows, stores copies, and votes on
// conditional writes. It counts no quorum, runs no command and sees no operation.
type responder struct {
	*local
	election *Election
	view     *View
	out      *sender
	grants   *Grants
	crossing *crossing
	buffer   *CausalBuffer
	waiters  deltaWaiters
	locks    *lockTable

	staged      []stagedRow // see stage; empty between messages
	inFullUntil int64       // see maySummarize
	reserveUsed int         // see useReserve

	copies [prefetchWindow]shipping.Copy // scratch space of onEntries
}

// onRead answers a request for one row or several. A non-owner answers from its hints, which never count toward R.
func (r *responder) onRead(from ring.NodeID, it *wire.Message) {
	if r.grants.withhold(from, it.Partition, it) || r.proposals.delayRead(from, it, r.cfg.MaxPending) {
		return
	}
	answer, rep := r.out.send(from, wire.MsgRow, it.ID), r.replicaOf(it.Partition)
	if it.Kind == wire.MsgReadAll {
		answer.Kind = wire.MsgRowAll
	}
	if rep == nil && (r.ring == nil || int(it.Partition) >= r.ring.Q || r.owns(it.Partition)) {
		answer.Flags = wire.FlagRefused
		return
	}
	// The reader forwards the read instead, and it waits here. For MsgReadAll the key is nil, which means any key.
	if r.locks.active() && it.Has(wire.FlagHandedOver) && r.locks.stops(plainRead, it.Slot, it.Key, true) {
		answer.Flags = wire.FlagRefused | wire.FlagHandedOver
		return
	}
	rows, err := r.lookUp(it, rep == nil)
	if err != nil {
		r.Stats.Unreadable++
		answer.Flags = wire.FlagRefused
		return
	}
	if rep != nil && r.inSync(it.Partition) {
		answer.Flags = wire.FlagInSync
	}
	if rows.digest() == it.Digest {
		answer.Flags |= wire.FlagSame
		return
	}
	if rows.some(causal.Row.HasTrees) && it.Has(wire.FlagHandedOver) && r.election.Leads(it.Partition) {
		answer.Flags = wire.FlagRefused | wire.FlagHandedOver // see mayHandOver
		return
	}
	if r.maySummarize(it) {
		if rows.some(r.cfg.isHeavy) {
			answer.Flags |= wire.FlagHeavy
		}
		rows = rows.mapLarge(causal.Row.Summary)
	}
	r.out.attach(answer, rows)
	if rep != nil && !rep.Flushed.IsZero() { // an absent row has no vector to show that values were flushed
		answer.Clock, answer.Flags = new(rep.Flushed.Clone()), answer.Flags|wire.FlagFlushed
	}
}

// lookUp returns the rows that a read request asks for.
func (r *responder) lookUp(it *wire.Message, hints bool) (_ rowSet, err error) {
	look := Store.Look
	if hints {
		look = Store.Hint
	}
	if it.Kind == wire.MsgRead {
		row, err := look(r.store, it.Ref())
		return oneRow(row), err
	}
	rows := slices.Clone(it.Rows)
	for i := 0; i < len(rows) && err == nil; i++ {
		rows[i].Row, err = look(r.store, it.Ref().WithKey(rows[i].Key))
	}
	return rowList(rows), err
}

// onClockRead answers with the dots that this node has processed in a partition.
func (r *responder) onClockRead(from ring.NodeID, it *wire.Message) {
	answer, rep := r.out.send(from, wire.MsgClock, it.ID), r.replicaOf(it.Partition)
	if rep == nil {
		answer.Flags = wire.FlagRefused
		return
	}
	answer.Clock = new(rep.Clock.Clone())
	if r.inSync(it.Partition) {
		answer.Flags = wire.FlagInSync
	}
	if !r.grants.Quiet(it.Partition, r.ring.OwnersOf(it.Partition)[0] == from) {
		answer.Flags |= wire.FlagRevealable
	}
}
