package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// flushState is a range tombstone that removes every dot of a partition that R owners have processed.
type flushState struct {
	// clock is the union of the owners' exact clocks, gaps included. A version vector would close the gaps, and remove
	// writes that no owner had seen.
	clock causal.Clock
	dot   causal.Dot // set when the tombstone is stored
}

// flusher handles phaseClocks: it collects the clocks for a flush and stores the range tombstone.
type flusher struct {
	*local
	view     *View
	out      *sender
	crossing *crossing
}

func (f *flusher) start(p *operation) step {
	p.read.need = quorum(f.cfg.R, p.owners)
	p.flush.clock = f.proposals.withProposed(p.op.Partition, &f.store.Replica(p.op.Partition).Clock)
	if f.inSync(p.op.Partition) {
		p.read.answer(p.self, true)
	}
	return f.progress(p)
}

func (f *flusher) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	q, at := &p.read, slices.Index(p.owners, from)
	if it.Kind != wire.MsgClock || at < 0 || !q.asked.has(at) {
		return stepWait
	}
	q.asked.drop(at)
	if it.Has(wire.FlagRefused) {
		q.refused.add(at)
	} else {
		q.answer(at, it.Has(wire.FlagInSync))
		p.flush.clock.Union(it.Clock)
	}
	return f.progress(p)
}

func (f *flusher) onDown(p *operation, peer ring.NodeID) step {
	at := slices.Index(p.owners, peer)
	if at < 0 {
		return stepWait
	}
	p.read.asked.drop(at)
	return f.progress(p)
}

func (f *flusher) progress(p *operation) step {
	q, part := &p.read, p.op.Partition
	rep := f.replicaOf(part)
	switch {
	case rep == nil || q.reached() && f.store.Full():
		return p.yield()
	case !q.reached():
		for i, owner := range p.owners { // including one that has taken over its position meanwhile
			if i != p.self && q.untried(i) && f.view.reaches(owner, part) {
				q.ask(i)
				f.out.send(owner, wire.MsgClockRead, p.id).Partition = part
			}
		}
		if q.asked == 0 && !(f.now < p.origin.deadline && f.view.expectsTakeover(p)) {
			return f.expire(p)
		}
		return stepWait
	case !f.view.canWrite(p.op, p.owners):
		return p.finish(f.view.unavailable(p.op, p.owners))
	}
	p.flush.dot = rep.Next()
	if f.ring.Level() >= ring.Level4 { // see causal.Replica.UnstableFlushes
		p.flush.clock.Add(p.flush.dot)
	}
	f.store.Flush(part, p.flush.dot, &p.flush.clock)
	f.crossing.sendFlush(part, &p.flush)
	return p.replicate(wire.Result{}, rowSet{})
}

// hedge does nothing: all reachable owners have been asked.
func (f *flusher) hedge(*operation) {}

func (f *flusher) expire(p *operation) step { return p.finish(status(wire.NoReplicas)) }

// Drop stores a range tombstone unless the replica has it already.
func Drop(s Store, rep *causal.Replica, p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	if !rep.Clock.Contains(dot) {
		s.Flush(p, dot, dropped)
	}
}
