package executor

import "time"

// alarm runs a tick at the time that the member asks for, which is finer than the timers.
type alarm struct {
	at    int64       // see member.Member.WakeAt
	timer *time.Timer // unless the event loop keeps the time
}

// setAlarm follows the member's wish. The lock is held.
func (x *Executor) setAlarm(now int64) {
	a, at := &x.timers.alarm, x.member.WakeAt()
	if at == a.at {
		return
	}
	a.at = at
	switch {
	case at == 0:
		if a.timer != nil {
			a.timer.Stop()
		}
	case x.loop.Running():
		if !x.ticks.inCycle {
			x.loop.Kick()
		}
	case a.timer == nil:
		a.timer = time.AfterFunc(a.left(now), func() { x.tick(func(int64) {}) })
	default:
		a.timer.Reset(a.left(now))
	}
}

// left returns the time until an alarm that is set.
func (a *alarm) left(now int64) time.Duration { return time.Duration(a.at-now) * time.Millisecond }
