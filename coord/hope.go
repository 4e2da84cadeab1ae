package coord

import "shoal/ring"

// Who is up is one node's opinion, and a node that stood still (a stopped process, a machine that was suspended) has
// none that is worth much: it finds all its connections gone, while the others have gone on without it. So for half of
// an operation's time after an owner was lost, a quorum that lacks it is waited for; only then the node takes that
// owner for gone, answers from what is left, and has fallbacks keep hints. Where a quorum is left nobody waits.

// at begins a step. Ticks come many times a second: a gap between them says that this node stood still.
func (m *Machine) at(now int64) {
	m.now = now
	if now-m.ticked > m.cfg.Timeout {
		m.ticked, m.stoodUntil = now, now+m.cfg.Timeout/2
	}
}

// hopes reports whether one of these owners cannot be reached and may be back in a moment.
func (m *Machine) hopes(owners []ring.NodeID) bool {
	if m.now < m.stoodUntil {
		return true
	}
	for _, o := range owners {
		if !m.up[o] && m.now < m.lost[o]+m.cfg.Timeout/2 {
			return true
		}
	}
	return false
}

// dials reports whether this node has just begun, and has not met one of these owners yet.
func dials(m *Machine, owners []ring.NodeID) bool {
	for _, o := range owners {
		if _, met := m.up[o]; !met && o != m.cfg.Self {
			return m.now < m.stoodUntil
		}
	}
	return false
}

// stuck reports whether an operation has nobody left to wait for but owners that may come, or come back.
func (p *pending) stuck() bool {
	switch p.phase {
	case phaseForward:
		return p.waits
	case phaseClocks:
		return p.asked == 0
	case phaseRead:
		return p.asked == 0 && !p.waitsForHints()
	case phaseWrite, phaseWriteBack:
		return (p.met() | p.open()).count() < p.need
	}
	return false
}
