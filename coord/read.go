package coord

import (
	"slices"

	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// reader handles phaseRead: it asks owners for their rows and merges the answers into the local rows.
type reader struct {
	*local
	view      *View
	out       *sender
	eval      *Evaluator
	responder *responder
}

// start sends the first requests. The preferred coordinator, which sees all writes, is always asked.
func (r *reader) start(p *operation) step {
	q, op := &p.read, p.op
	switch {
	case op.Code.Keyed() && !op.Code.Write() && op.ReadOne:
		q.need = 1
	case r.view.mustReadAll(op.Partition, p.owners):
		q.need = len(p.owners)
	case p.attempt.conditional:
		q.need = r.view.voteQuorum(p.owners)
	default:
		q.need = quorum(r.cfg.R, p.owners)
	}
	if p.self >= 0 && r.inSync(op.Partition) {
		q.answer(p.self, true)
	}
	if at := r.view.preferredPeer(op.Partition, p.owners); at >= 0 {
		r.ask(p, at)
		if r.view.lags(p.owners[at]) {
			r.askFaster(p)
		}
	}
	r.askMore(p, q.missing())
	return r.progress(p)
}

func (r *reader) ask(p *operation, at int) {
	p.read.ask(at)
	if p.needsClocks() {
		r.out.send(p.owners[at], wire.MsgClockRead, p.id).Partition = p.op.Partition
	}
	r.out.sendRead(p, p.owners[at])
}

// askFaster asks one more owner in addition to a lagging one, but not another lagging one: a cluster that is slow as a
// whole gets no extra requests.
func (r *reader) askFaster(p *operation) {
	r.view.inTurn(p, func(i int) bool {
		if p.read.asked.has(i) {
			return true
		}
		if !r.view.lags(p.owners[i]) {
			r.ask(p, i)
		}
		return false
	})
}

// askMore asks up to n reachable owners that have not been asked yet.
func (r *reader) askMore(p *operation, n int) {
	if n <= 0 {
		return
	}
	r.view.inTurn(p, func(i int) bool {
		if p.read.untried(i) {
			r.ask(p, i)
			n--
		}
		return n > 0
	})
}

func isRows(it *wire.Message) bool { return it.Kind == wire.MsgRow || it.Kind == wire.MsgRowAll }

// onReply merges an answer. A fallback's hints are merged too, but never count toward the quorum.
func (r *reader) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	q, at := &p.read, slices.Index(p.owners, from)
	switch {
	case it.Kind == wire.MsgClock && at >= 0 && q.asked.has(at) && !it.Has(wire.FlagRefused):
		q.clocks = append(q.clocks, ownerClock{at: at, clock: new(it.Clock.Clone())})
		return stepWait
	case !isRows(it):
		return stepWait
	case at >= 0 && q.asked.has(at):
		return r.onRows(p, at, it)
	case at >= 0 || !q.settle(from, fallbackDone):
		return stepWait
	case !it.Has(wire.FlagSame | wire.FlagRefused):
		if s := r.merge(p, it); s != stepWait {
			return s
		}
	}
	return r.progress(p)
}

// onRows processes an owner's answer.
func (r *reader) onRows(p *operation, at int, it *wire.Message) step {
	q := &p.read
	q.asked.drop(at)
	switch {
	case it.Has(wire.FlagRefused) && it.Has(wire.FlagHandedOver) && p.mayHandOver(p.owners[at]):
		return p.handOver(p.owners[at])
	case it.Has(wire.FlagRefused):
		q.refused.add(at)
		return r.progress(p)
	case !r.eval.resolves(p, it):
		p.found.needFull = true
		p.found.ahead.add(at)
		r.ask(p, at)
		return stepWait
	case !it.Has(wire.FlagSame):
		q.digests[at] = rowsIn(it).digest()
		if s := r.merge(p, it); s != stepWait {
			return s
		}
	}
	q.answer(at, it.Has(wire.FlagInSync))
	return r.progress(p)
}

func (r *reader) onDown(p *operation, peer ring.NodeID) step {
	if at := slices.Index(p.owners, peer); at >= 0 {
		p.read.asked.drop(at)
	} else if !p.read.settle(peer, fallbackDone) {
		return stepWait
	}
	return r.progress(p)
}

// progress ends the round when the quorum has answered or no more answers can come. Without a quorum, and unless
// Strict, the operation goes on if at least one in-sync owner answered.
func (r *reader) progress(p *operation) step {
	if invariant.Enabled {
		p.read.check(len(p.owners), p.self, p.read.answered)
		invariant.Check(p.read.inSync&^p.read.answered == 0, "only an owner that has answered counts toward R")
	}
	q, inTime := &p.read, r.now < p.origin.deadline
	if r.replicaOf(p.op.Partition) == nil && !p.onlyCompares(r.store) {
		return p.yield()
	}
	if q.reached() {
		if inTime && (r.seeksGap(p) || r.seeksOwnWrite(p)) {
			return stepWait
		}
		return stepDecide
	}
	if inTime {
		r.askMore(p, q.missing())
	}
	if q.asked != 0 || inTime && (r.view.inGracePeriod(p.owners) || r.view.expectsTakeover(p)) || q.awaitsHints() ||
		r.askForHints(p) {
		return stepWait
	}
	switch sloppy := !r.cfg.Strict && q.inSync != 0; {
	case p.op.Code.Write() && sloppy && inTime:
		p.early = false
	case p.op.Code.Write():
		return p.finish(status(wire.NoReplicas))
	case sloppy && !r.view.inGracePeriod(p.owners):
		r.Stats.SloppyReads++
	default:
		return p.finish(status(wire.ClusterDown))
	}
	return stepDecide
}

// seeksOwnWrite asks all owners for a conditional write that this node has forwarded and then refused to store, and
// reports whether an answer is outstanding. Only its coordinator may have it, and a quorum without it would take it for
// overwritten.
func (r *reader) seeksOwnWrite(p *operation) bool {
	rep, dot := r.replicaOf(p.op.Partition), p.attempt.dot
	if !p.attempt.conditional || rep == nil || dot.Actor == rep.ActorID || dot.Seq == 0 || rep.Clock.Contains(dot) {
		return false
	}
	r.askMore(p, len(p.owners))
	return p.read.asked != 0
}

func (r *reader) hedge(p *operation) {
	r.view.markAllLagging(p.owners, p.read.asked)
	r.askMore(p, 1)
}

const errBehind = "this node's copy of the key is stale and is still syncing from another owner"

func (r *reader) expire(p *operation) step {
	if p.read.asked&p.found.ahead != 0 && !p.op.Code.Write() { // the local row is known to be stale
		return p.finish(wire.Result{Status: wire.ClusterDown, Err: errBehind})
	}
	p.read.asked = 0
	p.read.abandonHints()
	return r.progress(p)
}
