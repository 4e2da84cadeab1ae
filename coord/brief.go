package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// brief is a local client's write that waits for one answer: the result of its coordinator, or the acknowledgement of
// its second copy. It stands for an operation, in a sixth of the memory, and ends without one if that answer is the
// usual one. Everything else that concerns it finds the operation, because the opTable expands it first.
type brief struct {
	op       *wire.Op
	token    uint64
	index    int
	peer     ring.NodeID // that must answer
	begun    int64
	drift    int64
	deadline int64
	hedgeAt  int64
	phase    phase // phaseForward, or phaseWrite with a quorum of two

	// In phaseWrite:
	dot      causal.Dot
	lastSeq  uint64
	leaseTag uint64
	result   wire.Result
}

// isFresh reports whether a brief can hold an origin: that of a local client's request which has not waited yet.
func (l *local) isFresh(o *origin) bool {
	return *o == origin{token: o.token, index: o.index, partition: o.partition, arrived: l.now, deadline: o.deadline}
}

func (m *Machine) beginBrief(op *wire.Op, o *origin, ph phase, peer ring.NodeID) (*brief, uint64) {
	hedgeAt, due := m.now+m.hedger.delay(m.cfg.Hedge), o.deadline
	if ph == phaseWrite { // a forwarded write is never hedged
		due = min(due, hedgeAt)
	}
	b, id := m.ops.addBrief(due)
	b.op, b.token, b.index, b.peer, b.phase = op, o.token, o.index, peer, ph
	b.begun, b.drift, b.deadline, b.hedgeAt = m.now, m.drift, o.deadline, hedgeAt
	return b, id
}

// expandBrief returns the operation that a brief stands for. The ring map is still that of its beginning.
func (m *Machine) expandBrief(b *brief) *operation {
	p := m.blankOperation(b.op)
	p.origin = origin{token: b.token, index: b.index, partition: b.op.Partition, arrived: b.begun, deadline: b.deadline}
	p.timer, p.phase = timer{begun: b.begun, drift: b.drift, hedgeAt: b.hedgeAt}, b.phase
	if b.phase == phaseForward {
		p.forward = forwarding{target: b.peer, tries: 1}
		return p
	}
	p.attempt.dot, p.attempt.lastSeq, p.leaseTag, p.result = b.dot, b.lastSeq, b.leaseTag, b.result
	p.write.need = 2
	p.write.acked.add(p.self)
	p.write.asked.add(slices.Index(p.owners, b.peer))
	return p
}

// forwardBriefly is forward for a write of one slot that is not handed over. It reports whether it did.
func (m *Machine) forwardBriefly(op *wire.Op, o *origin, target ring.NodeID) bool {
	if !op.Code.Write() || !op.Code.Keyed() || op.Lock != 0 || !m.isFresh(o) {
		return false
	}
	_, id := m.beginBrief(op, o, phaseForward, target)
	m.out.sendOp(id, op, o.deadline, target).Flags = m.forwarder.flagsOf(op)
	return true
}

// replicateBriefly is replicate for a small row that the first owner has just stored without a vote. It returns nil,
// having done nothing, unless one more copy is a quorum and a prompt owner can store it.
func (m *Machine) replicateBriefly(op *wire.Op, o *origin, owners []ring.NodeID, rows *rowSet) *brief {
	if rows.entry == nil || owners[0] != m.cfg.Self || quorum(m.cfg.W, owners) != 2 || !m.isFresh(o) ||
		m.cfg.Travel.Time(rows.size()) > 0 {
		return nil
	}
	var accepting ownerSet
	var second ring.NodeID
	for i := 1; i < len(owners); i++ {
		if !m.View.acceptsCopy(owners[i], op.Partition) {
			continue
		}
		accepting.add(i)
		if (second == 0 || !m.out.awaitedBy(second) && m.out.awaitedBy(owners[i])) && !m.View.lags(owners[i]) {
			second = owners[i] // preferably one that gets a frame in this tick anyway
		}
	}
	if second == 0 {
		return nil
	}
	b, id := m.beginBrief(op, o, phaseWrite, second)
	for i, owner := range owners {
		if owner == second {
			m.out.sendCopy(owner, id, op, rows, 0)
		} else if accepting.has(i) {
			m.out.sendCopy(owner, 0, op, rows, 0)
		}
	}
	return b
}

// awaiting returns the brief with an ID if it waits for a peer in a phase, and otherwise nil.
func (m *Machine) awaiting(id uint64, peer ring.NodeID, ph phase) *brief {
	if b := m.ops.findBrief(id); b != nil && b.peer == peer && b.phase == ph {
		return b
	}
	return nil
}

// endBrief is finish for a brief that has got its usual answer.
func (m *Machine) endBrief(id uint64, b *brief, r *wire.Result) {
	owners := m.ring.OwnersOf(b.op.Partition)
	if b.phase == phaseWrite {
		m.hedger.observe(m.now - b.begun)
		if quorum(m.cfg.R, owners) <= 2 {
			m.Leases.confirm(b.op.Key, b.leaseTag)
		}
	}
	if r.Status == wire.OK {
		m.Eval.setUse(b.op)
	}
	if b.phase == phaseWrite || b.peer == owners[0] { // the first owner has the write, so no grant withholds it
		m.out.Done = append(m.out.Done, runner.Done{Token: b.token, Index: b.index, Result: *r})
	} else {
		m.deliver(origin{token: b.token, index: b.index, partition: b.op.Partition}, *r)
	}
	m.hedger.ended()
	m.ops.removeBrief(id)
}

// onResult passes a coordinator's result to the write or read that was forwarded.
func (m *Machine) onResult(from ring.NodeID, it *wire.Message) {
	if b := m.awaiting(it.ID, from, phaseForward); b != nil && it.Flags == 0 && !isLong(it.Result.Err) {
		m.endBrief(it.ID, b, it.Result)
	} else {
		m.onReply(it.ID, from, it)
	}
}
