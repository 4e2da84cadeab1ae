package executor

import "time"

// endCycle ends the tick of the event loop's cycle, and resumes the loop's clients whose batches have finished in this
// or another tick. What they start then is a new tick, which ends after a cycle that does not wait. It returns how long
// the loop may sleep.
func (x *Executor) endCycle() (rest time.Duration) {
	x.handOver()
	x.mu.Lock()
	x.ticks.inCycle = true
	if x.entry.mail.hasWork.Load() {
		x.guard(func() { x.readMail(x.beginPart()) })
		x.ticks.open = true
	}
	if due := x.timersDue(); !due.IsZero() && time.Until(due) <= 0 {
		x.guard(func() { x.fireTimers(x.beginPart()) })
		x.ticks.open = true
	}
	if why := x.fsyncer.ended.Swap(0); why != 0 {
		x.guard(func() { x.fsynced(x.beginPart(), why) })
		x.ticks.open = true
	}
	if x.disk.loader.Ready() {
		x.guard(func() { x.disk.resume(x.beginPart()) })
		x.ticks.open = true
	}
	if x.postponed.waiting && !time.Now().Before(x.postponed.until) {
		x.ticks.open = true
		x.postponed.release(&x.member.Frames, x.opts.Postpone)
	}
	if x.timers.alarm.at != 0 && x.clock.Now() >= x.timers.alarm.at {
		x.timers.alarm.at, x.ticks.open = 0, true
	}
	if x.ticks.open {
		x.guard(x.endTick)
		x.ticks.group.joins = 0
	}
	x.ticks.inCycle = false
	ended := x.batches.ended
	x.batches.ended = x.ticks.resumed[:0]
	x.mu.Unlock()
	for i, v := range ended {
		task := v.task
		ended[i] = nil
		v.release()
		task.Resume()
	}
	x.ticks.resumed = ended
	x.resumeSplits()
	x.handOver()
	return x.loopTimeout()
}

// loopTimeout returns how long the loop may sleep; negative: until it is woken.
func (x *Executor) loopTimeout() time.Duration {
	x.mu.Lock()
	defer x.mu.Unlock()
	by := x.timersDue()
	if x.postponed.waiting && (by.IsZero() || x.postponed.until.Before(by)) {
		by = x.postponed.until
	}
	if x.timers.alarm.at != 0 {
		if at := time.Now().Add(x.timers.alarm.left(x.clock.Now())); by.IsZero() || at.Before(by) {
			by = at
		}
	}
	switch {
	case x.ticks.open || len(x.batches.ended) > 0:
		return 0
	case by.IsZero():
		return -1
	}
	return max(0, time.Until(by))
}

// timersDue returns when the loop must fire the timers; zero while the node starts or stops. The lock is held.
func (x *Executor) timersDue() time.Time {
	if x.tasks.Stopping() {
		return time.Time{}
	}
	return x.timers.due
}

// kickLoop wakes the loop if another goroutine's tick has finished batches of its clients. The lock is held.
func (x *Executor) kickLoop() {
	if len(x.batches.ended) > 0 {
		x.loop.Kick()
	}
}
