package coord

import "shoal/ring"

// Who is up is one node's opinion, and a node that stood still (a stopped process, a machine that was suspended) has
// none that is worth much: it finds all its connections gone, while the others have gone on without it. So for half of
// an operation's time after an owner was lost, a quorum that lacks it is waited for; only then the node takes that
// owner for gone, answers from what is left, and has fallbacks keep hints. Where a quorum is left nobody waits.

// at begins a step. Ticks come many times a second: a gap between them says that this node stood still.
func (v *View) at(now int64) {
	v.now = now
	if v.cfg.Silence > 0 && v.ticked != 0 && now-v.ticked > v.cfg.Silence {
		v.doubtsUntil = now + v.cfg.Timeout/2
	}
	if now-v.ticked > v.cfg.Timeout {
		v.ticked, v.stoodUntil = now, now+v.cfg.Timeout/2
	}
}

// hopes reports whether one of these owners cannot be reached and may be back in a moment.
func (v *View) hopes(owners []ring.NodeID) bool {
	if v.now < v.stoodUntil {
		return true
	}
	for _, o := range owners {
		if !v.up[o] && v.now < v.lost[o]+v.cfg.Timeout/2 {
			return true
		}
	}
	return false
}

// dials reports whether this node has just begun or stood still, and is not connected with one of these owners yet.
func (v *View) dials(owners []ring.NodeID) bool {
	for _, o := range owners {
		if !v.up[o] && o != v.cfg.Self {
			return v.now < v.stoodUntil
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
