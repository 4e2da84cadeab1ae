package node

import "time"

// The timer of postponed copies. What may wait is decided by member.Frames, for how long by Options.Postpone.

// waitLazily has what was postponed sent in time.
func (n *Node) waitLazily() {
	if n.mu.lazyWaits || !n.mu.Frames.Waiting() {
		return
	}
	n.mu.lazyWaits = true
	if n.loop.Running() { // a timer would wake a thread
		n.mu.lazyBy = time.Now().Add(n.opts.Postpone)
		if !n.mu.inRound {
			n.loop.Kick()
		}
		return
	}
	if n.mu.lazyTimer == nil {
		n.mu.lazyTimer = time.AfterFunc(n.opts.Postpone, n.sendLazily)
		return
	}
	n.mu.lazyTimer.Reset(n.opts.Postpone)
}

// sendLazily ends the wait.
func (n *Node) sendLazily() {
	n.tick(func(int64) {
		n.mu.lazyWaits = false
		n.mu.Frames.Release()
	})
}
