package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Exec takes in a batch: operations whose order does not matter (types.Chain makes one of several on a key), whose
// results come as Done with the token and their index. The operations' bytes must stay unchanged until then. Slot and
// partition are filled in here.
func (m *Machine) Exec(now int64, token uint64, ops []wire.Op) {
	m.View.at(now)
	for i := range ops {
		op := &ops[i]
		if m.ring == nil {
			m.deliver(origin{token: token, index: i}, status(wire.Loading))
			continue
		}
		if op.Code.Keyed() {
			op.Slot = ring.SlotOf(op.Key)
		}
		if op.Code.Keyed() || op.Code == wire.OpCountSlot || op.Code == wire.OpCountDatabase {
			op.Partition = m.ring.PartitionOfSlot(op.Slot)
		}
	}
	m.touchOps(ops)
	for i := range ops {
		if m.ring != nil {
			m.route(now, &ops[i], origin{
				token: token, index: i, partition: ops[i].Partition,
				deadline: now + m.cfg.Timeout + m.cfg.Travel.Time(ops[i].Size()),
			})
		}
	}
}

// touchOps and touchItems let the store fetch all rows of a batch at once, so that the waits for memory overlap.
func (m *Machine) touchOps(ops []wire.Op) {
	if m.ring == nil || len(ops) < 2 {
		return
	}
	m.refs = m.refs[:0]
	for i := range ops {
		m.refs = append(m.refs, ops[i].Ref())
	}
	m.store.Touch(m.refs)
}

func (m *Machine) touchItems(items []wire.Item) {
	if len(items) < 2 {
		return
	}
	m.refs = m.refs[:0]
	for i := range items {
		switch it := &items[i]; it.Kind {
		case wire.ItemWrite, wire.ItemRead:
			m.refs = append(m.refs, it.Ref())
		case wire.ItemOp:
			m.refs = append(m.refs, it.Op.Ref())
		case wire.ItemWritten, wire.ItemRow:
			if p := m.waiting.find(it.ID); p != nil && !it.Has(wire.FlagSame) {
				m.refs = append(m.refs, p.op.Ref())
			}
		}
	}
	m.store.Touch(m.refs)
}

// route sends an operation of a client of this node to where it is evaluated.
func (m *Machine) route(now int64, op *wire.Op, o origin) {
	if m.Pending() >= m.cfg.MaxPending {
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: "too many operations in flight"})
		return
	}
	owners := m.ring.OwnersOf(op.Partition)
	target, ok := m.View.first(op.Partition, owners)
	if !ok || op.Code.Write() && !m.View.takes(target) {
		if !m.await(now, op, o) {
			m.deliver(o, m.View.unreachable(op, owners))
		}
		return
	}
	mine := m.ring.Position(op.Partition, m.cfg.Self) >= 0 && !m.View.selfFilling(op.Partition)
	// only the first owner hears of all uses
	if mine && (target == m.cfg.Self || !op.Code.Write() && op.Code.Keyed() && !op.Code.AsksUse()) {
		m.coordinate(now, op, o)
		return
	}
	m.forward(now, op, o, target)
}

// coordinate evaluates an operation here: this node is an owner.
func (m *Machine) coordinate(now int64, op *wire.Op, o origin) {
	if m.store.Replica(op.Partition) == nil {
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: "this owner has no replica of the partition yet"})
		return
	}
	if !m.View.serves(op, o) {
		m.elsewhere(now, op, o)
		return
	}
	switch {
	case op.Code == wire.OpCount:
		m.deliver(o, wire.Result{Form: types.Int, Int: m.store.Count(op.Partition, m.wall(now))})
	case op.Code == wire.OpCountSlot:
		m.deliver(o, wire.Result{Form: types.Int, Int: m.store.CountSlot(op.Slot, m.wall(now))})
	case op.Code == wire.OpCountDatabase:
		m.deliver(o, wire.DatabaseSize(m.store.CountDatabase(op.Partition, ring.DatabaseAt(op.Slot), m.wall(now))))
	case !op.Code.Keyed() && op.Code != wire.OpFlush:
		m.deliver(o, wire.Result{
			Status: wire.Failed,
			Err:    "ERR the node that is asked runs a version of shoal that does not know this operation",
		})
	case op.Code.Write():
		m.startWrite(now, op, o)
	default:
		if first, _ := m.View.first(op.Partition, m.ring.OwnersOf(op.Partition)); first != m.cfg.Self && !o.handed &&
			m.View.misleads(op) {
			m.Stats.HandedOver++
			m.forwardTo(m.begin(now, op, o), first, wire.FlagHandedOver)
			return
		}
		m.startRead(now, op, o)
	}
}

// Step takes in items of a peer, in the order they were sent. Items this machine has no part in are ignored. The
// items' bytes must stay unchanged.
func (m *Machine) Step(now int64, from ring.NodeID, items []wire.Item) {
	m.View.at(now)
	m.touchItems(items)
	for i := range items {
		if it := &items[i]; !m.Parts.putOff(now, from, it) {
			m.take(now, from, it)
		}
	}
}

func (m *Machine) take(now int64, from ring.NodeID, it *wire.Item) {
	switch it.Kind {
	case wire.ItemOp:
		m.onOp(now, from, it)
	case wire.ItemWrite:
		m.owner.onWrite(from, it)
	case wire.ItemWriteAll:
		m.owner.onWriteAll(from, it)
	case wire.ItemLacks:
		m.owner.onLacks(from, it)
	case wire.ItemReadAll:
		m.owner.onReadAll(from, it)
	case wire.ItemFlush:
		m.owner.onFlush(from, it)
	case wire.ItemRead:
		m.owner.onRead(from, it)
	case wire.ItemClockRead:
		m.owner.onClockRead(from, it)
	case wire.ItemSyncing:
		if m.View.up[from] {
			m.View.onFilling(from, it)
			m.Grants.forgetLives(from)
		}
	case wire.ItemLease:
		m.Grants.onLease(from, it)
	case wire.ItemLeased:
		m.Leases.onLeased(from, it)
	case wire.ItemResult, wire.ItemAck, wire.ItemRow, wire.ItemRowAll, wire.ItemClock:
		if p := m.waiting.find(it.ID); p != nil {
			m.onAnswer(now, p, from, it)
		}
	case wire.ItemComing:
		m.onComing(now, from, it)
	case wire.ItemWritten:
		if p := m.waiting.find(it.ID); p != nil && p.phase == phaseForward && from == p.target {
			m.onWritten(p, it)
		}
	}
}

func (m *Machine) onAnswer(now int64, p *pending, from ring.NodeID, it *wire.Item) {
	if it.Kind == wire.ItemResult {
		if p.phase == phaseForward && (from == p.target || from == p.also) {
			m.onResult(now, p, from, it)
		}
		return
	}
	at := position(p.owners, from)
	if at < 0 && len(p.standins) > 0 {
		m.onStandin(now, p, from, it)
		return
	}
	row := it.Kind == wire.ItemRow || it.Kind == wire.ItemRowAll
	if at >= 0 && row && p.phase == phaseWriteBack {
		m.onLateRow(p, at, it)
		return
	}
	if at < 0 || !p.asked.has(at) {
		return
	}
	switch {
	case row && p.phase == phaseRead:
		m.onRow(now, p, at, it)
	case it.Kind == wire.ItemAck && (p.phase == phaseWrite || p.phase == phaseWriteBack):
		m.onAck(p, at, it)
	case it.Kind == wire.ItemClock && p.phase == phaseClocks:
		m.onClock(now, p, at, it)
	}
}

func position(owners []ring.NodeID, n ring.NodeID) int {
	for i, o := range owners {
		if o == n {
			return i
		}
	}
	return -1
}

// Up says that the connection to a peer stands.
func (m *Machine) Up(peer ring.NodeID) {
	m.View.connected(peer, true)
	m.Leases.connected(peer, true)
}

// Down says that the connection to a peer is gone: what it was asked it will not answer, and what it asked it does not
// wait for. Nothing of this connection may reach the next one: there the peer may be a new incarnation, which numbers
// its own questions from the start, so that an old answer would be taken for one of these.
func (m *Machine) Down(now int64, peer ring.NodeID) {
	m.View.at(now)
	m.View.connected(peer, false)
	m.Leases.connected(peer, false)
	m.Grants.dropLater(peer)
	m.owner.dropHeld(func(w *heldWrite) bool { return w.from == peer })
	m.Parts.drop(func(x *part) bool { return x.from == peer })
	delete(m.Parts.large, peer)
	for _, id := range m.waiting.snapshot() {
		p := m.waiting.find(id)
		if p == nil {
			continue
		}
		if p.from == peer {
			p.orphan = true
		}
		if p.phase == phaseForward {
			switch {
			case p.also == peer:
				p.also = 0
			case p.target == peer && p.also != 0:
				p.target, p.also = p.also, 0
			case p.target == peer:
				m.forwardLost(now, p)
			}
			continue
		}
		if at := position(p.owners, peer); at >= 0 {
			p.must.drop(at)
			p.asked.drop(at)
			if p.phase == phaseWrite || p.phase == phaseWriteBack {
				// it may have lost its last second, and be whole again before this write is acknowledged
				p.acked.drop(at)
			}
			m.progress(now, p)
		} else if p.standinLost(peer) {
			m.progress(now, p)
		}
	}
	m.out.dropBox(peer)
}

// Tick lets deadlines and hedges pass. Call it every few milliseconds.
func (m *Machine) Tick(now int64) {
	m.View.at(now)
	m.View.ticked = now
	m.Grants.keepPromises()
	m.owner.dropHeld(func(w *heldWrite) bool { return now-w.came >= heldFor })
	m.Parts.tick(now)
	m.owner.releasePulled()
	for _, id := range m.waiting.snapshot() {
		p := m.waiting.find(id)
		switch {
		case p == nil:
		case now >= p.deadline:
			m.Stats.Timeouts++
			m.expire(now, p)
		case p.stuck() && m.View.comes(p):
			p.refused = 0 // who has refused may have taken its place by now
			m.progress(now, p)
		case now >= p.hedgeAt && p.waitsForHints():
			p.giveUpHints()
			m.progress(now, p)
		case now >= p.hedgeAt && p.hedgeable() && m.patience.spend():
			p.hedgeAt, p.hedged = now+m.cfg.Hedge, true
			m.Stats.Hedges++
			m.hedge(p)
		case p.stuck():
			m.progress(now, p)
		}
	}
}

// hedgeable reports whether another owner may be asked to do the same. A forwarded write is never sent twice, and must
// not use up hedges that reads need.
func (p *pending) hedgeable() bool {
	switch p.phase {
	case phaseRead:
		return true
	case phaseWrite, phaseWriteBack:
		return p.op.Code.Keyed()
	case phaseForward:
		return !p.op.Code.Write() && p.op.Code.Keyed() && p.also == 0 && !p.waits
	}
	return false
}

// hedge asks one more owner to do what the ones asked have not done yet.
func (m *Machine) hedge(p *pending) {
	m.View.late(p)
	switch p.phase {
	case phaseRead:
		p.askByNow(m.store)
		m.askMore(p, 1)
	case phaseWriteBack:
		m.copyTo(p, 1, false)
	case phaseWrite:
		if m.copyTo(p, 1, false) > 0 {
			break
		}
		// All owners are asked, and some are slow. What a hint is taken for, they do not know of, and may answer a read
		// together.
		if half := p.begun + m.cfg.Timeout/2; m.now < half {
			p.hedgeAt = half
		} else {
			m.standIn(p, 1)
		}
	case phaseForward:
		m.View.lagging[p.target] = m.now + lagsFor
		m.View.inTurn(p, func(i int) bool {
			if p.owners[i] == p.target {
				return true
			}
			p.also = p.owners[i]
			m.out.sendOp(p, p.also)
			return false
		})
	}
}

const errBehind = "this node is still taking in what another owner has of the key"

// expire ends an operation at its deadline.
func (m *Machine) expire(now int64, p *pending) {
	switch p.phase {
	case phaseRead:
		if p.asked&p.ahead != 0 && !p.op.Code.Write() { // the owner is there, so what is here is no best guess
			m.finish(p, wire.Result{Status: wire.ClusterDown, Err: errBehind})
			return
		}
		p.asked = 0
		p.giveUpHints()
		m.progress(now, p)
	case phaseClocks:
		m.finish(p, status(wire.NoReplicas))
	case phaseForward:
		if p.waits {
			m.finish(p, m.View.unreachable(p.op, p.owners))
			return
		}
		if !p.op.Code.Write() {
			m.finish(p, status(wire.ClusterDown))
			return
		}
		m.finish(p, wire.Result{Status: wire.Uncertain, Wanted: uint8(quorum(m.cfg.W, p.owners))})
	case phaseWrite:
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: uint8(p.met().count()), Wanted: uint8(p.need)})
	case phaseWriteBack:
		m.finish(p, unshowable())
	}
}

// progress looks again at an operation after its questions changed.
func (m *Machine) progress(now int64, p *pending) {
	switch p.phase {
	case phaseForward:
		if p.waits {
			m.restart(now, p)
		}
	case phaseRead:
		m.readProgress(now, p)
	case phaseWrite, phaseWriteBack:
		m.writeProgress(p)
	case phaseClocks:
		m.clockProgress(now, p)
	}
}
