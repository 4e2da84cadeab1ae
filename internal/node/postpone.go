package node

import "time"

// postponed is the timer of replica writes that no client waits for. member.Frames decides which writes may wait.
type postponed struct {
	waiting bool
	until   time.Time   // the deadline, if the event loop keeps it
	timer   *time.Timer // otherwise
}

// postponePeers is the number of peers up to which the delay grows. Clients that cache values wait that long for an
// invalidation.
const postponePeers = 10

// schedulePostponed sets a deadline for the postponed writes, if they have none. The lock is held.
func (x *executor) schedulePostponed() {
	p := &x.postponed
	if p.waiting || !x.member.Frames.Waiting() {
		return
	}
	p.waiting = true
	// With more peers, frames to each one are rarer, so a write has to wait longer to share one.
	delay := x.opts.Postpone * time.Duration(max(2, min(len(x.members())-1, postponePeers))) / 2
	switch {
	case x.loop.Running(): // a timer would wake another thread
		p.until = time.Now().Add(delay)
		if !x.ticks.inCycle {
			x.loop.Kick()
		}
	case p.timer == nil:
		p.timer = time.AfterFunc(delay, x.sendPostponed)
	default:
		p.timer.Reset(delay)
	}
}

// sendPostponed sends the postponed writes now.
func (x *executor) sendPostponed() {
	x.tick(func(int64) {
		x.postponed.waiting = false
		x.member.Frames.Release()
	})
}
