package coord

import (
	"bytes"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// An owner that forwards a write holds one of its copies: the coordinator's answer takes the row along, which saves a
// round trip.

// answerWithRow ends a write that another owner forwarded where two copies are enough: the answer takes the container
// there, and when that owner has stored it the two are made; the remaining owners are sent theirs and nobody waits for
// them. It reports whether it could. The flag says what that owner is to do when it holds something that the write had
// not seen: FlagConditional: take nothing, and go on with the claim; FlagComplete: nothing; none: repeat the write, see
// again.
func (m *Machine) answerWithRow(
	op *wire.Op, o origin, owners []ring.NodeID, res *wire.Result, row causal.Row, f wire.Flags,
) bool {
	if !o.shared || o.orphan || !m.View.up[o.from] || position(owners, o.from) < 0 ||
		m.Grants.Quiet(op.Partition, false) {
		return false
	}
	if quorum(m.cfg.W, owners) > 2 || f == wire.FlagConditional && (m.View.votes(owners) > 2 || !m.whole(op.Partition)) {
		return false
	}
	if first, ok := m.View.first(op.Partition, owners); ok && first != m.cfg.Self { // it must be among the W
		return false
	}
	row, _ = travels(row, f == wire.FlagConditional)
	it := m.out.answer(o.from, wire.ItemWritten, o.reply, res)
	it.ActorID, it.Row = m.store.Replica(op.Partition).ActorID, row
	it.Flags = f
	if row.Delta == nil && len(row.Versions) == 1 && len(op.Args) > 0 && same(row.Versions[0].Payload, op.Args[0]) {
		it.Flags |= wire.FlagShared
	}
	for _, owner := range owners {
		if owner != m.cfg.Self && owner != o.from && m.View.reaches(owner, op.Partition) && m.View.takes(owner) {
			m.out.sendRow(owner, 0, op, row).Flags = f & wire.FlagConditional
		}
	}
	return true
}

// same reports whether two slices are one piece of memory.
func same(a, b []byte) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// newestOf is the newest dot of a life in a row: what was claimed, where other elements of a collection stand beside
// it.
func newestOf(life causal.Actor, row causal.Row) (d causal.Dot) {
	for i := range row.Versions {
		if x := row.Versions[i].Dot; x.Actor == life { // they are sorted
			d = x
		}
	}
	return d
}

// onWritten takes in the outcome of a write that this owner had forwarded: with it there are two copies. A replica that
// began to be filled meanwhile keeps it all the same: it stays there, as what it held before, and its client need not
// be left in doubt.
func (m *Machine) onWritten(p *pending, it *wire.Item) {
	rep := m.store.Replica(p.op.Partition)
	row, err := m.store.Look(p.op.Ref())
	if rep == nil || err != nil || !m.owner.lastCopy(max(it.Row.Size(), p.op.Size())) {
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: 2})
		return
	}
	m.Grants.heardLife(p.target, p.op.Partition, it.ActorID)
	if !it.Has(wire.FlagConditional) && m.holdAnswer(p, it, row) {
		return
	}
	m.Eval.writer = p.op.By
	defer func() { m.Eval.writer = 0 }()
	in := it.Row
	if it.Has(wire.FlagShared) && len(in.Versions) == 1 {
		v := in.Versions[0]
		v.Payload = p.op.Args[0]
		in.Versions = append(m.Eval.call.Rules.Arena.Versions(1), v)
	}
	if it.Has(wire.FlagConditional) {
		if p.result = *it.Result; !p.moved && m.owner.accepts(rep, p.op.Ref(), row, in) {
			m.finish(p, p.result)
			return
		}
		m.retains = true // the answer's bytes
		p.claim, p.made = true, newestOf(it.ActorID, in)
		m.again(p)
		return
	}
	if a := m.owner.admit(rep, p.op.Ref(), row, in); m.owner.beside(&a, it.ActorID, in) {
		m.Stats.Conflicts++
		if !it.Has(wire.FlagComplete) {
			p.result = *it.Result
			p.result.Value = bytes.Clone(it.Result.Value)
			p.made = newestOf(it.ActorID, in)
			m.again(p)
			return
		}
	}
	if p.moved {
		m.takeOver(p, *it.Result)
		return
	}
	m.finish(p, *it.Result)
}

// holdAnswer keeps the outcome of a write that this owner had forwarded, if it came too early, and reports whether it
// did. Its client waits.
func (m *Machine) holdAnswer(p *pending, it *wire.Item, row causal.Row) bool {
	if it.Row.Delta == nil {
		return false
	}
	p.result = *it.Result
	p.result.Value = bytes.Clone(it.Result.Value)
	return m.owner.hold(p.target, &wire.Item{
		Partition: p.op.Partition, Slot: p.op.Slot, Key: p.op.Key, ActorID: it.ActorID, Row: it.Row, Digest: p.id,
		Flags: it.Flags & wire.FlagComplete,
	}, row)
}

// released goes on with a write whose outcome was held. row is what came of storing that, nil: it cannot be stored.
func (m *Machine) released(p *pending, outcome *wire.Item, row *causal.Row) {
	life := outcome.ActorID
	switch {
	case row == nil:
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: 2})
	case !outcome.Has(wire.FlagComplete) && contested(*row, outcome.Row, causal.Dot{Actor: life}, m.wall(m.now)):
		p.made = newestOf(life, outcome.Row)
		m.again(p)
	case p.moved:
		m.takeOver(p, p.result)
	default:
		m.finish(p, p.result)
	}
}
