package coord

import (
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// A shipped copy is appended to the log only where its message would be stored and acknowledged without a remark. In
// every other case it becomes that message, so no rule of the protocol exists twice.

// onEntries processes a block of copies. Whatever follows a malformed one is lost, like a malformed frame.
func (m *Machine) onEntries(from ring.NodeID, block []byte) {
	for len(block) > 0 {
		n := 0
		for ; n < len(m.responder.copies) && len(block) > 0; n++ {
			var err error
			if block, err = m.responder.copies[n].Decode(block); err != nil {
				m.Stats.MalformedBlocks++
				break
			}
		}
		if n > 1 && m.cfg.Entries != nil {
			m.cfg.Entries.TouchCopies(m.responder.copies[:n])
		}
		for i := range n {
			m.onCopy(from, &m.responder.copies[i])
		}
	}
}

func (m *Machine) onCopy(from ring.NodeID, c *shipping.Copy) {
	if c.Answers && c.Result.Value != nil {
		m.retains = true // the result points into the frame
	}
	if c.Answers && m.appendAnswer(from, c) || !c.Answers && m.responder.appendCopy(from, c) {
		m.Stats.Appended++
		return
	}
	it, err := c.Message(nil)
	if err != nil {
		m.Stats.MalformedBlocks++
		return
	}
	m.dispatch(from, &it)
}

// appendAnswer stores the row of a write that this node has forwarded, and ends the operation. It reports whether it
// did.
func (m *Machine) appendAnswer(from ring.NodeID, c *shipping.Copy) bool {
	b := m.awaiting(c.ID, from, phaseForward)
	if b == nil {
		return false
	}
	m.Eval.writer = b.op.ClientID
	stored := m.responder.append(from, c)
	m.Eval.writer = 0
	if stored {
		m.endBrief(c.ID, b, &c.Result)
	}
	return stored
}

// appendCopy stores and acknowledges a copy, and reports whether it did.
func (r *responder) appendCopy(from ring.NodeID, c *shipping.Copy) bool {
	if !r.append(from, c) {
		return false
	}
	switch p := c.Ref.Partition; {
	case r.crossing.hasCrossed(from, c.ID):
		r.crossing.passOnEntry(c)
	case c.ID == 0:
	case r.grants.Quiet(p, false):
		r.acknowledge(from, &wire.Message{Kind: wire.MsgWrite, ID: c.ID, Partition: p}, 0)
	default:
		r.out.acknowledgeStored(from, c.ID)
	}
	return true
}

// append stores a copy that needs no merge and need not wait, and reports whether it did. For a conditional write that
// is a vote in its favor: the row that it replaces has nothing that it had not seen.
func (r *responder) append(from ring.NodeID, c *shipping.Copy) bool {
	p, key := c.Ref.Partition, c.Ref.Key
	if r.cfg.Entries == nil || r.replicaOf(p) == nil || r.store.Full() || r.buffer.mayHold(p, key) ||
		r.proposals.holds(key) || c.Flags&wire.FlagConditional != 0 && !r.inSync(p) {
		return false
	}
	r.grants.noteCopy(from, p, c.Actor(), c.Flags)
	r.grants.beginCopy(from, p, c.Flags)
	stored := r.cfg.Entries.Append(c)
	r.grants.endCopy()
	return stored
}

// onStored processes the acknowledgements of copies.
func (m *Machine) onStored(from ring.NodeID, ids shipping.IDs) {
	ack := wire.Message{Kind: wire.MsgAck}
	for id := range ids.All {
		if b := m.awaiting(id, from, phaseWrite); b != nil {
			m.endBrief(id, b, &b.result)
			continue
		}
		ack.ID = id
		m.onReply(id, from, &ack)
	}
}
