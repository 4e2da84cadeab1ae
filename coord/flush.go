package coord

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A flush drops, by one range tombstone, every dot of the partition that R owners have processed: their exact clocks
// are joined, holes and all, since a vector made from a clock with holes would drop writes that nobody had seen.

func (m *Machine) startFlush(now int64, op *wire.Op, o origin) {
	p := m.begin(now, op, o)
	p.phase = phaseClocks
	p.need = quorum(m.cfg.R, p.owners)
	p.clock = m.store.Replica(op.Partition).Clock.Clone()
	if m.whole(op.Partition) {
		p.whole.add(p.self)
	}
	m.clockProgress(now, p)
}

func (m *Machine) onClock(now int64, p *pending, at int, it *wire.Item) {
	p.asked.drop(at)
	if it.Has(wire.FlagRefused) {
		p.refused.add(at)
	} else {
		p.answered.add(at)
		p.clock.Union(it.Clock)
		if it.Has(wire.FlagInSync) {
			p.whole.add(at)
		}
	}
	m.clockProgress(now, p)
}

func (m *Machine) clockProgress(now int64, p *pending) {
	if m.replicaOf(p.op.Partition) == nil {
		m.yield(now, p)
		return
	}
	if p.whole.count() < p.need {
		for i, owner := range p.owners { // also one that has taken its place meanwhile
			if i != p.self && !(p.asked | p.answered | p.refused).has(i) && m.View.reaches(owner, p.op.Partition) {
				p.asked.add(i)
				m.out.send(owner, wire.ItemClockRead, p.id).Partition = p.op.Partition
			}
		}
		if p.asked == 0 && !(now < p.deadline && m.View.comes(p)) {
			m.finish(p, status(wire.NoReplicas))
		}
		return
	}
	if m.store.Full() {
		m.yield(now, p)
		return
	}
	rep := m.replicaOf(p.op.Partition)
	if rep == nil ||
		m.View.places(p.op.Partition, p.owners)+m.View.arriving(p.op.Partition, p.owners) < quorum(m.cfg.W, p.owners) {
		m.finish(p, m.View.unreachable(p.op, p.owners))
		return
	}
	dot := rep.Next()
	m.store.Flush(p.op.Partition, dot, &p.clock)
	p.flush = dot
	dropped := p.clock.Clone()
	m.beginCopies(p, wire.Result{})
	for i, owner := range p.owners {
		if i == p.self || !m.View.reaches(owner, p.op.Partition) || !m.View.takes(owner) {
			continue
		}
		p.asked.add(i)
		it := m.out.send(owner, wire.ItemFlush, p.id)
		it.Partition, it.ActorID, it.Dot, it.Clock = p.op.Partition, rep.ActorID, dot, &dropped
	}
	m.writeProgress(p)
}

// Drop stores a range tombstone once.
func Drop(s Store, rep *causal.Replica, p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	if !rep.Clock.Contains(dot) {
		s.Flush(p, dot, dropped)
	}
}
