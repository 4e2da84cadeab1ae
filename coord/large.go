package coord

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// What is large takes its time, and is not to be cut off while it is on its way: the deadline of an operation follows
// the bytes that it waits for. Whoever sends a large answer announces it; an owner that takes longer because of a large
// row tells the node that forwarded the operation. The deadline of a forwarded operation itself, after which no owner
// begins it, never comes after that of the node that waits for it.

// takesLong gives an operation the time that so many bytes need from now on. Nobody else is asked to do the same
// meanwhile: that would only make it longer. It says nothing of how fast answers are, either. It reports whether they
// are that many.
func (m *Machine) takesLong(p *pending, bytes int) bool {
	more := m.cfg.Travel.Time(bytes)
	if more == 0 {
		return false
	}
	if until := m.now + m.cfg.Timeout + more; until > p.deadline {
		p.deadline = until
		if p.from != 0 && !p.orphan {
			m.out.announce(p.from, wire.ItemResult, p.reply, bytes)
		}
	}
	p.hedged, p.hedgeAt = true, p.deadline
	return true
}

// onComing takes in that a large answer is on its way.
func (m *Machine) onComing(now int64, from ring.NodeID, it *wire.Item) {
	kind, bytes := it.Announced()
	if kind == wire.ItemSynced {
		m.Parts.coming(now, from, bytes)
		return
	}
	p := m.waiting.find(it.ID)
	if p == nil {
		return
	}
	waits := false
	switch at := position(p.owners, from); {
	case kind == wire.ItemAck:
		if at >= 0 && p.asked.has(at) && (p.phase == phaseWrite || p.phase == phaseWriteBack) {
			hedgeAt := p.hedgeAt // the copy is small, and another owner may take it at once
			m.takesLong(p, bytes)
			p.hedgeAt = hedgeAt
		}
	case kind == wire.ItemResult || kind == wire.ItemWritten:
		waits = p.phase == phaseForward && (from == p.target || from == p.also)
	case (kind == wire.ItemRow || kind == wire.ItemRowAll) && at >= 0:
		waits = p.phase == phaseRead && p.asked.has(at)
	case kind == wire.ItemRow || kind == wire.ItemRowAll:
		waits = p.phase == phaseRead && p.standin(from) != nil
	}
	if waits {
		m.takesLong(p, bytes)
	}
}

// Paused says that this node did nothing for so many ms. What it waits for may have come meanwhile and lie unread, so
// its operations are given that time back: they must not be taken for unanswered before anybody looked.
func (m *Machine) Paused(ms int64) {
	for p := m.waiting.oldest; p != nil; p = p.newer {
		p.deadline += ms
		p.hedgeAt += ms
		p.held += ms
	}
}
