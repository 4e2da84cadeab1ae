package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The keys of a script depend on what it reads, so under concurrent writes no list of keys stays complete for a round
// trip. A multi-key operation therefore asks R-1 owners for their replica clocks instead of their rows. Every write
// that was acknowledged before is in one of those clocks or in the local one. Once the local clock covers the others,
// the operation runs once, on whatever keys it touches. The clocks are fixed when they are reported, so a replica that
// is behind catches up with them however many writes follow.

// barrier handles phaseBarrier. Every way out is stepDecide: with group.current if the barrier was passed, and
// otherwise to read a quorum key by key.
type barrier struct {
	*local
	view     *View
	buffer   *CausalBuffer
	requests clockRequests
}

// barrierState is what an operation has learned at the barrier.
type barrierState struct {
	clocks []ownerClock
	since  int64 // when the operation reached the barrier
	syncs  int   // incremental syncs that ended meanwhile
	// patient means that reading key by key has failed, so the operation waits here until its deadline.
	patient bool
}

// ownerClock is an owner's answer. The clock is shared between operations and must not be modified.
type ownerClock struct {
	at         int // the owner's position
	clock      *causal.Clock
	revealable bool // see wire.FlagRevealable
}

// maxBarrierSyncs is how many syncs an operation waits for. The first may have begun before the clocks were reported.
const maxBarrierSyncs = 2

const errCatchingUp = "the coordinator of the keys is still syncing from the other owners"

// barrierWorks reports whether clocks can show that the local replica is complete. One that is not in sync does not
// count toward R, and with full disks a write may rest on hints, which have no clock.
func (v *View) barrierWorks(p ring.Partition, owners []ring.NodeID) bool {
	return v.inSync(p) && !v.store.Full() && !v.mustReadAll(p, owners)
}

// start sends the first requests. As in a read round, the preferred coordinator is always asked.
func (b *barrier) start(p *operation) step {
	p.read = readRound{round: round{need: quorum(b.cfg.R, p.owners), fallbacks: p.read.fallbacks[:0]}}
	p.read.answer(p.self, true)
	p.group.keys, p.group.gaps = nil, gapState{} // no quorum was asked for the last keys that earlier rounds found
	state := &p.group.barrier
	*state = barrierState{since: b.now, patient: state.patient}
	if at := b.view.preferredPeer(p.op.Partition, p.owners); at >= 0 && !p.read.reached() {
		b.ask(p, at)
		if b.view.lags(p.owners[at]) {
			b.askMore(p, 1)
		}
	}
	return b.progress(p)
}

func (b *barrier) ask(p *operation, at int) {
	p.read.ask(at)
	b.requests.ask(p, p.owners[at])
}

// askMore asks up to n reachable owners that have not been asked yet.
func (b *barrier) askMore(p *operation, n int) {
	b.view.inTurn(p, func(i int) bool {
		if n > 0 && p.read.untried(i) {
			b.ask(p, i)
			n--
		}
		return n > 0
	})
}

func (b *barrier) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	q, at := &p.read, slices.Index(p.owners, from)
	if it.Kind != wire.MsgClock || at < 0 || !q.asked.has(at) {
		return stepWait
	}
	q.asked.drop(at)
	if it.Has(wire.FlagRefused) {
		q.refused.add(at)
	} else if !q.reached() { // a later answer would only give the replica more to catch up with
		q.answer(at, it.Has(wire.FlagInSync))
		state := &p.group.barrier
		state.clocks = append(state.clocks, ownerClock{at, it.Clock, it.Has(wire.FlagRevealable)})
	}
	return b.progress(p)
}

func (b *barrier) onDown(p *operation, peer ring.NodeID) step {
	q, at := &p.read, slices.Index(p.owners, peer)
	if at < 0 {
		return stepWait
	}
	q.asked.drop(at)
	q.answered.drop(at) // nothing can be synced from it any more
	q.inSync.drop(at)
	state := &p.group.barrier
	state.clocks = slices.DeleteFunc(state.clocks, func(c ownerClock) bool { return c.at == at })
	return b.progress(p)
}

func (b *barrier) progress(p *operation) step {
	q, rep := &p.read, b.replicaOf(p.op.Partition)
	switch {
	case rep == nil:
		return p.yield()
	case !b.view.barrierWorks(p.op.Partition, p.owners):
		return stepDecide
	case q.reached():
		return b.catchUp(p, rep)
	}
	b.askMore(p, q.missing())
	if q.asked == 0 {
		return stepDecide // a read round knows what to do without a quorum
	}
	return stepWait
}

// catchUp passes the barrier if the replica covers the reported clocks, and otherwise syncs from their owners. With a
// large backlog it is faster to read the operation's keys.
func (b *barrier) catchUp(p *operation, rep *causal.Replica) step {
	state := &p.group.barrier
	covered := true
	soon := state.syncs < maxBarrierSyncs*len(state.clocks) && (state.patient || b.now < state.since+b.cfg.syncWait())
	for _, c := range state.clocks {
		if !b.proposals.covers(p.op.Partition, &rep.Clock, c.clock) { // a group waits for a proposal on its keys
			covered = false
			soon = soon && b.buffer.Fetch != nil && b.buffer.Fetch(b.now, p.op.Partition, p.owners[c.at])
		}
	}
	if !covered && (soon || state.patient) {
		return stepWait
	}
	p.group.current = covered
	return stepDecide
}

// onSynced continues an operation after an incremental sync from a peer has ended.
func (b *barrier) onSynced(p *operation, peer ring.NodeID) step {
	if at := slices.Index(p.owners, peer); at >= 0 && p.read.answered.has(at) {
		p.group.barrier.syncs++
	}
	return b.progress(p)
}

func (b *barrier) hedge(p *operation) {
	b.view.markAllLagging(p.owners, p.read.asked)
	b.askMore(p, 1)
}

func (b *barrier) expire(p *operation) step {
	switch {
	case p.read.reached():
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errCatchingUp})
	case p.op.Code.Write():
		return p.finish(status(wire.NoReplicas))
	}
	return stepDecide // a read may go on without a quorum
}

// holders is the other owners whose clocks show that they hold the rows, and that no lease forbids revealing them.
func (s *barrierState) holders(rows []wire.KeyRow) (set ownerSet) {
	for _, c := range s.clocks {
		lacks := func(r wire.KeyRow) bool { return !c.clock.CoversVector(r.Row.Vector) }
		if c.revealable && !slices.ContainsFunc(rows, lacks) {
			set.add(c.at)
		}
	}
	return set
}
