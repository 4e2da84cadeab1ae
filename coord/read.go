package coord

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// startRead begins a read at an owner.
func (m *Machine) startRead(now int64, op *wire.Op, o origin) {
	if op.Code.Spans() {
		m.startGroup(now, op, o)
		return
	}
	if m.Eval.uses != nil && op.Code.AsksUse() { // it is no use itself
		m.Eval.uses.Overlook(true)
		defer m.Eval.uses.Overlook(false)
	}
	row, err := m.store.Look(op.Ref())
	if err != nil {
		m.readElsewhere(now, op, o, err)
		return
	}
	if row.Shown(m.wall(now)) != nil {
		m.Stats.Hits++
	} else {
		m.Stats.Misses++
	}
	owners := m.ring.OwnersOf(op.Partition)
	if m.whole(op.Partition) && (op.ReadOne || quorum(m.cfg.R, owners) == 1) {
		m.deliver(o, m.Eval.evalRead(m.wall(now), op, row))
		return
	}
	if m.Leases.leads(op.Partition) && m.Leases.heldByR(op.Partition, op.Key, &row) {
		m.Stats.Alone++
		m.deliver(o, m.Eval.evalRead(m.wall(now), op, row))
		return
	}
	if m.follow(now, op, o, row) {
		return
	}
	p := m.begin(now, op, o)
	m.sharedReads.lead(p)
	m.Leases.watch(p, &row)
	p.early, p.result = true, m.Eval.evalRead(m.wall(now), op, row)
	m.ask(now, p, row.Digest())
}

// readElsewhere: the row is damaged here, so another owner coordinates a client's read.
func (m *Machine) readElsewhere(now int64, op *wire.Op, o origin, err error) {
	if o.from == 0 {
		for _, owner := range m.ring.OwnersOf(op.Partition) {
			if m.View.reaches(owner, op.Partition) {
				m.Stats.Unreadable++
				m.forward(now, op, o, owner)
				return
			}
		}
	}
	m.deliver(o, m.unshown(err))
}

// unshown is the answer of a read that met a damaged row. Another owner may do better, so it is no error of the
// command.
func (m *Machine) unshown(err error) wire.Result {
	r := m.unreadable(err)
	r.Status = wire.ClusterDown
	return r
}

// ask begins to collect rows: for a read, or before a write. The first live owner, where writes are coordinated, is
// always among those asked. digest is of what this one holds.
func (m *Machine) ask(now int64, p *pending, digest uint64) {
	p.phase = phaseRead
	p.digest = digest
	p.need = quorum(m.cfg.R, p.owners)
	if p.op.Code.Keyed() && !p.op.Code.Write() && p.op.ReadOne {
		p.need = 1
	} else if m.View.hidesWrites(p) {
		p.need = len(p.owners)
	} else if p.claim {
		p.need = m.View.votes(p.owners)
	}
	if p.self >= 0 && m.whole(p.op.Partition) {
		p.answered.add(p.self)
		p.whole.add(p.self)
		p.digests[p.self] = p.digest
	}
	if first, ok := m.View.first(p.op.Partition, p.owners); ok && first != m.cfg.Self {
		m.askOwner(p, position(p.owners, first))
		if m.View.lags(first) {
			m.askQuick(p)
		}
	}
	m.askMore(p, p.need-p.whole.count()-p.asked.count())
	m.readProgress(now, p)
}

// askQuick asks one more owner beside one that lags behind, so that nobody waits for that one. It asks no other that
// lags: a cluster that is slow as a whole gets no more questions.
func (m *Machine) askQuick(p *pending) {
	m.View.inTurn(p, func(i int) bool {
		if p.asked.has(i) {
			return true
		}
		if !m.View.lags(p.owners[i]) {
			m.askOwner(p, i)
		}
		return false
	})
}

// askMore asks up to n live owners that were not asked yet.
func (m *Machine) askMore(p *pending, n int) {
	m.View.inTurn(p, func(i int) bool {
		if n > 0 && !p.asked.has(i) && !p.answered.has(i) && !p.refused.has(i) {
			m.askOwner(p, i)
			n--
		}
		return n > 0
	})
}

func (m *Machine) askOwner(p *pending, at int) {
	p.asked.add(at)
	p.digests[at] = p.digest
	m.out.sendRead(p, p.owners[at])
}

// onRow takes in an owner's answer: it is a late message too, so it goes through the late-message rule into the local
// row first, and the reader answers from that.
func (m *Machine) onRow(now int64, p *pending, at int, it *wire.Item) {
	p.asked.drop(at)
	if it.Has(wire.FlagRefused) {
		if it.Has(wire.FlagHandedOver) && p.mayGoTo(p.owners[at]) {
			m.handOver(now, p, p.owners[at])
			return
		}
		p.refused.add(at)
		m.readProgress(now, p)
		return
	}
	if !m.Eval.resolves(p, it) {
		p.inFull = true
		p.ahead.add(at)
		m.askOwner(p, at)
		return
	}
	p.answered.add(at)
	if !it.Has(wire.FlagSame) { // else it holds what it was asked for
		p.digests[at] = digestOf(it)
		if !m.takeAnswer(p, it) {
			return
		}
	}
	if it.Has(wire.FlagInSync) {
		p.whole.add(at)
	}
	m.readProgress(now, p)
}

// takeAnswer merges an answer's row into the local one. Where that is not possible it ends the operation and reports
// false.
func (m *Machine) takeAnswer(p *pending, it *wire.Item) bool {
	p.early, p.differed = false, true
	rep := m.replicaOf(p.op.Partition)
	if p.onlyCompares(m.store) && p.untouchedIn(it.Rows) {
		return true
	}
	if rep == nil {
		m.yield(m.now, p)
		return false
	}
	if p.group != nil {
		return m.takeRows(rep, p, it)
	}
	row, err := m.store.Look(p.op.Ref())
	if err != nil {
		m.finish(p, status(wire.ClusterDown))
		return false
	}
	if p.apart != nil || m.store.Full() {
		m.setApart(rep, p, row, it)
		return true
	}
	if it.Has(wire.FlagFlushed) {
		row = m.owner.strip(p.op, p.op.Key, row, it.Clock)
	}
	if m.owner.admit(rep, p.op.Ref(), row, it.Row).Changed {
		m.Stats.ReadRepairs++
	}
	return true
}

// readProgress ends the collecting when R whole owners have answered, or when no more answers can come.
func (m *Machine) readProgress(now int64, p *pending) {
	if m.replicaOf(p.op.Partition) == nil && !p.onlyCompares(m.store) {
		m.yield(now, p)
		return
	}
	if p.whole.count() < p.need {
		if short := p.need - p.whole.count() - p.asked.count(); short > 0 && now < p.deadline {
			m.askMore(p, short)
		}
		if p.asked != 0 || now < p.deadline && (m.View.hopes(p.owners) || m.View.comes(p)) || p.waitsForHints() ||
			m.askHints(now, p) {
			return
		}
		if p.op.Code.Write() {
			m.writeUnread(now, p)
			return
		}
		if m.cfg.Strict || p.whole == 0 || m.View.hopes(p.owners) {
			m.finish(p, status(wire.ClusterDown))
			return
		}
		m.Stats.SloppyReads++
	}
	switch {
	case !p.op.Code.Write():
		m.show(now, p)
	case p.early && now < p.deadline: // it writes nothing
		m.finish(p, p.result)
	default:
		m.writeNow(now, p)
	}
}

// writeUnread: fewer than R owners could be read before a write. With nothing to read from, a coordinator that may
// lack writes must not guess; otherwise it goes on with what it was told.
func (m *Machine) writeUnread(now int64, p *pending) {
	if m.cfg.Strict || p.whole == 0 || now >= p.deadline {
		m.finish(p, status(wire.NoReplicas))
		return
	}
	m.writeNow(now, p)
}

// show answers the local row, after R owners hold it. The others that were seen to differ are repaired on the side.
//
// As a rule nobody differs, and the answer that was made when the read began stands: R owners held that row after the
// read had begun, so it has everything that was acknowledged before. The row is not read again, although it may be
// newer by now.
func (m *Machine) show(now int64, p *pending) {
	if p.early {
		if p.whole.count() >= quorum(m.cfg.R, p.owners) {
			m.Leases.learn(p)
		}
		m.finish(p, p.result)
		return
	}
	if p.group != nil {
		m.showGroup(now, p)
		return
	}
	row, err := m.Eval.rowOf(p)
	if err != nil {
		m.finish(p, m.unshown(err))
		return
	}
	res := m.Eval.evalRead(now+p.drift, p.op, row)
	m.Eval.evalFollowers(now+p.drift, p, row)
	m.confirm(p, res, row.Digest(), row)
}

// confirm answers what was seen, which has that digest, after R owners hold it: else it might be unseen when this node
// dies.
func (m *Machine) confirm(p *pending, res wire.Result, shown uint64, row causal.Row) {
	var same, differ, stuck set // stuck: differ, and have no room
	for i, owner := range p.owners {
		switch {
		case i == p.self && p.answered.has(i):
			same.add(i) // the local row is what is shown
		case !p.answered.has(i) || !m.View.up[owner]:
		case p.digests[i] == shown:
			same.add(i)
		case !m.View.takes(owner):
			stuck.add(i)
		default:
			differ.add(i)
		}
	}
	if differ|stuck == 0 || p.group == nil && row.Empty() {
		m.finish(p, res)
		return
	}
	need := min(p.need, quorum(m.cfg.R, p.owners), same.count()+differ.count()+stuck.count())
	if same.count() >= need {
		m.out.repair(p, differ, 0, row)
		m.finish(p, res)
		return
	}
	p.phase, p.result, p.need, p.digest = phaseWriteBack, res, need, shown
	p.acked, p.asked, p.must, p.standins = same, differ, 0, p.standins[:0]
	m.out.repair(p, differ, p.id, row)
	m.takesLong(p, p.copySize(row))
	m.writeProgress(p)
}

// onLateRow takes in the answer of an owner while what faster ones said is written back. If it holds just that it need
// not be sent it.
func (m *Machine) onLateRow(p *pending, at int, it *wire.Item) {
	holds := p.digests[at]
	if !it.Has(wire.FlagSame) {
		holds = digestOf(it)
	}
	if !it.Has(wire.FlagRefused) && holds == p.digest {
		p.acked.add(at)
		m.writeProgress(p)
	}
}

// unconfirmed ends a read whose value no R owners can be brought to hold: some are gone meanwhile, or have no room for
// it.
func (m *Machine) unconfirmed(p *pending) {
	if m.cfg.Strict {
		m.finish(p, unshowable())
		return
	}
	m.Stats.SloppyReads++
	m.finish(p, p.result)
}

// unshowable is the answer of a read whose value could not be made durable on R owners: it is not shown, since it
// might be unshown later.
func unshowable() wire.Result {
	return wire.Result{Status: wire.ClusterDown, Err: "the value could not be confirmed by enough owners in time"}
}
