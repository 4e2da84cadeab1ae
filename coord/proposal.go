package coord

import (
	"slices"

	"shoal/internal/invariant"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// A stored write spreads by repair, and an overwrite cannot be withdrawn. So a group that could not undo a lost vote
// issues its dots and sends its rows, but does not store them until another owner has. Meanwhile its proposal holds the
// written keys on this node:
//   - Other writes wait. A later dot on the same key would claim to have seen the proposal.
//   - Votes on rival writes are refused, because this node has voted for its own.
//   - No lease answers a read, and reads by peers wait, because other owners may have the proposal already.
//
// The proposal ends in one of three ways; see proposer.resolve.

// proposer begins and ends proposals.
type proposer struct {
	*local
	view      *View
	eval      *Evaluator
	leases    *Leases
	writer    *writer
	responder *responder

	contended contendedKeys
}

// defers reports whether a group that is voted on stores its changes only after the vote.
//
// Without WATCH it does not if a lost vote hides nothing, because it only creates or only deletes keys. Nor does it if
// it writes a collection, as the scripts of job queues do: they all use the same keys, and holding those would allow
// one script per round trip.
//
// Other groups can queue up in the same way, for example on a counter that all of them increment. They are then stored
// first too, but only by a preferred coordinator that has no reason to expect a rival.
//
// A compare-and-swap is always deferred: its clients expect contention, and rely on a loser leaving nothing.
func (x *proposer) defers(p *operation, changes []types.Change) bool {
	s := &x.eval.runner.Space
	if s.Swaps {
		return true
	}
	collection := func(c types.Change) bool { return isCollection(c.After, s.Now()) }
	if !s.Compares && (s.Creates() || s.Removes() || slices.ContainsFunc(changes, collection)) {
		return false
	}
	if p.group.queued {
		x.contended.add(changes, x.now+x.cfg.Timeout)
	}
	return !x.contended.has(changes, x.now) || x.view.mayBeStale(p.op.Partition, p.owners)
}

// hold makes a proposal of a group's changes, and returns its rows.
func (x *proposer) hold(p *operation, changes []types.Change) []wire.KeyRow {
	g := p.group
	for i := range changes {
		c := &changes[i]
		c.After = detached(c.After)
		if len(g.collected) > 0 {
			c.After.Vector = c.After.Vector.Join(g.collected)
		}
		if x.cfg.Proposed != nil {
			x.cfg.Proposed(p.op.Ref().WithKey(c.Key), c.After, c.Dots)
		}
	}
	rows := changedRows(p.op, changes)
	g.events = x.eval.runner.Space.Events
	p.attempt.proposal = &proposal{partition: p.op.Partition, dots: g.dots}
	x.proposals.add(p.attempt.proposal, rows)
	return rows
}

// resolve ends a proposal whose vote is over, and reports whether it was stored.
//   - If another owner has it, it cannot be taken back. This node stores it too, and goes on as after any vote.
//   - If every copy was refused, it exists nowhere. Its dots are marked as processed, and the group is evaluated again.
//   - Otherwise nobody knows, and it is abandoned.
func (x *proposer) resolve(p *operation) (next step, stored bool) {
	vote, rep := p.attempt.proposal, x.replicaOf(p.op.Partition)
	p.attempt.proposal = nil
	x.proposals.remove(vote, p.attempt.rows.list)
	// Equal counts prove that no owner has the write, but only if no copy is refused twice.
	if invariant.Enabled {
		invariant.Check(vote.refusals <= vote.copies, "each copy of a proposal is answered at most once")
	}
	accepted := vote.accepted || p.write.state() == roundReached ||
		rep != nil && slices.ContainsFunc(vote.dots, rep.Clock.Contains)
	switch {
	case accepted && x.commit(p):
		return x.writer.conclude(p), true
	case !accepted && vote.copies == vote.refusals && rep != nil:
		return x.void(p), false
	}
	counted := p.self >= 0 && p.write.acked.has(p.self)
	stored = !x.abandon(p) && x.commit(p)
	if accepted && !counted { // the other owners are a quorum without this node
		return x.writer.conclude(p), stored
	}
	return p.finish(status(wire.Uncertain)), stored
}

// commit stores a proposal as the other owners do, because repair may have changed its rows meanwhile. It reports false
// if this node has lost its replica or one of the rows.
func (x *proposer) commit(p *operation) bool {
	rep, a := x.replicaOf(p.op.Partition), &p.attempt
	if rep == nil {
		return false
	}
	for i := range a.rows.list {
		ref := a.rows.ref(p.op.Ref(), i)
		own, err := x.store.Look(ref)
		if err != nil {
			x.Stats.Unreadable++
			x.responder.unstage()
			return false
		}
		if x.responder.stageMerge(rep, ref, own, a.rows.list[i].Row).Lacks {
			x.responder.stageMerge(rep, ref, own, a.full.list[i].Row)
		}
	}
	x.eval.writer = p.op.ClientID
	x.responder.commit()
	x.eval.writer = 0
	if x.sites.others != nil {
		x.eval.crossing.send(p.op, new(a.rows))
	}
	*x.eval.events = append(*x.eval.events, p.group.events...)
	if p.write.acked.count() >= quorum(x.cfg.R, p.owners) && p.write.state() == roundReached {
		x.noteReplicated(p)
	}
	return true
}

// noteReplicated lets a lease answer reads of the rows that R owners have accepted, including the reads that waited.
func (x *proposer) noteReplicated(p *operation) {
	for _, sent := range p.attempt.rows.list {
		row, err := x.store.Look(sent.In(p.op.Partition))
		if err == nil && sent.Row.Vector.CoversAll(row.Vector) {
			x.leases.noteReplicated(p.op.Partition, sent.Key, &row)
		}
	}
}

// void ends a proposal that no owner has stored. The operation continues as one that has written nothing.
func (x *proposer) void(p *operation) step {
	g, votes := p.group, p.attempt.votes+1
	x.store.Mark(p.attempt.rows.ref(p.op.Ref(), 0), g.dots) // a gap in the clocks would stop garbage collection
	p.attempt, p.result = attempt{votes: votes}, wire.Result{}
	g.dots, g.wrote, g.watched, g.events = nil, nil, nil, nil
	if !p.write.conflict {
		return p.finish(status(wire.NoReplicas))
	}
	x.Stats.LostVotes++
	if votes > maxVotes {
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errOutvoted})
	}
	if p.self < 0 || p.moved {
		return stepRestart
	}
	return stepReread
}

const errOutvoted = "other nodes wrote the keys during every attempt, and nothing was written"

// abandon leaves a proposal unstored although other owners may have it, as if this node had crashed and lost it. It
// reports false if the disk does not allow that.
//
// The replica takes a new actor ID, so that its later writes do not claim to have seen the proposal. The dots reach it
// by repair if they exist anywhere; otherwise the retirement of the old actor closes the gap.
func (x *proposer) abandon(p *operation) bool {
	part := p.op.Partition
	x.leases.doubt(part)
	rep := x.store.Replica(part)
	return rep == nil || rep.ActorID != p.attempt.dot.Actor || x.store.Renew(part) == nil
}

// resolveProposal ends an operation's proposal, continues what waited for it, and returns the operation's next step.
func (m *Machine) resolveProposal(p *operation) step {
	vote := p.attempt.proposal
	next, stored := m.decider.proposer.resolve(p)
	for i := range vote.reads {
		m.respondGuarded(func() { m.responder.onRead(vote.reads[i].from, &vote.reads[i].request) })
	}
	for _, id := range vote.waiting {
		if waiter := m.ops.find(id); waiter != nil && waiter.phase == phaseHeld {
			if waiter.group != nil {
				waiter.group.queued = stored
			}
			m.advance(waiter, heldWait{&m.local}.resume(waiter))
		}
	}
	return next
}
