package node

import "time"

// began is one moment on both of a machine's clocks. Everything that waits goes by the time since then on the monotonic
// clock: deadlines and timers must not stop for an hour, or all pass at once, when the wall clock is set. What goes by
// the wall clock (expiry, hlc) is told by how much that has drifted away.
type began struct {
	at   time.Time
	wall int64 // unix ms
}

func begin(w World) began { return began{time.Now(), w.Now().UnixMilli()} }

// now is unix ms as if the wall clock had not been set since the start.
func (n *Node) now() int64 { return n.began.wall + time.Since(n.began.at).Milliseconds() }

// wall is what the machine's clock shows, unix ms.
func (n *Node) wall() int64 { return n.world.Now().UnixMilli() + n.settings.ClockOffset.Load() }

// readClocks answers now and takes notice when the wall clock has been set: at once, so that nothing is evaluated by
// one that is known to be wrong. The lock is held.
func (n *Node) readClocks() int64 {
	now := n.now()
	drift := n.wall() - now
	if by := drift - n.mu.Clock.Ahead(); by > 1 || by < -1 { // its clock was set, or the machine was suspended
		n.readUptime(now)
	}
	n.mu.Coord.Uptime = now + n.mu.slept
	if drift != n.mu.Clock.Ahead() {
		n.mu.Clock.Drift(now, drift)
	}
	return now
}

// readUptime looks how much time has passed that the monotonic clock did not count.
func (n *Node) readUptime(now int64) {
	if n.world.Uptime != nil {
		n.mu.slept = n.world.Uptime().Milliseconds() - now
	}
}

// clockJudged logs a new verdict on this machine's clock.
func (n *Node) clockJudged(off bool, far, live int) {
	if off {
		n.log.Error("this machine's clock is more than 500 ms from most members': other nodes coordinate until it "+
			"is set right", "far", far, "live", live)
	} else {
		n.log.Info("this machine's clock agrees with the members' again")
	}
}
