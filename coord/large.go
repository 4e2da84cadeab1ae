package coord

import (
	"fmt"

	"shoal/ring"
	"shoal/types"
	"shoal/wire"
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
			c := wire.Coming(wire.ItemResult, p.reply, bytes)
			*m.send(p.from, c.Kind, c.ID) = c
		}
	}
	p.hedged, p.hedgeAt = true, p.deadline
	return true
}

// onComing takes in that a large answer is on its way.
func (m *Machine) onComing(p *pending, from ring.NodeID, it *wire.Item) {
	kind, bytes := it.Announced()
	waits := false
	switch at := position(p.owners, from); {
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

// HeldUp says that this node did nothing for so many ms. What it waits for may have come meanwhile and lie unread, so
// its operations are given that time back: they must not be taken for unanswered before anybody looked.
func (m *Machine) HeldUp(ms int64) {
	for p := m.waiting.oldest; p != nil; p = p.newer {
		p.deadline += ms
		p.hedgeAt += ms
		p.held += ms
	}
}

// tooLarge says why a write is refused after which the key's values would take more than an owner's share of what
// owners can tell each other. Each owner may be alone on its side of a cut, and afterwards their values stand side by
// side: beyond MaxRow they would never be replicated. A write that only removes goes on.
func (m *Machine) tooLarge(c *types.Call) (errText string) {
	if len(c.Dots) == 0 || m.cfg.MaxRow == 0 {
		return ""
	}
	most, bytes := m.cfg.MaxRow/max(1, m.ring.N), c.After.Bytes()
	if bytes <= most || len(c.After.Find(c.Dots[0]).Payload) == 0 {
		return ""
	}
	return fmt.Sprintf("ERR the values of the key would take %d bytes together, and the most is %d: write less, or "+
		"remove siblings (VGET, VDEL)", bytes, most)
}

// tooLargeTogether is tooLarge for rows that travel together.
func (m *Machine) tooLargeTogether(changes []types.Change) (errText string) {
	most, bytes := m.cfg.MaxRow/max(1, m.ring.N), 0
	for i := range changes {
		bytes += changes[i].After.Bytes()
	}
	if bytes <= most || m.cfg.MaxRow == 0 {
		return ""
	}
	return fmt.Sprintf(
		"ERR the values of the keys would take %d bytes together, and the most is %d: write less at once", bytes, most)
}
