package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// writer handles phaseWrite and phaseWriteBack: it sends copies of stored rows and counts the acknowledgements.
type writer struct {
	*local
	view   *View
	out    *sender
	eval   *Evaluator
	leases *Leases
}

// start sends the write to all reachable owners. The local copy counts toward W.
func (w *writer) start(p *operation) step {
	a := &p.attempt
	p.timer.hedgeAt = min(p.timer.hedgeAt, w.now+w.hedger.delay(w.cfg.Hedge)) // a large read may have postponed it
	p.write = p.write.next()
	w.setQuorum(p)
	if !a.conditional || w.inSync(p.op.Partition) {
		p.write.acked.add(p.self)
	}
	if p.op.Code == wire.OpFlush {
		for i, owner := range p.owners {
			if w.view.acceptsCopy(owner, p.op.Partition) {
				w.copyTo(p, i)
			}
		}
		return w.progress(p)
	}
	a.encode(w.cfg.HeavyFrom)
	w.broadcast(p)
	return w.progress(p)
}

// setQuorum sets how many copies the write needs. The preferred coordinator must hold one of them.
func (w *writer) setQuorum(p *operation) {
	q := &p.write
	q.need, q.required = quorum(w.cfg.W, p.owners), 0
	if p.attempt.conditional {
		q.need = w.view.voteQuorum(p.owners)
	}
	if at := w.view.preferredPeer(p.op.Partition, p.owners); at >= 0 {
		q.required.add(at)
	}
}

// broadcast sends the first copies. Only as many owners as the quorum needs are asked to acknowledge; another is asked
// if one fails or is slow. For a large row all are asked, so that it is never sent twice, and for a proposal, whose
// fate depends on every copy.
func (w *writer) broadcast(p *operation) {
	q, rows := &p.write, &p.attempt.rows
	want, chosen := q.need-q.acked.count()-q.required.count(), q.required
	if w.out.extend(p, rows.size()) || p.attempt.proposal != nil {
		want = len(p.owners)
	}
	for i, owner := range p.owners { // prefer owners that get a frame in this tick anyway
		if want > 0 && !chosen.has(i) && w.out.awaitedBy(owner) && w.view.acceptsCopy(owner, p.op.Partition) &&
			!w.view.lags(owner) {
			chosen.add(i)
			want--
		}
	}
	w.view.inTurn(p, func(i int) bool {
		if !w.view.hasSpace(p.owners[i]) {
			return true
		}
		if want > 0 && !chosen.has(i) {
			chosen.add(i)
			want--
		}
		id := uint64(0)
		if chosen.has(i) {
			id = p.id
			p.askToStore(i)
		}
		w.out.sendCopy(p.owners[i], id, p.op, rows, p.copyFlags())
		return true
	})
	rows.entry = nil
}

// startWriteBack sends the rows that a read is about to return to the owners that decider.confirm found stale.
func (w *writer) startWriteBack(p *operation) step {
	w.out.sendRepairs(p, p.write.asked, p.id, p.attempt.rows)
	w.out.extend(p, p.outgoing(p.attempt.rows).size())
	return w.progress(p)
}

// copyMore asks up to n more owners to store the write, and returns how many it asked. Owners whose disks are known to
// be full are skipped unless evenFull is set.
func (w *writer) copyMore(p *operation, n int, evenFull bool) int {
	sent, size := 0, 0
	w.view.inTurn(p, func(i int) bool {
		if sent < n && p.write.untried(i) && (evenFull || w.view.hasSpace(p.owners[i])) {
			if size = w.copyTo(p, i); size < 0 {
				return false
			}
			sent++
		}
		return sent < n
	})
	if sent > 0 {
		w.out.extend(p, size)
	}
	return sent
}

// copyTo asks one owner to store the write. It returns the size of the copy in bytes, or -1 if it cannot be made.
func (w *writer) copyTo(p *operation, at int) int {
	rep, a := w.store.Replica(p.op.Partition), &p.attempt
	if rep == nil || rep.Syncing && rep.Learner == causal.NoLearner {
		return -1
	}
	if p.op.Code == wire.OpFlush {
		it := w.out.send(p.owners[at], wire.MsgFlush, p.id)
		it.Partition, it.ActorID, it.Dot = p.op.Partition, p.flush.dot.Actor, p.flush.dot
		it.Clock = new(p.flush.clock.Clone())
		p.write.asked.add(at)
		return 0
	}
	rows, err := w.eval.rowsToSend(p)
	if err != nil {
		return -1
	}
	if p.wrote() && !a.conditional && !a.retried && gainedSibling(rows.one, a.dot, w.expiredForAll(p.op.Key)) &&
		w.mayPrecede(p.op.Partition, rows.one, a.dot.Actor, nil) {
		p.write.conflict = true // the receiver cannot tell that the write had not seen all of this row
	}
	w.out.sendRows(p.owners[at], p.id, p.op, p.outgoing(rows)).Flags = p.copyFlags() | p.heavyFlag(&w.cfg, rows)
	p.askToStore(at)
	return p.outgoing(rows).size()
}

// askToStore records that an owner was sent a copy that it must answer.
func (p *operation) askToStore(at int) {
	p.write.asked.add(at)
	if p.attempt.proposal != nil {
		p.attempt.proposal.copies++
	}
}

func (w *writer) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	q, at := &p.write, slices.Index(p.owners, from)
	switch {
	case it.Kind == wire.MsgAck && at >= 0 && q.asked.has(at):
		return w.onAck(p, at, it)
	case it.Kind == wire.MsgAck && at < 0:
		state := fallbackHolds
		if it.Has(wire.FlagRefused) {
			state = fallbackDone
		}
		if q.settle(from, state) {
			return w.progress(p)
		}
	case isRows(it) && at >= 0 && p.phase == phaseWriteBack:
		// A late answer to the read round counts if that owner holds exactly what is being written back.
		holds := p.read.digests[at]
		if !it.Has(wire.FlagSame) {
			holds = rowsIn(it).digest()
		}
		if !it.Has(wire.FlagRefused) && holds == q.digest {
			q.acked.add(at)
			return w.progress(p)
		}
	}
	return stepWait
}

func (w *writer) onAck(p *operation, at int, it *wire.Message) step {
	q := &p.write
	q.asked.drop(at)
	if vote := p.attempt.proposal; vote != nil && it.Has(wire.FlagRefused) {
		vote.refusals++
	} else if vote != nil {
		vote.accepted = true
	}
	if it.Has(wire.FlagLacks) {
		w.view.markLagging(p.owners[at]) // ask others first until it has caught up
		if w.resendInFull(p, at) {
			return stepWait
		}
	}
	if it.Has(wire.FlagRefused) {
		q.required.drop(at)
		q.refused.add(at)
		if !w.view.hasSpace(p.owners[at]) {
			q.diskFull.add(at)
		}
	} else {
		q.acked.add(at)
	}
	if it.Has(wire.FlagUncovered) && p.phase == phaseWrite {
		w.Stats.Conflicts++
		q.conflict = true
	}
	return w.progress(p)
}

// resendInFull sends full state to an owner that could not apply a delta or a summary, and reports whether it did. Full
// state has no predecessors, so an owner asks for it at most once.
func (w *writer) resendInFull(p *operation, at int) bool {
	if p.group == nil && p.phase == phaseWrite { // the other owners still get the delta
		if p.attempt.full != nil {
			w.out.sendRows(p.owners[at], p.id, p.op, *p.attempt.full).Flags = p.copyFlags()
			p.write.asked.add(at)
		}
		return p.attempt.full != nil
	}
	p.found.needFull = true
	p.attempt.useFullState()
	size := w.copyTo(p, at)
	if size >= 0 {
		w.out.extend(p, size)
	}
	return size >= 0
}

// onDown also forgets the peer's acknowledgement: it may have lost its last second of writes, and be in sync again
// before this write is acknowledged.
func (w *writer) onDown(p *operation, peer ring.NodeID) step {
	q := &p.write
	if at := slices.Index(p.owners, peer); at >= 0 {
		q.required.drop(at)
		q.asked.drop(at)
		q.acked.drop(at)
	} else if !q.settle(peer, fallbackDone) {
		return stepWait
	}
	return w.progress(p)
}

// progress ends the round when the quorum is reached or out of reach.
func (w *writer) progress(p *operation) step {
	w.recruit(p)
	if invariant.Enabled {
		p.write.check(len(p.owners), p.self, p.write.held())
	}
	switch state := p.write.state(); {
	case state == roundWaiting:
		return stepWait
	case p.attempt.proposal != nil:
		if state != roundReached && (p.write.asked != 0 || state == roundFailed && w.expectsOwner(p)) {
			return stepWait
		}
		return stepResolve
	case state == roundReached:
		return w.onQuorum(p)
	case state == roundConflict && p.attempt.conditional && p.forward.tries+p.attempt.votes < maxVotes:
		p.attempt.votes++
		return stepRetry
	case w.expectsOwner(p):
		return stepWait
	case p.phase == phaseWriteBack && !w.cfg.Strict:
		w.Stats.SloppyReads++
		return p.finish(p.result)
	}
	return w.expire(p)
}

// expectsOwner reports whether a round that lacks a quorum should wait for an owner to reconnect or take over.
func (w *writer) expectsOwner(p *operation) bool {
	return w.now < p.origin.deadline &&
		(p.phase == phaseWrite && w.view.inGracePeriod(p.owners) || w.view.expectsTakeover(p))
}

// conclude continues a round whose proposal has ended, either by its votes or at its deadline.
func (w *writer) conclude(p *operation) step {
	if w.now >= p.origin.deadline && p.write.state() != roundReached {
		return w.expire(p)
	}
	return w.progress(p)
}

// recruit asks more nodes if the open requests cannot complete the quorum: first owners, then fallbacks.
func (w *writer) recruit(p *operation) {
	q := &p.write
	// A coordinator that lost its position and got it back still has the write, or has synced it from owners that did.
	// Its vote does not count again, because others may have voted without it meanwhile.
	if p.moved && p.phase == phaseWrite && !p.attempt.conditional && p.self >= 0 && w.replicaOf(p.op.Partition) != nil {
		q.acked.add(p.self)
	}
	if q.diskFull&^q.retried != 0 { // a large value can be in transit for longer than a disk stays full
		for i, owner := range p.owners {
			if (q.diskFull &^ q.retried).has(i) && w.view.hasSpace(owner) {
				q.retried.add(i)
				q.refused.drop(i)
			}
		}
	}
	if short := q.missing(); short > 0 {
		short -= w.copyMore(p, short, false)
		if short > 0 && p.phase == phaseWrite && p.op.Code.Keyed() {
			w.sendHints(p, short)
			if !w.view.inGracePeriod(p.owners) {
				w.copyMore(p, q.missing(), true) // they may have space by now
			}
		}
	}
}

// onQuorum continues after the quorum has the write.
func (w *writer) onQuorum(p *operation) step {
	// A hint is not checked against the owner's row, so it cannot stand for a vote.
	if invariant.Enabled {
		voted, majority := p.attempt.conditional && p.phase == phaseWrite, p.write.acked.count() > len(p.owners)/2
		invariant.Check(!voted || majority, "a conditional write wins by a majority of owners")
	}
	switch {
	case p.write.conflict && p.wrote() && !p.attempt.retried && !p.attempt.conditional:
		return stepRetry
	case p.group != nil && len(p.group.watched) > 0:
		p.group.won, p.origin.known = true, p.knownToFirst()
		return stepRetry
	case p.op.Code == wire.OpFlush && w.sites.readsAtHome():
		return stepConfirm
	case p.phase == phaseWrite && p.write.acked.count() >= quorum(w.cfg.R, p.owners):
		w.leases.confirm(p.op.Key, p.leaseTag)
	}
	return p.finish(p.result)
}

// hedge asks one more owner. If all have been asked, it waits for half the timeout before it sends a hint: the slow
// owners do not know of a hinted write, and could form a read quorum without it.
func (w *writer) hedge(p *operation) {
	w.view.markAllLagging(p.owners, p.write.asked)
	if w.copyMore(p, 1, false) > 0 || p.phase == phaseWriteBack {
		return
	}
	if half := p.timer.begun + w.cfg.Timeout/2; w.now < half {
		p.timer.hedgeAt = half
	} else {
		w.sendHints(p, 1)
	}
}

const errUnconfirmed = "the value could not be confirmed by enough owners in time"

// expire fails the round. A read does not return a value that fewer than R owners hold: a later read could miss it.
func (w *writer) expire(p *operation) step {
	if p.attempt.proposal != nil {
		return stepResolve
	}
	if p.phase == phaseWriteBack {
		return p.finish(wire.Result{Status: wire.ClusterDown, Err: errUnconfirmed})
	}
	return p.finish(uncertain(p.write.held().count(), p.write.need))
}
