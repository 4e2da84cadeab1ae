package coord

import (
	"bytes"
	"slices"

	"shoal/causal"
	"shoal/ring"
	"shoal/types"
	"shoal/wire"
)

// startWrite begins a write at an owner.
func (m *Machine) startWrite(now int64, op *wire.Op, o origin) {
	owners := m.ring.OwnersOf(op.Partition)
	if !m.enoughFor(op, owners) {
		if !dials(m, owners) || !m.await(now, op, o) {
			m.deliver(o, m.unreachable(op, owners))
		}
		return
	}
	first, _ := m.first(op.Partition, owners)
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
	row, err := m.store.Look(op.Partition, op.Slot, op.Key)
	if err != nil {
		m.deliver(o, m.unreadable(err))
		return
	}
	alone := len(owners) == 1
	if !alone && m.lacksSome(op.Partition, owners) {
		m.readFirst(now, op, o, row, nil)
		return
	}
	m.call.Trial = !alone && row.Large() && !m.Leases.Hold(op.Partition) // with a lease nobody is read first
	c := m.run(m.wall(now), op, row)
	if m.call.Trial = false; c.Broken {
		m.Leases.leads(op.Partition) // it would have gained by one
		m.readFirst(now, op, o, row, nil)
		return
	}
	claims := !alone && c.Claims && m.majority(op.Partition, owners)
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
	m.keep(op, c)
	if alone {
		m.deliver(o, res)
		return
	}
	row, made, f := c.After, causal.Dot{}, wire.FlagComplete
	if (c.Replaces || c.Renews) && !c.Looked {
		made, f = c.Dots[0], 0
	}
	if claims {
		made, f = c.Dots[0], wire.FlagClaim
	}
	if !(claims && len(c.Dots) > 1) && m.answerWithRow(op, o, owners, &res, row, f) {
		return
	}
	p := m.begin(now, op, o)
	m.Leases.watch(p, &row)
	if p.made, p.claim = made, claims; claims {
		p.more = slices.Clone(c.Dots[1:])
	}
	m.replicate(p, res, row)
}

// lacksSome reports whether this replica's rows probably lack writes that were acknowledged elsewhere.
func (m *Machine) lacksSome(p ring.Partition, owners []ring.NodeID) bool {
	return owners[0] != m.cfg.Self || m.passedOver[m.cfg.Self] || !m.whole(p) || m.current != nil && !m.current(p)
}

// readFirst reads a quorum before a write, where this replica probably lacks something, and for every write that looks
// at the row, which cannot do with that: its answer would be wrong, and what it keeps of an old value would bring that
// back. A write that only replaces can; see again. c is what came of it on this row, nil: it did not run. Where that
// was nothing to write, it is a read and its answer stands as that of a read does: see show.
func (m *Machine) readFirst(now int64, op *wire.Op, o origin, row causal.Container, c *types.Call) {
	m.Stats.ReadFirst++
	p := m.begin(now, op, o)
	if c != nil && len(c.Dots) == 0 {
		p.early, p.result = true, wire.Reply(c.Reply)
	}
	m.ask(now, p, row.Digest())
}

// unreadable answers an operation whose row is damaged here. A write that was based on a lost row would claim to have
// seen dots of its own life that it no longer holds: so nothing is written, and whoever takes the row back from another
// owner begins a new life first. Each refusal beginning one would cost an fsync, the pulls under way, and an actor in
// the vectors of other rows.
func (m *Machine) unreadable(err error) wire.Result {
	m.Stats.Unreadable++
	return wire.Result{
		Status: wire.Failed, Err: "this node's copy of the key is damaged and was not used: " + err.Error(),
	}
}

// writeNow evaluates a write whose quorum read is done, on the row as it is now.
func (m *Machine) writeNow(now int64, p *pending) {
	// this node stood still: what the owners told may be old, and its client waits no more
	if now >= p.deadline-p.held {
		m.finish(p, status(wire.NoReplicas))
		return
	}
	if m.store.Full() || p.apart != nil { // what the owners answered is not in the store
		m.yield(now, p)
		return
	}
	if !m.enoughFor(p.op, p.owners) {
		m.finish(p, m.unreachable(p.op, p.owners))
		return
	}
	if p.group != nil {
		m.writeGroup(now, p)
		return
	}
	row, err := m.store.Look(p.op.Partition, p.op.Slot, p.op.Key)
	if err != nil {
		m.finish(p, m.unreadable(err))
		return
	}
	if p.claim {
		m.voteAgain(now, p, row.Flat())
		return
	}
	c := m.run(now+p.drift, p.op, row)
	if p.wrote() && !stands(row, c.After, p.made) {
		// who replaced it had not seen either what this write met, and may never do so
		if at := now + p.drift; conflicts(row, at) || len(c.Dots) > 0 && contested(row, c.After, c.Dots[0], at) {
			p.result = wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: uint8(quorum(m.cfg.W, p.owners))}
		}
		m.finish(p, p.result) // somebody has seen it and replaced it
		return
	}
	res := wire.Reply(c.Reply)
	if c.Renews && p.wrote() { // its own elements are there by now, and not new
		res = p.result
	}
	if len(c.Dots) == 0 { // it has only looked
		m.confirm(p, res, row.Digest(), row)
		return
	}
	if c.Claims && m.majority(p.op.Partition, p.owners) {
		m.claim(p, c)
		return
	}
	if c.Claims && (m.cfg.Strict || !c.Removes()) {
		m.finish(p, m.unreachable(p.op, p.owners))
		return
	}
	if p.wrote() { // it was told
		c.Events = c.Events[:0]
	}
	m.keep(p.op, c)
	if !p.differed && m.answerWithRow(p.op, p.origin(), p.owners, &res, c.After, wire.FlagComplete) {
		m.forget(p)
		return
	}
	m.replicate(p, res, c.After)
}

// answerWithRow ends a write that another owner forwarded where two copies are enough: the answer takes the container
// there, and when that owner has stored it the two are made; the remaining owners are sent theirs and nobody waits for
// them. It reports whether it could. The flag says what that owner is to do when it holds something that the write had
// not seen: FlagClaim: take nothing, and go on with the claim; FlagComplete: nothing; none: repeat the write, see
// again.
func (m *Machine) answerWithRow(
	op *wire.Op, o origin, owners []ring.NodeID, res *wire.Result, row causal.Container, f wire.Flags,
) bool {
	if !o.shared || o.orphan || !m.up[o.from] || position(owners, o.from) < 0 || m.Promises.Quiet(op.Partition, false) {
		return false
	}
	if quorum(m.cfg.W, owners) > 2 || f == wire.FlagClaim && (m.votes(owners) > 2 || !m.whole(op.Partition)) {
		return false
	}
	if first, ok := m.first(op.Partition, owners); ok && first != m.cfg.Self { // it must be among the W
		return false
	}
	row, _ = travels(row, f == wire.FlagClaim)
	it := m.answer(o.from, wire.ItemWritten, o.reply, res)
	it.Life, it.Row = m.store.Replica(op.Partition).Life, row
	it.Flags = f
	if row.Delta == nil && len(row.Versions) == 1 && len(op.Args) > 0 && same(row.Versions[0].Payload, op.Args[0]) {
		it.Flags |= wire.FlagShared
	}
	for _, owner := range owners {
		if owner != m.cfg.Self && owner != o.from && m.reaches(owner, op.Partition) && m.takes(owner) {
			m.sendRow(owner, 0, op, row).Flags = f & wire.FlagClaim
		}
	}
	return true
}

// same reports whether two slices are one piece of memory.
func same(a, b []byte) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// newestOf is the newest dot of a life in a row: what was claimed, where other elements of a collection stand beside
// it.
func newestOf(life causal.Actor, row causal.Container) (d causal.Dot) {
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
	row, err := m.store.Look(p.op.Partition, p.op.Slot, p.op.Key)
	if rep == nil || err != nil || !m.lastCopy(max(it.Row.Size(), p.op.Size())) {
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: 2})
		return
	}
	m.Promises.heardLife(p.target, p.op.Partition, it.Life)
	if !it.Has(wire.FlagClaim) && m.holdAnswer(p, it, row) {
		return
	}
	m.writer = p.op.By
	defer func() { m.writer = 0 }()
	in := it.Row
	if it.Has(wire.FlagShared) && len(in.Versions) == 1 {
		v := in.Versions[0]
		v.Payload = p.op.Args[0]
		in.Versions = append(m.call.Rules.Arena.Versions(1), v)
	}
	if it.Has(wire.FlagClaim) {
		if p.result = *it.Result; !p.moved && m.accepts(rep, p.op.Partition, p.op.Slot, p.op.Key, row, in) {
			m.finish(p, p.result)
			return
		}
		m.retains = true // the answer's bytes
		p.claim, p.made = true, newestOf(it.Life, in)
		m.again(p)
		return
	}
	if a := m.admit(rep, p.op.Partition, p.op.Slot, p.op.Key, row, in); m.beside(&a, it.Life, in) {
		m.Stats.Conflicts++
		if !it.Has(wire.FlagComplete) {
			p.result = *it.Result
			p.result.Value = bytes.Clone(it.Result.Value)
			p.made = newestOf(it.Life, in)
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

// replicate sends the whole container to the other owners and waits for W copies. This node's own is one. Only as many
// owners as are needed are asked to acknowledge theirs; when one of them fails or is slow another is asked. A large row
// is not to be sent twice, so everybody is asked.
func (m *Machine) replicate(p *pending, res wire.Result, row causal.Container) {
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
			m.reaches(owner, p.op.Partition) && m.takes(owner) && !m.lags(owner) {
			chosen.add(i)
			want--
		}
	}
	m.inTurn(p, func(i int) bool {
		if !m.takes(p.owners[i]) {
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
		m.sendCopy(p, p.owners[i], id, row).Flags = p.mark()
		return true
	})
	m.writeProgress(p)
}

// travels is a row as other owners are sent it: as a difference where that is possible. They vote on all that comes of
// it.
func travels(row causal.Container, vote bool) (_ causal.Container, differs bool) {
	if row.Elements == nil {
		return row, false
	}
	difference := row.Difference
	if vote {
		difference = row.DifferenceOrNothing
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
	m.inTurn(p, func(i int) bool {
		if sent < n && !p.asked.has(i) && !p.acked.has(i) && !p.refused.has(i) && (full || m.takes(p.owners[i])) {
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
		p.need = m.votes(p.owners)
	}
	if !p.claim || m.whole(p.op.Partition) {
		p.acked.add(p.self)
	}
	if first, ok := m.first(p.op.Partition, p.owners); ok && first != m.cfg.Self {
		p.must.add(position(p.owners, first))
	}
}

// sendCopy sends an operation's row, or those of its group.
func (m *Machine) sendCopy(p *pending, to ring.NodeID, id uint64, row causal.Container) *wire.Item {
	if p.group == nil {
		return m.sendRow(to, id, p.op, row)
	}
	it := m.send(to, wire.ItemWriteAll, id)
	it.Partition, it.Life, it.Rows = p.op.Partition, m.store.Replica(p.op.Partition).Life, flat(p.group.copies)
	return it
}

// copySize is about how many bytes that takes.
func (p *pending) copySize(row causal.Container) int {
	if p.group == nil {
		return row.Size()
	}
	it := wire.Item{Rows: p.group.copies}
	return it.RowSize()
}

func (m *Machine) sendRow(to ring.NodeID, id uint64, op *wire.Op, row causal.Container) *wire.Item {
	it := m.send(to, wire.ItemWrite, id)
	it.Partition, it.Slot, it.Key = op.Partition, op.Slot, op.Key
	it.Life, it.Row = m.store.Replica(op.Partition).Life, row.Flat()
	return it
}

func (m *Machine) onAck(p *pending, at int, it *wire.Item) {
	p.asked.drop(at)
	if it.Has(wire.FlagLacks) && p.group != nil { // each owner says so once at most: all of the rows follow nothing
		p.group.whole()
		if m.copyAt(p, at) >= 0 {
			return
		}
	}
	if it.Has(wire.FlagLacks) && p.all != nil && p.phase == phaseWrite {
		m.sendRow(p.owners[at], p.id, p.op, *p.all).Flags = p.mark()
		p.asked.add(at)
		return
	}
	if it.Has(wire.FlagRefused) {
		p.must.drop(at)
		p.refused.add(at)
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
	have := p.met().count()
	if short := p.need - have - p.open().count(); short > 0 {
		if short -= m.copyTo(p, short, false); short > 0 && p.phase == phaseWrite && p.op.Code.Keyed() {
			m.standIn(p, short)
			if !m.hopes(p.owners) {
				m.copyTo(p, p.need-have-p.open().count(), true) // there may be room by now
			}
		}
	}
	switch {
	case have >= p.need && p.must&^p.acked == 0 && p.beside && p.wrote() && !p.repeated && !p.claim:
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
	case m.now < p.deadline && (m.hopes(p.owners) && p.phase == phaseWrite || m.comes(p)):
	case p.phase == phaseWriteBack:
		m.unconfirmed(p)
	default:
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: uint8(have), Wanted: uint8(p.need)})
	}
}

// onWrite takes in a container that a peer coordinated, or writes back. Id 0: nobody waits for the acknowledgement.
func (m *Machine) onWrite(from ring.NodeID, it *wire.Item) {
	rep := m.replicaOf(it.Partition)
	if rep == nil || m.store.Full() && !(m.held.awaited(it.Key) && m.lastCopy(it.Row.Size())) {
		m.acknowledge(from, it, wire.FlagRefused)
		return
	}
	row, err := m.store.Look(it.Partition, it.Slot, it.Key)
	if err != nil {
		m.Stats.Unreadable++
		m.acknowledge(from, it, wire.FlagRefused)
		return
	}
	if it.Has(wire.FlagPart) && rep.Voids(row, it.Row) {
		m.acknowledge(from, it, wire.FlagRefused)
		return
	}
	m.Promises.heardLife(from, it.Partition, it.Life)
	if !it.Has(wire.FlagClaim) && m.hold(from, it, row) {
		return
	}
	if it.Has(wire.FlagClaim) {
		switch {
		case !m.whole(it.Partition): // it may have forgotten what forbids this
			m.acknowledge(from, it, wire.FlagRefused)
		case m.accepts(rep, it.Partition, it.Slot, it.Key, row, it.Row):
			m.acknowledge(from, it, 0)
		case it.Row.Delta != nil && !row.Vector.CoversAll(it.Row.Delta.From):
			m.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
		default:
			m.acknowledge(from, it, wire.FlagRefused|wire.FlagUncovered)
		}
		return
	}
	m.takeCopy(from, it, rep, row)
	m.release(it.Key)
}

// takeCopy merges a copy into the row, and returns the outcome.
func (m *Machine) takeCopy(
	from ring.NodeID, it *wire.Item, rep *causal.Replica, row causal.Container,
) causal.Container {
	a := m.admit(rep, it.Partition, it.Slot, it.Key, row, it.Row)
	switch {
	case !m.beside(&a, it.Life, it.Row):
		m.acknowledge(from, it, 0)
	case it.ID == 0 && len(a.Fresh) > 0:
		m.Stats.Conflicts++ // nobody waits to be told
	default:
		m.acknowledge(from, it, wire.FlagUncovered)
	}
	return a.Row
}

// beside reports whether what a container brought stands beside a value that it had not seen. What came first, but was
// written later, is none: it had seen the container, or is of the same life, which knows what it wrote before. Nor is a
// value that has ended for everybody: owners reap it at different moments, so that what is written at one after that
// has not seen what another still has. Elements of one collection are not beside each other, but together, unless they
// are values of the same one.
func (m *Machine) beside(a *causal.Admitted, life causal.Actor, in causal.Container) bool {
	if !a.Uncovered {
		return false
	}
	ended := m.wall(m.now) - 2*skewBound
	renewed := func(v causal.Version) bool {
		return v.Kind.Element() && v.Dot.Actor == life && a.Row.Twin(&v, in.Vector, ended)
	}
	if slices.ContainsFunc(in.Versions, renewed) {
		return true
	}
	elements := in.Delta != nil ||
		slices.ContainsFunc(in.Versions, func(v causal.Version) bool { return v.Kind.Element() })
	unseen := func(v causal.Version) bool {
		return v.Dot.Actor != life && v.Live(ended) && !in.Vector.Covers(v.Dot) && !(elements && v.Kind.Element())
	}
	brought := func(v causal.Version) bool { return in.Find(v.Dot) != nil }
	return slices.ContainsFunc(a.Row.Versions, unseen) && slices.ContainsFunc(a.Row.Versions, brought)
}

// joined reports whether this node's row has taken in a value since a write replaced all that it held, of a key or of
// an element.
func (m *Machine) joined(row causal.Container, made causal.Dot) bool {
	own := row.Find(made)
	if own != nil && own.Kind.Element() && row.Twin(own, nil, m.wall(m.now)-2*skewBound) {
		return true
	}
	return own != nil && slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Dot.Actor != made.Actor && v.Live(m.wall(m.now)-2*skewBound) &&
			!(own.Kind.Element() && v.Kind.Element())
	})
}

// skewBound is how far, ms, the clock of a node that coordinates is from the others' at most.
const skewBound = 500

// acknowledge answers a copy if anybody waits for that.
func (m *Machine) acknowledge(from ring.NodeID, it *wire.Item, f wire.Flags) {
	switch {
	case it.ID == 0:
	case f&wire.FlagRefused == 0 && m.Promises.Quiet(it.Partition, false) &&
		m.Promises.postpone(from, it.Partition, &wire.Item{Kind: wire.ItemAck, ID: it.ID, Flags: f}):
	default:
		m.send(from, wire.ItemAck, it.ID).Flags = f
	}
}

// admit merges a container into the row by the late-message rule and stores the outcome.
func (m *Machine) admit(
	rep *causal.Replica, p ring.Partition, s ring.Slot, key []byte, row, in causal.Container,
) causal.Admitted {
	a := rep.Admit(row, in)
	if a.TwoValues {
		m.Stats.TwoValues++
	}
	if a.Changed || len(a.Fresh) > 0 {
		m.store.Put(p, s, key, a.Row, a.Fresh)
	}
	return a
}

// replicaOf is the replica of a partition that the ring map gives to this node, nil when it is none of its business or
// is being filled: then it answers nothing and takes nothing.
func (m *Machine) replicaOf(p ring.Partition) *causal.Replica {
	if m.ring == nil || int(p) >= m.ring.Q || m.ring.Position(p, m.cfg.Self) < 0 {
		return nil
	}
	if rep := m.store.Replica(p); rep != nil && !rep.Filling {
		return rep
	}
	return nil
}
