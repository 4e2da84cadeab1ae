package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// startWrite begins a write at an owner.
func (m *Machine) startWrite(now int64, op *wire.Op, o origin) {
	owners := m.ring.OwnersOf(op.Partition)
	if !m.View.enoughFor(op, owners) {
		if !m.View.dials(owners) || !m.await(now, op, o) {
			m.deliver(o, m.View.unreachable(op, owners))
		}
		return
	}
	first, _ := m.View.first(op.Partition, owners)
	if first != m.cfg.Self && !o.handed {
		p := m.begin(now, op, o)
		m.Stats.HandedOver++
		m.forwardTo(p, first, wire.FlagHandedOver)
		return
	}
	if op.Code == wire.OpFlush {
		m.startFlush(now, op, o)
		return
	}
	if op.Code.Spans() {
		m.startGroup(now, op, o)
		return
	}
	row, err := m.store.Look(op.Ref())
	if err != nil {
		m.deliver(o, m.unreadable(err))
		return
	}
	alone := len(owners) == 1
	if !alone && m.View.lacksSome(op.Partition, owners) {
		m.readFirst(now, op, o, row, nil)
		return
	}
	m.Eval.call.Trial = !alone && row.Large() && !m.Leases.Hold(op.Partition) // with a lease nobody is read first
	c := m.Eval.run(m.wall(now), op, row)
	if m.Eval.call.Trial = false; c.Broken {
		m.Leases.leads(op.Partition) // it would have gained by one
		m.readFirst(now, op, o, row, nil)
		return
	}
	if !alone && c.Mixed { // if it was refused it could not be decided again
		m.readFirst(now, op, o, row, c)
		return
	}
	claims := !alone && c.Conditional && m.View.majority(op.Partition, owners)
	if !alone && c.Looked && !claims { // a vote tells what a quorum would
		if !m.Leases.leads(op.Partition) || len(c.Dots) == 0 && !m.Leases.heldByR(op.Partition, op.Key, &row) {
			m.readFirst(now, op, o, row, c)
			return
		}
		m.Stats.Alone++
	}
	res := wire.Reply(c.Reply)
	if len(c.Dots) == 0 {
		m.deliver(o, res)
		return
	}
	m.Eval.keep(op, c)
	if alone {
		m.deliver(o, res)
		return
	}
	row, made, f := c.After, causal.Dot{}, wire.FlagComplete
	if (c.Replaces || c.Renews) && !c.Looked {
		made, f = c.Dots[0], 0
	}
	if claims {
		made, f = c.Dots[0], wire.FlagConditional
	}
	if !(claims && len(c.Dots) > 1) && m.answerWithRow(op, o, owners, &res, row, f) {
		return
	}
	p := m.begin(now, op, o)
	m.Leases.watch(p, &row)
	p.made, p.newest = made, c.Dots[len(c.Dots)-1].Seq
	if p.claim = claims; claims {
		p.more = slices.Clone(c.Dots[1:])
	}
	m.replicate(p, res, row)
}

// readFirst reads a quorum before a write, where this replica probably lacks something, and for every write that looks
// at the row, which cannot do with that: its answer would be wrong, and what it keeps of an old value would bring that
// back. A write that only replaces can; see again. c is what came of it on this row, nil: it did not run. Where that
// was nothing to write, it is a read and its answer stands as that of a read does: see show.
func (m *Machine) readFirst(now int64, op *wire.Op, o origin, row causal.Row, c *types.Call) {
	m.Stats.ReadFirst++
	p := m.begin(now, op, o)
	if c != nil && len(c.Dots) == 0 {
		p.early, p.result = true, wire.Reply(c.Reply)
	}
	m.ask(now, p, row.Digest())
}

// writeNow evaluates a write whose quorum read is done, on the row as it is now.
func (m *Machine) writeNow(now int64, p *pending) {
	p.early = false // what it answers is decided again
	// this node stood still: what the owners told may be old, and its client waits no more
	if now >= p.deadline-p.held {
		m.finish(p, status(wire.NoReplicas))
		return
	}
	if m.store.Full() || p.apart != nil { // what the owners answered is not in the store
		m.yield(now, p)
		return
	}
	if !m.View.enoughFor(p.op, p.owners) {
		m.finish(p, m.View.unreachable(p.op, p.owners))
		return
	}
	if p.group != nil {
		m.writeGroup(now, p)
		return
	}
	row, err := m.store.Look(p.op.Ref())
	if err != nil {
		m.finish(p, m.unreadable(err))
		return
	}
	if p.claim {
		m.voteAgain(now, p, detached(row.Flat()))
		return
	}
	if p.wrote() {
		m.writeAgain(now+p.drift, p, row)
		return
	}
	c := m.Eval.run(now+p.drift, p.op, row)
	res := wire.Reply(c.Reply)
	if len(c.Dots) == 0 { // it has only looked
		m.confirm(p, res, row.Digest(), row)
		return
	}
	if c.Conditional && m.View.majority(p.op.Partition, p.owners) {
		m.claim(p, c)
		return
	}
	if c.Conditional && (m.cfg.Strict || !c.Removes()) {
		m.finish(p, m.View.unreachable(p.op, p.owners))
		return
	}
	m.Eval.keep(p.op, c)
	if !p.differed && m.answerWithRow(p.op, p.origin(), p.owners, &res, c.After, wire.FlagComplete) {
		m.forget(p)
		return
	}
	m.replicate(p, res, c.After)
}

// replicate sends the whole container to the other owners and waits for W copies. This node's own is one. Only as many
// owners as are needed are asked to acknowledge theirs; when one of them fails or is slow another is asked. A large row
// is not to be sent twice, so everybody is asked.
func (m *Machine) replicate(p *pending, res wire.Result, row causal.Row) {
	m.beginCopies(p, res)
	sent, differs := travels(row, p.claim)
	if p.differs, p.all = differs, nil; p.claim && differs {
		all := row
		p.all = &all
	}
	if row = sent; p.claim || differs {
		p.row = row
	}
	want := p.need - p.acked.count() - p.must.count()
	if m.takesLong(p, p.copySize(row)) {
		want = len(p.owners)
	}
	chosen := p.must
	for i, owner := range p.owners { // first those to whom a frame leaves with this tick anyway
		if want > 0 && i != p.self && !chosen.has(i) && m.out.awaitedBy(owner) &&
			m.View.reaches(owner, p.op.Partition) && m.View.takes(owner) && !m.View.lags(owner) {
			chosen.add(i)
			want--
		}
	}
	m.View.inTurn(p, func(i int) bool {
		if !m.View.takes(p.owners[i]) {
			return true
		}
		id := uint64(0)
		if chosen.has(i) || want > 0 {
			if !chosen.has(i) {
				want--
			}
			id = p.id
			p.asked.add(i)
		}
		m.out.sendCopy(p, p.owners[i], id, row).Flags = p.mark()
		return true
	})
	m.writeProgress(p)
}

// travels is a row as other owners are sent it: as a difference where that is possible. They vote on all that comes of
// it.
func travels(row causal.Row, vote bool) (_ causal.Row, differs bool) {
	if row.Elements == nil {
		return row, false
	}
	difference := row.ToDelta
	if vote {
		difference = row.ToDeltaOrNothing
	}
	if d, ok := difference(); ok {
		return d, true
	}
	return row.Flat(), false
}

// copyTo sends the row as it is now, of a claim as it was evaluated, to up to n more owners, which are asked to
// acknowledge it, and answers how many. Owners whose disks are full, as far as this one knows, are asked only where
// that is said.
func (m *Machine) copyTo(p *pending, n int, full bool) int {
	sent, size := 0, 0
	m.View.inTurn(p, func(i int) bool {
		if sent < n && !p.asked.has(i) && !p.acked.has(i) && !p.refused.has(i) && (full || m.View.takes(p.owners[i])) {
			if size = m.copyAt(p, i); size < 0 {
				return false
			}
			sent++
		}
		return sent < n
	})
	if sent > 0 {
		m.takesLong(p, size)
	}
	return sent
}

// beginCopies prepares a write's pending state: an owner before this one that is up must be among the W.
func (m *Machine) beginCopies(p *pending, res wire.Result) {
	p.phase, p.result = phaseWrite, res
	p.hedgeAt = min(p.hedgeAt, m.now+m.patience.delay(m.cfg.Hedge)) // what was read before may have been large
	p.need = quorum(m.cfg.W, p.owners)
	p.asked, p.acked, p.must, p.refused, p.standins = 0, 0, 0, 0, p.standins[:0]
	if p.claim {
		p.need = m.View.votes(p.owners)
	}
	if !p.claim || m.whole(p.op.Partition) {
		p.acked.add(p.self)
	}
	if first, ok := m.View.first(p.op.Partition, p.owners); ok && first != m.cfg.Self {
		p.must.add(position(p.owners, first))
	}
}

// copySize is about how many bytes a copy of the operation's rows takes.
func (p *pending) copySize(row causal.Row) int {
	row, rows := p.copies(row)
	if p.group == nil {
		return row.Size()
	}
	it := wire.Item{Rows: rows}
	return it.RowSize()
}

func (m *Machine) onAck(p *pending, at int, it *wire.Item) {
	p.asked.drop(at)
	if it.Has(wire.FlagLacks) { // until it has caught up, others are asked first
		m.View.lagging[p.owners[at]] = m.now + lagsFor
	}
	// Each owner says so once at most: all of the rows follow nothing.
	if it.Has(wire.FlagLacks) && (p.group != nil || p.phase == phaseWriteBack) {
		if p.inFull = true; p.group != nil {
			p.group.whole()
		}
		if size := m.copyAt(p, at); size >= 0 {
			m.takesLong(p, size)
			return
		}
	}
	if it.Has(wire.FlagLacks) && p.all != nil && p.phase == phaseWrite {
		m.out.sendRow(p.owners[at], p.id, p.op, *p.all).Flags = p.mark()
		p.asked.add(at)
		return
	}
	if it.Has(wire.FlagRefused) {
		p.must.drop(at)
		if p.refused.add(at); !m.View.takes(p.owners[at]) {
			p.noRoom.add(at)
		}
	} else {
		p.acked.add(at)
	}
	if it.Has(wire.FlagUncovered) && p.phase == phaseWrite {
		m.Stats.Conflicts++
		p.beside = true
	}
	m.writeProgress(p)
}

// writeProgress ends a write, or a read that writes back, when enough places hold it or enough never will. Where no
// owner is left to ask, nodes that stand in for the missing ones are.
func (m *Machine) writeProgress(p *pending) {
	m.ownCopy(p)
	p.pardon(&m.View)
	have := p.met().count()
	if short := p.need - have - p.open().count(); short > 0 {
		if short -= m.copyTo(p, short, false); short > 0 && p.phase == phaseWrite && p.op.Code.Keyed() {
			m.standIn(p, short)
			if !m.View.hopes(p.owners) {
				m.copyTo(p, p.need-have-p.open().count(), true) // there may be room by now
			}
		}
	}
	switch {
	case have >= p.need && p.must&^p.acked == 0 && p.beside && p.wrote() && !p.repeated && !p.claim:
		m.again(p)
	case have >= p.need && p.must&^p.acked == 0 && p.group != nil && len(p.group.unwritten) > 0:
		p.group.won, p.known = true, p.knownToFirst()
		m.again(p)
	case have >= p.need && p.must&^p.acked == 0:
		if p.phase == phaseWrite && p.acked.count() >= quorum(m.cfg.R, p.owners) {
			m.Leases.learn(p)
		}
		m.finish(p, p.result)
	case have+p.open().count() >= p.need:
	case p.claim && p.beside && p.tries < maxVotes:
		p.tries++
		m.again(p)
	case m.now < p.deadline && (m.View.hopes(p.owners) && p.phase == phaseWrite || m.View.comes(p)):
	case p.phase == phaseWriteBack:
		m.unconfirmed(p)
	default:
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: uint8(have), Wanted: uint8(p.need)})
	}
}
