package coord

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// When an owner forwards a write, the coordinator sends the row back with the result. The forwarding owner stores it
// as the second copy, which saves a round trip.

// answerWithRow ends a write that another owner forwarded, if two copies are a quorum, and reports whether it did. The
// remaining owners get copies that no client waits for. f says what the forwarding owner does if it holds a value that
// the write had not seen: with FlagConditional it stores nothing and continues the vote, with FlagComplete it does
// nothing special, and with neither it retries the write.
func (d *decider) answerWithRow(
	op *wire.Op, o origin, owners []ring.NodeID, res *wire.Result, rows rowSet, f wire.Flags,
) bool {
	if !o.takesCopy || o.orphan || !d.view.up[o.from] || !slices.Contains(owners, o.from) ||
		d.grants.Quiet(op.Partition, false) {
		return false
	}
	vote := f == wire.FlagConditional
	if quorum(d.cfg.W, owners) > 2 || vote && (d.view.voteQuorum(owners) > 2 || !d.inSync(op.Partition)) ||
		d.view.preferredPeer(op.Partition, owners) >= 0 { // the preferred coordinator must be among the W
		return false
	}
	if vote && hasDeletion(rows.one) {
		return false
	}
	rows.one, _ = wireForm(rows.one, vote, d.cfg.HeavyFrom)
	d.out.sendWritten(op, &o, res, &rows, f)
	for _, owner := range owners {
		if owner != o.from && d.view.acceptsCopy(owner, op.Partition) {
			d.out.sendCopy(owner, 0, op, &rows, f&wire.FlagConditional)
		}
	}
	return true
}

// hasDeletion reports whether a row holds a deletion. The forwarding owner cannot decide a vote on one. It may still
// have the deletion of an earlier value, and would take that for a rival. Only the coordinator knows which deletions it
// has seen and collected. The new one could also be collected before a large result has arrived.
func hasDeletion(row causal.Row) bool {
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return v.IsDeletion() })
}

// delegatesVote reports whether the vote on a group that has written only the given row may go through answerWithRow.
// After a refusal the forwarding owner continues the group, so the operation and the row must describe all of it: it
// has touched one key, and created that with one dot. An earlier release would continue it as a single command.
func (d *decider) delegatesVote(p *operation, row causal.Row) bool {
	g := p.group
	return len(g.keys) == 1 && len(g.dots) == 1 && g.creates && !d.eval.runner.Space.Compares && !row.HasTrees() &&
		p.op.Lock == 0 && !p.origin.long.known && d.Levels.Supports(p.origin.from, ring.Level3)
}

// adoptGroup gives a forwarded operation the state that its coordinator had after writing the row; see delegatesVote.
func (p *operation) adoptGroup(row causal.Row) {
	p.beginGroup()
	g := p.group
	g.keys = append(g.keys, wire.KeyRow{Slot: p.op.Slot, Key: p.op.Key})
	g.wrote, g.dots = append(g.wrote, true), append(g.dots, p.attempt.dot)
	g.creates, g.delegated, p.attempt.rows = true, true, oneRow(detached(row))
}

// newestOf is an actor's newest dot in a row: the one just written, if the row has other elements too.
func newestOf(actor causal.Actor, row causal.Row) (d causal.Dot) {
	if row.Large() {
		return causal.Dot{Actor: actor, Seq: row.Vector.Of(actor)}
	}
	for i := range row.Versions {
		if x := row.Versions[i].Dot; x.Actor == actor { // versions are sorted
			d = x
		}
	}
	return d
}

// onWritten stores the row that came with a result. It does so even if the replica has started a full sync meanwhile:
// the row survives the sync like the rest of the replica, and the client gets a definite reply.
func (f *forwarder) onWritten(p *operation, it *wire.Message) step {
	op, vote := p.op, it.Has(wire.FlagConditional)
	rep := f.store.Replica(op.Partition)
	row, err := f.store.Look(op.Ref())
	if rep == nil || err != nil || !f.responder.useReserve(max(it.Row.Size(), op.Size())) {
		return p.finish(uncertain(1, 2))
	}
	f.grants.noteActor(p.forward.target, op.Partition, it.ActorID)
	p.result = *it.Result
	if p.moved || it.Row.Delta != nil { // the result may outlast the frame
		p.result.Value = bytes.Clone(it.Result.Value)
	}
	if !vote && it.Row.Delta != nil && f.responder.bufferDelta(p.forward.target, &wire.Message{
		Kind: wire.MsgWrite, Partition: op.Partition, Slot: op.Slot, Key: op.Key, ActorID: it.ActorID, Row: it.Row,
		Flags: it.Flags & wire.FlagComplete,
	}, row, p.id) {
		return stepWait // for deltaApplied, which may have run already
	}
	f.eval.writer = op.ClientID
	defer func() { f.eval.writer = 0 }()
	in := it.Row
	if it.Has(wire.FlagShared) && len(in.Versions) == 1 {
		v := in.Versions[0]
		v.Payload = op.Args[0]
		in.Versions = append(f.eval.runner.Rules.Arena.Versions(1), v)
	}
	if vote {
		if !p.moved && f.responder.vote(rep, op.Ref(), it.ActorID, row, in) {
			return p.finish(p.result)
		}
		f.retains = true // the result points into the frame
		p.attempt.conditional, p.attempt.dot = true, newestOf(it.ActorID, in)
		if op.Code.Spans() {
			p.adoptGroup(in)
		}
		return stepRetry
	}
	if a := f.responder.admit(rep, op.Ref(), row, in); f.responder.concurrent(p.op.Key, &a, it.ActorID, in) {
		f.Stats.Conflicts++
		if !it.Has(wire.FlagComplete) && f.mayPrecede(op.Partition, a.Row, it.ActorID, in.Vector) {
			p.result.Value = bytes.Clone(it.Result.Value)
			p.attempt.dot = newestOf(it.ActorID, in)
			return stepRetry
		}
	}
	return p.complete()
}

// awaitsDelta and deltaApplied implement deltaWaiters.
func (m *Machine) awaitsDelta(id uint64) bool { return m.ops.find(id) != nil }

func (m *Machine) deltaApplied(id uint64, delta *wire.Message, row *causal.Row) {
	p := m.ops.find(id)
	m.guardOperation(p, func() { m.takeSteps(p, m.afterDelta(p, delta, row)) })
}

// afterDelta is the next step of a forwarded write whose delta has been applied; see deltaWaiters.
func (l *local) afterDelta(p *operation, delta *wire.Message, row *causal.Row) step {
	now := expiryTime(l, l.wall(), p.op)
	switch {
	case row == nil:
		return p.finish(uncertain(1, 2))
	case !delta.Has(wire.FlagComplete) && contested(*row, delta.Row, causal.Dot{Actor: delta.ActorID}, now) &&
		l.mayPrecede(p.op.Partition, *row, delta.ActorID, delta.Row.Vector):
		p.attempt.dot = newestOf(delta.ActorID, delta.Row)
		return stepRetry
	}
	return p.complete()
}
