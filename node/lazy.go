package node

import "time"

// The timer of postponed copies. What may wait is decided by member.Frames, for how long here.

// waitLazily has what was postponed sent in time.
func (n *Node) waitLazily() {
	if n.mu.lazyWaits || !n.mu.Frames.Waiting() {
		return
	}
	n.mu.lazyWaits = true
	if n.loop.Running() { // a timer would wake a thread
		n.mu.lazyBy = time.Now().Add(n.postponeFor())
		if !n.mu.inRound {
			n.loop.Kick()
		}
		return
	}
	if n.mu.lazyTimer == nil {
		n.mu.lazyTimer = time.AfterFunc(n.postponeFor(), n.sendLazily)
		return
	}
	n.mu.lazyTimer.Reset(n.postponeFor())
}

// sendLazily ends the wait.
func (n *Node) sendLazily() {
	n.tick(func(int64) {
		n.mu.lazyWaits = false
		n.mu.Frames.Release()
	})
}

// postponePeers is up to how many peers the wait grows: clients that cache values wait as long for an invalidation.
const postponePeers = 10

// postponeFor grows with the number of peers, since frames to each of them are so much rarer. The lock is held.
func (n *Node) postponeFor() time.Duration {
	return n.opts.Postpone * time.Duration(max(2, min(len(n.members())-1, postponePeers))) / 2
}
