package coord

import "shoal/ring"

// A node that resumes from a pause (a stopped process, a suspended host) finds all its connections gone, although the
// others are up. So for Timeout/2 after an owner disconnects, an operation whose quorum needs that owner waits. Only
// then does the node treat the owner as down, answer from the remaining ones and send hints. An operation that has a
// quorum without the owner never waits.

// at begins a step. Ticks come many times a second, so a gap between them means that this node was paused.
func (v *View) at(now int64) {
	v.now = now
	if v.cfg.Silence > 0 && v.ticked != 0 && now-v.ticked > v.cfg.Silence {
		v.staleUntil = now + v.cfg.Timeout/2
	}
	if now-v.ticked > v.cfg.Timeout {
		v.ticked, v.graceUntil = now, now+v.cfg.Timeout/2
	}
}

// justStarted reports whether this node has started, or resumed from a pause, within Timeout/2.
func (v *View) justStarted() bool { return v.now < v.graceUntil }

// inGracePeriod reports whether one of the owners disconnected, or this node resumed from a pause, within Timeout/2.
func (v *View) inGracePeriod(owners []ring.NodeID) bool {
	if v.justStarted() {
		return true
	}
	for _, o := range owners {
		if !v.up[o] && v.now < v.lost[o]+v.cfg.Timeout/2 {
			return true
		}
	}
	return false
}

// reconnecting reports whether this node has just started or resumed, and is not yet connected to one of the owners.
func (v *View) reconnecting(owners []ring.NodeID) bool {
	for _, o := range owners {
		if !v.up[o] && o != v.cfg.Self {
			return v.justStarted()
		}
	}
	return false
}
