package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func (m *Machine) forward(now int64, op *wire.Op, o origin, target ring.NodeID) {
	p := m.begin(now, op, o)
	m.Stats.Forwarded++
	m.forwardTo(p, target, 0)
}

func (m *Machine) forwardTo(p *pending, target ring.NodeID, f wire.Flags) {
	p.phase, p.target = phaseForward, target
	p.tries++
	if p.op.Code.Write() && p.op.Code.Keyed() && !p.op.Code.Spans() && p.self >= 0 && f == 0 &&
		m.replicaOf(p.op.Partition) != nil && m.View.takes(m.cfg.Self) && m.whole(p.op.Partition) &&
		!m.View.passedOver[m.cfg.Self] {
		f |= wire.FlagShared
	}
	m.out.sendOp(p, target).Flags = f
}

// onOp takes in a forwarded operation. It is never forwarded again; an owner may hand it over once.
func (m *Machine) onOp(now int64, from ring.NodeID, it *wire.Item) {
	o := origin{
		from: from, reply: it.ID, partition: it.Op.Partition, deadline: it.Deadline - m.View.ahead[from].ms,
		handed: it.Has(wire.FlagHandedOver), shared: it.Has(wire.FlagShared),
	}
	switch {
	case m.ring == nil:
		m.deliver(o, status(wire.Loading))
	case now > o.deadline:
		m.Stats.Late++
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: "the operation came too late"})
	case int(it.Op.Partition) >= m.ring.Q || m.ring.Position(it.Op.Partition, m.cfg.Self) < 0:
		m.out.refuse(o)
	case m.Pending() >= m.cfg.MaxPending:
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: "too many operations in flight"})
	default:
		m.coordinate(now, it.Op, o)
	}
}

// onResult ends a forwarded operation. A refusal of one of two nodes that a read was forwarded to is not the end; what
// the command itself answers, be it an error, is.
func (m *Machine) onResult(now int64, p *pending, from ring.NodeID, it *wire.Item) {
	if it.Result.Status != wire.OK && it.Result.Form != types.Error && p.also != 0 {
		if from == p.target {
			p.target = p.also
		}
		p.also = 0
		return
	}
	if it.Has(wire.FlagRefused) {
		m.retry(now, p, from)
		return
	}
	p.target = from // whose word this is
	m.finish(p, *it.Result)
}

// forwardLost: the connection went while the answer was awaited. A read is asked elsewhere; a write may be applied.
func (m *Machine) forwardLost(now int64, p *pending) {
	if p.op.Code.Write() {
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: 0, Wanted: uint8(quorum(m.cfg.W, p.owners))})
		return
	}
	target, ok := m.View.first(p.op.Partition, p.owners)
	if !ok || p.tries > len(p.owners) {
		m.finish(p, status(wire.ClusterDown))
		return
	}
	if target == m.cfg.Self {
		op := p.op
		m.coordinate(now, op, m.forget(p))
		return
	}
	m.forwardTo(p, target, 0)
}

// elsewhere has another owner evaluate an operation of which nothing was done here: a client's is forwarded, a peer
// is told to ask another.
func (m *Machine) elsewhere(now int64, op *wire.Op, o origin) {
	if o.from != 0 {
		m.out.refuse(o)
		return
	}
	owners := m.ring.OwnersOf(op.Partition)
	target, ok := m.View.other(op, owners, 0)
	if !ok {
		m.deliver(o, m.View.unreachable(op, owners))
		return
	}
	p := m.begin(now, op, o)
	m.Stats.Forwarded++
	m.forwardTo(p, target, wire.FlagHandedOver)
}

// yield gives up an operation that has collected answers and done nothing: this replica began to be filled.
func (m *Machine) yield(now int64, p *pending) {
	if p.wrote() {
		m.finish(p, status(wire.TryAgain))
		return
	}
	op, followers := p.op, p.followers
	m.elsewhere(now, op, m.forget(p))
	for i := range followers {
		m.elsewhere(now, followers[i].op, followers[i].origin)
	}
}

// retry has a forwarded operation that an owner refused done by another: by this node if it can, else by the next
// owner, each asked at most once. When nobody is left it ends.
func (m *Machine) retry(now int64, p *pending, from ring.NodeID) {
	if at := position(p.owners, from); at >= 0 {
		p.refused.add(at)
	}
	op := p.op
	if p.self >= 0 && m.replicaOf(op.Partition) != nil && m.whole(op.Partition) &&
		(m.View.takes(m.cfg.Self) || !op.Code.Write()) {
		o := m.forget(p)
		o.handed = true
		m.coordinate(now, op, o)
		return
	}
	if p.from != 0 {
		m.out.refuse(m.forget(p))
		return
	}
	if target, ok := m.View.other(op, p.owners, p.refused); ok && now < p.deadline {
		if p.tries <= len(p.owners) {
			m.takesLong(p, op.Size()) // it travels once more
		}
		m.forwardTo(p, target, wire.FlagHandedOver)
		return
	}
	if now < p.deadline && m.View.comes(p) {
		p.target, p.also, p.waits = 0, 0, true
		return
	}
	m.finish(p, m.View.unreachable(op, p.owners))
}
