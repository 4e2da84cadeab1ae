package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A ring map that comes while an operation is under way decides by which owners it ends: a copy counts only if its node
// is an owner still. Each copy that was counted was made by a map no newer than this node's, so that whoever takes the
// place later takes the copy over as well.
//
// Between an old holder of a place and the new one there is a moment in which nobody acts for the place. An operation
// that lacks it waits instead of failing.

// installed lets operations go on whose partitions have other owners now.
func (m *Machine) installed(now int64) {
	m.View.at(now)
	m.View.mapped = now
	for _, id := range slices.Clone(m.waiting.snapshot()) {
		if p := m.waiting.find(id); p != nil && !slices.Equal(p.owners, m.ring.OwnersOf(p.op.Partition)) {
			m.moved(now, p)
		}
	}
}

func (m *Machine) moved(now int64, p *pending) {
	was := p.owners
	p.owners = m.ring.OwnersOf(p.op.Partition)
	p.self, p.moved = slices.Index(p.owners, m.cfg.Self), true
	p.digests = append(p.digests[:0], make([]uint64, len(p.owners))...)
	switch {
	case p.phase == phaseForward:
		p.refused = 0
	case p.phase == phaseWrite:
		p.acked, p.asked, p.refused, p.standins = carry(p.acked, was, p.owners), carry(p.asked, was, p.owners), 0,
			p.standins[:0]
		m.mustHave(p)
		m.writeProgress(p)
	case p.wrote():
		m.again(p)
	default:
		m.restart(now, p)
	}
}

// carry translates a set of owners from one list to another.
func carry(s set, from, to []ring.NodeID) (out set) {
	for i, id := range from {
		if at := position(to, id); at >= 0 && s.has(i) {
			out.add(at)
		}
	}
	return out
}

// restart begins an operation again of which nothing was written.
func (m *Machine) restart(now int64, p *pending) {
	op, followers := p.op, p.followers
	m.beginAgain(now, op, m.forget(p))
	for i := range followers {
		m.beginAgain(now, followers[i].op, followers[i].origin)
	}
}

func (m *Machine) beginAgain(now int64, op *wire.Op, o origin) {
	switch {
	case o.from == 0:
		m.route(now, op, o)
	case m.replicaOf(op.Partition) != nil: // refused it would be passed over, and may be the only owner
		m.coordinate(now, op, o)
	default:
		m.out.refuse(o)
	}
}

// await keeps an operation that nobody can do at the moment until somebody has taken a place, or this node has found
// the others after its boot or a standstill, and reports whether it did.
func (m *Machine) await(now int64, op *wire.Op, o origin) bool {
	owners := m.ring.OwnersOf(op.Partition)
	if now >= o.deadline || m.View.arriving(op.Partition, owners) == 0 && !m.View.dials(owners) {
		return false
	}
	p := m.begin(now, op, o)
	p.phase, p.waits = phaseForward, true
	return true
}

// mustHave sets how many copies a write needs, and whose among them.
func (m *Machine) mustHave(p *pending) {
	p.need, p.must = quorum(m.cfg.W, p.owners), 0
	if p.claim {
		p.need = m.View.votes(p.owners)
	}
	if first, ok := m.View.first(p.op.Partition, p.owners); ok && first != m.cfg.Self {
		p.must.add(position(p.owners, first))
	}
	for i := range p.owners {
		if p.must.has(i) && !p.acked.has(i) && !p.asked.has(i) {
			m.copyAt(p, i)
		}
	}
}

// copyAt sends what an operation has written to one owner, which is to acknowledge it, and returns how many bytes that
// is, -1 when it cannot.
func (m *Machine) copyAt(p *pending, at int) int {
	rep := m.store.Replica(p.op.Partition)
	if rep == nil || rep.Syncing && rep.Learner == causal.NoLearner {
		return -1
	}
	if p.op.Code == wire.OpFlush {
		dropped := p.clock.Clone()
		it := m.out.send(p.owners[at], wire.ItemFlush, p.id)
		it.Partition, it.ActorID, it.Dot, it.Clock = p.op.Partition, p.flush.Actor, p.flush, &dropped
		p.asked.add(at)
		return 0
	}
	row, err := m.Eval.rowOf(p)
	if err != nil {
		return -1
	}
	if p.group == nil && !p.claim && p.wrote() && !p.repeated && m.owner.joined(row, p.made) {
		p.beside = true // whoever takes this row cannot tell that the write had not seen all of it
	}
	m.out.sendCopy(p, p.owners[at], p.id, row).Flags = p.mark() | p.weight(&m.cfg, row)
	p.asked.add(at)
	return p.copySize(row)
}

// ownCopy counts the copy of a coordinator that had given its place away and has it again: the store has kept what was
// written, or was filled again from owners that had it. Not the vote on a claim, since others may have voted without it
// meanwhile.
func (m *Machine) ownCopy(p *pending) {
	if p.moved && p.phase == phaseWrite && !p.claim && p.self >= 0 && m.replicaOf(p.op.Partition) != nil {
		p.acked.add(p.self)
	}
}

// takeOver stores nothing more of what another owner has written for this node, which has kept it, and goes on as its
// coordinator: of the two that made the copies one may be no owner any more.
func (m *Machine) takeOver(p *pending, res wire.Result) {
	p.phase, p.result = phaseWrite, res
	p.asked, p.acked, p.refused, p.standins = 0, 0, 0, p.standins[:0]
	if p.self >= 0 && m.replicaOf(p.op.Partition) != nil {
		p.acked.add(p.self)
	}
	m.mustHave(p)
	m.writeProgress(p)
}
