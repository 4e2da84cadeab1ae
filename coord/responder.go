package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// responder is this node as an owner that others coordinate: it tells what it holds, takes copies in, and votes on
// claims. It counts no quorum and runs no command.
type responder struct {
	*local
	view      *View
	out       *sender
	promises  *Grants
	parts     *Parts
	held      heldWrites // differences that came too early
	stripped  int64      // until when, ms, no reference is answered: see mayRefer
	overdrawn int        // see lastCopy
	refused   refusals   // see Parts.mayFollow

	// A difference that is held may be the outcome of a write that was forwarded from here.
	forwarded *waiting
	released  func(p *pending, outcome *wire.Item, row *causal.Row)
}

// onRead answers what this node holds of a key.
func (r *responder) onRead(from ring.NodeID, it *wire.Item) {
	if r.promises.postpone(from, it.Partition, it) {
		return
	}
	answer := r.out.send(from, wire.ItemRow, it.ID)
	rep := r.replicaOf(it.Partition)
	if rep == nil {
		r.answerHint(it, answer)
		return
	}
	row, err := r.store.Look(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
		answer.Flags = wire.FlagRefused
		return
	}
	if r.whole(it.Partition) {
		answer.Flags |= wire.FlagInSync
	}
	if row.Digest() == it.Digest {
		answer.Flags |= wire.FlagSame
		return
	}
	if row.Large() && it.Has(wire.FlagHandedOver) && r.view.Leads(it.Partition) {
		answer.Flags = wire.FlagRefused | wire.FlagHandedOver
		return
	}
	if r.mayRefer(it) {
		answer.Flags |= r.cfg.weight(row, nil)
		row = row.Reference()
	}
	answer.Row = r.out.whole(row)
	if !rep.Flushed.IsZero() { // where no row is, no vector can say that the reader's values were dropped
		dropped := rep.Flushed.Clone()
		answer.Clock, answer.Flags = &dropped, answer.Flags|wire.FlagFlushed
	}
}

// answerHint answers a read at a node that is no owner from what it keeps for owners. It never counts towards R.
func (r *responder) answerHint(it, answer *wire.Item) {
	if r.ring == nil || int(it.Partition) >= r.ring.Q || r.ring.Position(it.Partition, r.cfg.Self) >= 0 {
		answer.Flags = wire.FlagRefused
		return
	}
	row, err := r.store.Hint(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
		answer.Flags = wire.FlagRefused
		return
	}
	if row.Digest() == it.Digest {
		answer.Flags = wire.FlagSame
		return
	}
	answer.Row = row
}

// onReadAll answers what this node holds of several keys.
func (r *responder) onReadAll(from ring.NodeID, it *wire.Item) {
	if r.promises.postpone(from, it.Partition, it) {
		return
	}
	answer := r.out.send(from, wire.ItemRowAll, it.ID)
	rep, look := r.replicaOf(it.Partition), r.store.Look
	if rep == nil {
		if r.ring == nil || int(it.Partition) >= r.ring.Q || r.ring.Position(it.Partition, r.cfg.Self) >= 0 {
			answer.Flags = wire.FlagRefused
			return
		}
		look = r.store.Hint
	}
	rows := slices.Clone(it.Rows)
	for i := range rows {
		var err error
		if rows[i].Row, err = look(it.Ref().Beside(rows[i].Key)); err != nil {
			r.Stats.Unreadable++
			answer.Flags = wire.FlagRefused
			return
		}
	}
	if rep != nil && r.whole(it.Partition) {
		answer.Flags |= wire.FlagInSync
	}
	if digestAll(rows) == it.Digest {
		answer.Flags |= wire.FlagSame
		return
	}
	if slices.ContainsFunc(rows, isLarge) && it.Has(wire.FlagHandedOver) && r.view.Leads(it.Partition) {
		answer.Flags = wire.FlagRefused | wire.FlagHandedOver
		return
	}
	if r.mayRefer(it) {
		answer.Flags |= r.cfg.weight(causal.Row{}, rows)
		rows = references(rows)
	}
	answer.Rows = flat(rows)
	if rep != nil && !rep.Flushed.IsZero() {
		dropped := rep.Flushed.Clone()
		answer.Clock, answer.Flags = &dropped, answer.Flags|wire.FlagFlushed
	}
}

// onClockRead answers what this node has processed of a partition.
func (r *responder) onClockRead(from ring.NodeID, it *wire.Item) {
	answer := r.out.send(from, wire.ItemClock, it.ID)
	rep := r.replicaOf(it.Partition)
	if rep == nil {
		answer.Flags = wire.FlagRefused
		return
	}
	clock := rep.Clock.Clone()
	answer.Clock = &clock
	if r.whole(it.Partition) {
		answer.Flags = wire.FlagInSync
	}
}
