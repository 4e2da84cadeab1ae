package node

import "time"

// The timer of postponed copies. What may wait is decided by member.Frames, for how long here.

// timePostponed has what was postponed sent in time.
func (n *Node) timePostponed() {
	if n.mu.postponing || !n.mu.Frames.Waiting() {
		return
	}
	n.mu.postponing = true
	if n.loop.Running() { // a timer would wake a thread
		n.mu.postponedUntil = time.Now().Add(n.postponeFor())
		if !n.mu.inCycle {
			n.loop.Kick()
		}
		return
	}
	if n.mu.postponeTimer == nil {
		n.mu.postponeTimer = time.AfterFunc(n.postponeFor(), n.sendPostponed)
		return
	}
	n.mu.postponeTimer.Reset(n.postponeFor())
}

// sendPostponed ends the wait.
func (n *Node) sendPostponed() {
	n.tick(func(int64) {
		n.mu.postponing = false
		n.mu.Frames.Release()
	})
}

// postponePeers is up to how many peers the wait grows: clients that cache values wait as long for an invalidation.
const postponePeers = 10

// postponeFor grows with the number of peers, since frames to each of them are so much rarer. The lock is held.
func (n *Node) postponeFor() time.Duration {
	return n.opts.Postpone * time.Duration(max(2, min(len(n.members())-1, postponePeers))) / 2
}
