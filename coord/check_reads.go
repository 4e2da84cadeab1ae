package coord

import (
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file ends the reads that wait for a check.

// onChecked answers the reads that a peer's digests confirm, and starts a quorum read for the others.
func (m *Machine) onChecked(from ring.NodeID, it *wire.Message) {
	k := m.checker.take(func(k *check) bool { return k.id == it.ID && k.peer == from && k.place == 0 })
	if k == nil {
		return
	}
	confirmed := m.checker.compare(k, it.Blob)
	for i := range k.reads {
		if i%prefetchWindow == 0 {
			m.prefetch.reads(k.reads[i:min(i+prefetchWindow, len(k.reads))])
		}
		r := &k.reads[i]
		o := m.originOf(k, r)
		if !confirmed[r.at] || modeRefusal(&m.local, r.op) != "" ||
			m.locks.active() && m.locks.stops(plainRead, r.op.Slot, r.op.Key, false) {
			m.route(r.op, o)
			continue
		}
		o.known = m.ring.OwnersOf(o.partition)[0] == from
		m.startGuarded(r.op, o, func() { m.readConfirmed(r.op, &o) })
		m.hedger.observe(m.now - k.begun)
		m.hedger.ended()
	}
	m.checker.recycle(k)
}

func (m *Machine) originOf(k *check, r *checkedRead) origin {
	return origin{
		token: r.token, index: int(r.index), partition: r.op.Partition, arrived: k.begun,
		deadline: k.begun + m.cfg.Timeout,
	}
}

// readConfirmed answers a read from the local row.
func (m *Machine) readConfirmed(op *wire.Op, o *origin) {
	m.Stats.CheckedReads++
	uses := m.Eval.runner.Uses
	if uses != nil && runner.IsNoUse(op) {
		uses.Overlook(true)
		defer uses.Overlook(false)
	}
	if row, ok := m.lookToRead(op, o); ok {
		m.deliver(*o, m.Eval.evalRead(m.wall(), op, row))
	}
}

// abandonChecks starts a quorum read for the reads of the matching checks.
func (m *Machine) abandonChecks(match func(*check) bool) {
	for k := m.checker.take(match); k != nil; k = m.checker.take(match) {
		for i := range k.reads {
			m.route(k.reads[i].op, m.originOf(k, &k.reads[i]))
		}
		m.checker.recycle(k)
	}
}

// hedgeChecks starts quorum reads in place of late checks, as far as the budget for hedges allows. A check that has no
// reads left stays, and keeps new reads from waiting for the same peer.
func (m *Machine) hedgeChecks() {
	for _, k := range m.checker.checks {
		for k.place == 0 && m.now >= k.hedgeAt && len(k.reads) > 0 && m.hedger.spend() {
			last := len(k.reads) - 1
			r := k.reads[last]
			k.reads[last], k.reads = checkedRead{}, k.reads[:last]
			m.checker.waiting--
			m.Stats.Hedges++
			m.View.markLagging(k.peer) // so the quorum read asks one more owner
			m.route(r.op, m.originOf(k, &r))
		}
	}
	m.abandonChecks(func(k *check) bool { return m.now >= k.begun+m.cfg.Timeout/4 })
}
