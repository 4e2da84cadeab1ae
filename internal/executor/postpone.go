package executor

import (
	"time"

	"shoal/internal/member"
)

// postponed is the timer of replica writes that no client waits for. member.Frames decides which writes may wait.
type postponed struct {
	waiting bool
	until   time.Time   // the deadline, if the event loop keeps it
	timer   *time.Timer // otherwise

	heavyUntil time.Time // a write that is postponed before then continues a heavy stream
}

// postponePeers is the number of peers up to which the delay grows. Clients that cache values wait that long for an
// invalidation.
const postponePeers = 10

// heavyPostponed is the number of writes waiting at a deadline that makes a stream of writes heavy. Such a stream gets
// the longest delay, because each of its frames costs the peer a wake-up and a write to the log.
const heavyPostponed = 8

// schedulePostponed sets a deadline for the postponed writes, if they have none. The lock is held.
func (x *Executor) schedulePostponed() {
	p := &x.postponed
	if p.waiting || !x.member.Frames.Waiting() {
		return
	}
	p.waiting = true
	// With more peers, frames to each one are rarer, so a write has to wait longer to share one.
	peers := max(2, min(len(x.members())-1, postponePeers))
	now := time.Now()
	if now.Before(p.heavyUntil) {
		peers = postponePeers
	}
	delay := x.opts.Postpone * time.Duration(peers) / 2
	switch {
	case x.loop.Running(): // a timer would wake another thread
		p.until = now.Add(delay)
		if !x.ticks.inCycle {
			x.loop.Kick()
		}
	case p.timer == nil:
		p.timer = time.AfterFunc(delay, x.sendPostponed)
	default:
		p.timer.Reset(delay)
	}
}

func (x *Executor) sendPostponed() {
	x.tick(func(int64) { x.postponed.release(&x.member.Frames, x.opts.Postpone) })
}

// release makes the current tick send the postponed writes. shortDelay is Config.Postpone.
func (p *postponed) release(frames *member.Frames, shortDelay time.Duration) {
	p.waiting = false
	if frames.Postponed() >= heavyPostponed {
		p.heavyUntil = time.Now().Add(shortDelay)
	}
	frames.Release()
}
