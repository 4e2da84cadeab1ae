package executor

import (
	"errors"
	"time"

	"shoal/engine"
	"shoal/internal/process"
)

const (
	tickEvery    = 10 * time.Millisecond
	hurriedEvery = 4 * time.Millisecond   // while operations wait, so that hedges are sent on time
	idleEvery    = 500 * time.Millisecond // after idleAfter without work
	idleAfter    = time.Second
	pausedAfter  = 100 * time.Millisecond // a timer that fires this late means the process was paused
	maintainRows = 256                    // per timer tick
)

// timers says when the state machines are next told that time has passed. The event loop, if there is one, does that at
// the end of a cycle: a goroutine would wake a second thread 250 times a second under load, only to wait for the lock.
type timers struct {
	alarm     alarm
	due       time.Time     // zero: the node has not started yet
	lastBusy  int64         // when there last was work
	idle      bool          // the timers fire rarely
	stirred   bool          // an event needs follow-up work, so the timers must fire often for a while
	hurry     chan struct{} // holds a token when runTimers has work before due
	suspended int64         // ms by which Config.Uptime is ahead of the monotonic clock
}

// runTimers starts the timers. While there is no event loop, it fires them and reads the mailbox. It returns when the
// node stops.
func (x *Executor) runTimers() {
	x.mu.Lock()
	x.timers.due, x.timers.lastBusy, x.timers.idle = time.Now().Add(tickEvery), x.clock.Now(), false
	x.mu.Unlock()
	t := time.NewTimer(tickEvery)
	defer t.Stop()
	for {
		select {
		case <-x.tasks.Ctx.Done():
			return
		case <-t.C:
		case <-x.timers.hurry:
		case <-x.entry.mail.wanted:
			x.tick(x.readMail)
			continue
		}
		if x.loop.Running() {
			x.loop.Kick()
		} else {
			x.tick(func(now int64) { t.Reset(x.fireTimers(now)) })
		}
	}
}

// endIdle fires the timers at once if they are idle and work has come up. The lock is held.
func (x *Executor) endIdle() {
	t, m := &x.timers, x.member
	if !t.idle {
		return
	}
	if now := x.clock.Now(); t.stirred || m.Coord.Pending() > 0 || x.scans.lister.Busy(now) || m.Hurried(now) {
		t.idle, t.due = false, time.Now()
		process.Wake(t.hurry)
	}
}

// fireTimers drives everything that waits for time to pass, and returns the time until the next call. The lock is held.
func (x *Executor) fireTimers(now int64) (next time.Duration) {
	t, m := &x.timers, x.member
	late := time.Since(t.due)
	x.stall.check(now, m)
	m.UpdateRateLimit(now, late.Milliseconds(), x.demand.observe(now, x.clients.Commands()))
	if late > pausedAfter {
		m.Coord.Paused(late.Milliseconds())
	}
	next = tickEvery
	switch more := x.maintain(); {
	case m.Coord.Pending() > 0 || x.scans.lister.Busy(now):
		next, t.lastBusy = hurriedEvery, now
	case more || t.stirred || m.Hurried(now) || x.disk.active():
		t.lastBusy, t.stirred = now, false
	case now-t.lastBusy <= idleAfter.Milliseconds():
	case x.settled(): // last, because it visits every partition
		next = idleEvery
		if ms := m.IdleTickEvery(); ms > 0 {
			next = time.Duration(ms) * time.Millisecond
		}
	default:
		t.lastBusy = now
	}
	x.configureMember(now)
	m.Tick(now)
	x.ticks.reclaimer.start(now, m.Collector.Reclaims(), &x.batches, x.disk.execute)
	x.disk.expire(now)
	x.relay.checkCoverage()
	x.repairs.report(now)
	x.followTakeover(now)
	x.proposeMove(now)
	x.entry.syncedRows.Store(int64(m.FullSyncer.Stats.Rows))
	if x.span.IsFirst() {
		x.observer.TimersFired(x.board.syncedRows())
	}
	t.idle, t.due = next > tickEvery, time.Now().Add(next)
	return next
}

// settled reports whether all replicas are in sync and no partition is moving.
func (x *Executor) settled() bool {
	inSync, all := x.member.Syncer.InSyncCount()
	m := x.member.Map()
	return m != nil && inSync == all && m.Next == nil && !x.member.Leaver.Busy()
}

// maintain does a little of the engine's background work, tells the engine when a lost log tail has been made up for,
// and reports whether more work remains.
func (x *Executor) maintain() (more bool) {
	if x.service.closed {
		return false
	}
	more, err := x.store.Maintain(maintainRows)
	if err != nil {
		x.log.Error("background maintenance of the store failed", "err", err)
	}
	if x.member.Map() == nil {
		return more
	}
	x.repairs.repairCorrupt()
	if x.store.TailMayBeLost() && x.member.CaughtUp() {
		// With a full disk the tail stays in doubt until the next call.
		if err := x.store.TailRestored(); err != nil && !errors.Is(err, engine.ErrFull) {
			x.opts.DiskFailed(err)
		}
	}
	return more
}
