package coord

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Exec starts a batch of operations whose order does not matter (types.Chain joins several on one key). Each result
// comes as a Done with the token and its index; the operations' bytes must stay unchanged until then. Exec fills in
// Slot and Partition.
func (m *Machine) Exec(now int64, token uint64, ops []wire.Op) {
	m.View.at(now)
	if m.ring == nil {
		for i := range ops {
			m.deliver(origin{token: token, index: i}, status(wire.Loading))
		}
		return
	}
	for i := range ops {
		op := &ops[i]
		if op.Code.Keyed() {
			op.Slot = ring.SlotOf(op.Key)
		}
		if op.Code.Keyed() || op.Code == wire.OpCountSlot || op.Code == wire.OpCountDatabase {
			op.Partition = m.ring.PartitionOfSlot(op.Slot)
		}
		op.Watching = op.Watching && !m.View.readQuorumsOverlap(op)
	}
	for first := 0; first < len(ops); first += prefetchWindow {
		m.execWindow(token, first, ops[first:min(first+prefetchWindow, len(ops))])
	}
	m.gate.serve()
}

// execWindow starts up to prefetchWindow operations. first is the index of ops[0] in its batch.
func (m *Machine) execWindow(token uint64, first int, ops []wire.Op) {
	var checked [prefetchWindow]bool
	for i := range ops {
		checked[i] = m.Pending() < m.cfg.MaxPending && m.sites.classOf(&ops[i]) == types.Local &&
			m.checker.add(&ops[i], token, first+i)
	}
	m.prefetch.operations(ops, checked[:])
	for i := range ops {
		if checked[i] {
			continue
		}
		weight := m.cfg.Travel.Weight(&ops[i]) + m.cfg.Travel.Growth(&ops[i])
		m.route(&ops[i], origin{
			token: token, index: first + i, partition: ops[i].Partition, arrived: m.now,
			deadline: m.now + m.cfg.Timeout + m.cfg.Travel.Time(weight),
		})
	}
}

// Step processes a peer's messages in the order they were sent, and ignores those meant for other packages. Their
// bytes must stay unchanged; see Retains.
func (m *Machine) Step(now int64, from ring.NodeID, items []wire.Message) {
	m.View.at(now)
	for i := range items {
		if i%prefetchWindow == 0 {
			m.prefetch.messages(items[i:min(i+prefetchWindow, len(items))])
		}
		m.dispatch(from, &items[i])
	}
	m.gate.serve()
}

// dispatch processes a message, unless it must wait for the writes that it depends on.
func (m *Machine) dispatch(from ring.NodeID, it *wire.Message) {
	if !m.Buffer.holdRows(from, it) {
		m.receive(from, it)
	}
}

// receive processes one message.
func (m *Machine) receive(from ring.NodeID, it *wire.Message) {
	switch it.Kind {
	case wire.MsgOp:
		m.onOp(from, it)
	case wire.MsgWrite, wire.MsgWriteAll:
		m.respondGuarded(func() { m.responder.onWrite(from, it) })
	case wire.MsgEntries:
		m.onEntries(from, it.Blob)
	case wire.MsgStored:
		m.onStored(from, it.Blob)
	case wire.MsgCheck:
		m.responder.onCheck(from, it)
	case wire.MsgChecked:
		m.onChecked(from, it)
	case wire.MsgFollows:
		m.follower.onFollows(from, it)
	case wire.MsgLacks:
		m.respondGuarded(func() { m.responder.onLacks(from, it) })
	case wire.MsgFlush:
		m.responder.onFlush(from, it)
	case wire.MsgRead, wire.MsgReadAll:
		m.answerRead(from, it)
	case wire.MsgUsed:
		m.respondGuarded(func() { m.onUsed(it) })
	case wire.MsgUses:
		m.respondGuarded(func() { m.onUses(it.Blob) })
	case wire.MsgClockRead:
		m.responder.onClockRead(from, it)
	case wire.MsgSyncing:
		if m.View.up[from] {
			m.View.onSyncing(from, it)
			m.Grants.forgetActors(from)
		}
	case wire.MsgLock, wire.MsgUnlock, wire.MsgLocked:
		switch sender, forSelf := m.gate.mail.open(from, it); {
		case !forSelf:
		case it.Kind == wire.MsgLock:
			m.keeper.onLock(sender, it)
		case it.Kind == wire.MsgUnlock:
			m.keeper.onUnlock(it)
		default:
			m.acquirer.onLocked(sender, it)
		}
	case wire.MsgBallot:
		m.Election.onBallot(from, it)
	case wire.MsgLease:
		m.Grants.onLease(from, it)
	case wire.MsgLeased:
		m.Leases.onLeased(from, it)
	case wire.MsgResult:
		m.onResult(from, it)
	case wire.MsgWritten, wire.MsgAck, wire.MsgRow, wire.MsgRowAll:
		m.onReply(it.ID, from, it)
	case wire.MsgClock:
		m.onClock(from, it)
	case wire.MsgLargeAnswer:
		m.onComing(from, it)
	}
}

// onReply passes a reply to an operation, unless that has ended.
func (m *Machine) onReply(id uint64, from ring.NodeID, it *wire.Message) {
	if p := m.ops.find(id); p != nil {
		m.guardOperation(p, func() { m.takeSteps(p, m.handlers[p.phase].onReply(p, from, it)) })
	}
}

// onClock passes an owner's clock to the operations that share the request, or to a flush.
func (m *Machine) onClock(from ring.NodeID, it *wire.Message) {
	waiters := m.barrier.requests.answered(from, it.ID)
	if waiters == nil {
		m.onReply(it.ID, from, it)
		return
	}
	kept := *it
	if it.Clock != nil {
		kept.Clock = new(it.Clock.Clone())
	}
	for _, id := range waiters {
		m.onReply(id, from, &kept)
	}
}

// applyDelta implements bufferSink.
func (m *Machine) applyDelta(b *buffered) bool { return m.responder.applyDelta(b) }

// onComing processes the announcement of a large reply, which must not time out while it is in transit.
func (m *Machine) onComing(from ring.NodeID, it *wire.Message) {
	kind, bytes := it.Announced()
	if kind == wire.MsgSynced {
		m.Buffer.onLargeSync(from, bytes)
		return
	}
	p := m.ops.find(it.ID)
	if p == nil {
		return
	}
	awaited := false
	switch at := slices.Index(p.owners, from); kind {
	case wire.MsgAck:
		if p.writing() && at >= 0 && p.write.asked.has(at) {
			hedgeAt := p.timer.hedgeAt // the copy is small, and another owner may store it at once
			m.out.extend(p, bytes)
			p.timer.hedgeAt = hedgeAt
		}
	case wire.MsgResult, wire.MsgWritten:
		awaited = (p.phase == phaseForward || p.phase == phaseRemote) && p.forward.awaits(from)
	case wire.MsgRow, wire.MsgRowAll:
		awaited = p.phase == phaseRead && (at >= 0 && p.read.asked.has(at) || at < 0 && p.read.fallback(from) != nil)
	}
	if awaited {
		m.out.extend(p, bytes)
	}
}

// Up reports that a peer has connected.
func (m *Machine) Up(peer ring.NodeID) {
	m.View.connected(peer, true)
	m.Leases.connected(peer, true)
	m.Election.connected(peer, true)
}

// Down reports that a peer has disconnected: it will neither answer nor wait for answers. Nothing from this connection
// may reach the next one. A restarted peer numbers its requests from the start, and would take an old reply for a new.
func (m *Machine) Down(now int64, peer ring.NodeID) {
	m.View.at(now)
	m.View.connected(peer, false)
	m.Leases.connected(peer, false)
	m.Election.connected(peer, false)
	m.Grants.dropWithheld(peer)
	m.proposals.dropReads(peer)
	m.Buffer.disconnected(peer)
	m.follower.forget(func(w *awaitedWrites) bool { return w.from == peer })
	for p := range m.ops.all {
		if p.origin.from == peer {
			p.origin.orphan = true
		}
		m.guardOperation(p, func() { m.takeSteps(p, m.handlers[p.phase].onDown(p, peer)) })
	}
	m.abandonChecks(func(k *check) bool { return k.peer == peer })
	m.barrier.requests.disconnected(peer)
	m.keeper.disconnected(peer)
	m.acquirer.disconnected(peer)
	m.gate.serve()
	m.out.dropBox(peer)
}

// Tick fires deadlines and hedges. Call it every few milliseconds.
func (m *Machine) Tick(now int64) {
	m.View.at(now)
	m.View.ticked = now
	m.Grants.tick(m.sendWithheld)
	m.Buffer.tick(m)
	m.follower.forget(func(w *awaitedWrites) bool { return now >= w.until+movePatience*m.cfg.Timeout })
	m.barrier.requests.tick()
	m.Election.tick()
	m.hedgeChecks()
	m.ops.expandDue(now)
	for p := range m.ops.expanded {
		m.guardOperation(p, func() { m.tickOperation(p) })
	}
	m.keeper.tick()
	m.acquirer.tick()
	m.gate.serve()
}

// tickOperation fires the deadline or the hedge of an operation, if it is due.
func (m *Machine) tickOperation(p *operation) {
	now := m.now
	h, t := m.handlers[p.phase], &p.timer
	switch {
	case now >= p.origin.deadline:
		m.Stats.Timeouts++
		m.advance(p, h.expire(p))
	case p.stuck() && m.View.expectsTakeover(p):
		*p.refused() = 0 // an owner that refused may have taken over its position by now
		m.advance(p, h.progress(p))
	case now >= t.hedgeAt && p.phase == phaseRead && p.read.awaitsHints():
		p.read.abandonHints()
		m.advance(p, h.progress(p))
	case now >= t.hedgeAt && p.hedgeable() && m.hedger.spend():
		t.hedgeAt, t.hedged = now+m.cfg.Hedge, true
		m.Stats.Hedges++
		h.hedge(p)
	case p.stuck():
		m.advance(p, h.progress(p))
	}
}

// answerRead has the responder answer a request for rows.
func (m *Machine) answerRead(from ring.NodeID, it *wire.Message) {
	if m.Eval.runner.Uses != nil && it.Has(wire.FlagNoTouch) {
		m.Eval.runner.Uses.Overlook(true)
		defer m.Eval.runner.Uses.Overlook(false)
	}
	m.respondGuarded(func() { m.responder.onRead(from, it) })
}

// sendWithheld sends a reply that a lease grant no longer withholds.
func (m *Machine) sendWithheld(w *withheld) {
	switch w.item.Kind {
	case wire.MsgInvalid:
		m.deliver(w.origin, w.result)
	case wire.MsgRead, wire.MsgReadAll:
		m.answerRead(w.to, &w.item)
	default:
		m.out.send(w.to, w.item.Kind, w.item.ID).Flags = w.item.Flags
	}
}

// Fetched reports that the reply to a CausalBuffer.Fetch has been stored, and processes what waited for it.
func (m *Machine) Fetched(now int64, p ring.Partition, peer ring.NodeID) {
	defer m.gate.serve()
	m.View.at(now)
	m.Buffer.fetched(m, p, peer)
	for op := range m.ops.expanded {
		if op.phase == phaseBarrier && op.op.Partition == p {
			m.guardOperation(op, func() { m.takeSteps(op, m.barrier.onSynced(op, peer)) })
		}
	}
}

// Paused reports that this node was stalled for ms. Replies may have arrived meanwhile and still be unread, so the
// operations get that time back.
func (m *Machine) Paused(ms int64) {
	m.checker.paused(ms)
	m.keeper.paused(ms)
	m.acquirer.paused(ms)
	for p := m.ops.first(); p != nil; p = p.newer {
		p.origin.deadline += ms
		p.origin.untold += ms
		p.timer.hedgeAt += ms
		p.timer.paused += ms
	}
}
