package coord

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// An operation ends by the newest ring map: a copy counts only if its node is still an owner. Every counted copy was
// made under a map no newer than this node's, so a node that takes over that replica position later gets the copy too.
//
// While a position changes hands, briefly no node serves it. An operation that needs it waits instead of failing.
//
// A map that only reorders owners ends no lock: the election hands over once the locks have been released.

// Install makes r the ring map. Operations in progress continue with its owners.
func (m *Machine) Install(now int64, r *ring.Map) {
	was := m.ring
	m.ops.first() // a brief relies on the map of its beginning
	m.sites.install(now, r, m.cfg.Self)
	m.Eval.runner.Install(r)
	if len(m.Eval.adoptions) != r.Q {
		m.Eval.adoptions = make([]uint64, r.Q)
	}
	r = r.SeenFrom(m.cfg.Self)
	m.ops.last = max(m.ops.last, wire.FirstID(r.Span()))
	m.ring, m.View.fallbacks = r, nil
	m.Leases.install()
	m.Grants.install(was)
	m.imports, m.strong, m.modes = r.Imports(), r.RaftDatabases(), r.Modes()
	m.View.at(now)
	m.View.installedAt = now
	reordered := was != nil && r.OnlyReorders(was)
	if !reordered {
		m.keeper.install(was)
	}
	m.Election.review()
	defer m.gate.serve()
	m.checker.partitions = make([]checkedPartition, r.Q)
	defer m.abandonChecks(func(*check) bool { return true })
	for p := range m.ops.all {
		was, owners := p.owners, r.OwnersOf(p.op.Partition)
		if slices.Equal(was, owners) {
			continue
		}
		p.owners, p.self, p.moved = owners, slices.Index(owners, m.cfg.Self), true
		restart := stepRestart
		if reordered && p.op.Lock != 0 && p.origin.claim.held() {
			restart = stepAdmit // begins again without releasing its transaction's lock
		}
		if reordered && p.run != nil && p.run.exit == stepWait {
			p.origin.long.runs-- // no other writer has spoiled this run, whether or not it has ended
		}
		switch {
		case !p.coordinatedHere():
			p.forward.refused = 0
		case p.phase == phaseLong:
			m.advance(p, p.abort(restart))
		case p.phase == phaseWrite:
			p.write.remap(was, owners)
			m.guardOperation(p, func() { m.takeSteps(p, m.writer.resume(p)) })
		case p.wrote():
			m.advance(p, stepRetry)
		default:
			m.advance(p, restart)
		}
	}
}

// complete ends a write that has enough copies. If the owners changed meanwhile, some copies may be on former owners,
// so this node replicates the write again.
func (p *operation) complete() step {
	if p.moved {
		return stepTakeOver
	}
	return p.finish(p.result)
}

// takeOver starts a write round for a row that is already stored here, whichever node coordinated it.
func (w *writer) takeOver(p *operation) step {
	p.write = p.write.next()
	if p.self >= 0 && w.replicaOf(p.op.Partition) != nil {
		p.write.acked.add(p.self)
	}
	return w.resume(p)
}

// resume continues a write round with new owners.
func (w *writer) resume(p *operation) step {
	w.setQuorum(p)
	for i := range p.owners {
		if p.write.required.has(i) && p.write.untried(i) {
			w.copyTo(p, i)
		}
	}
	return w.progress(p)
}
