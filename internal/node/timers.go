package node

import (
	"errors"
	"time"

	"shoal/engine"
	"shoal/internal/strong"
	"shoal/ring"
)

// ErrLeft is the failure of a node that has finished leaving its cluster.
var ErrLeft = errors.New("the node has left the cluster: the other nodes have its data, and its data directory can " +
	"be deleted")

// timers says when the state machines are next told that time has passed. The event loop, if there is one, does that at
// the end of a cycle: a goroutine would wake a second thread 250 times a second under load, only to wait for the lock.
type timers struct {
	due       time.Time     // zero: the node has not started yet
	lastBusy  int64         // when there last was work
	idle      bool          // the timers fire rarely
	stirred   bool          // an event needs follow-up work, so the timers must fire often for a while
	hurry     chan struct{} // holds a token when runTimers has work before due
	stall     *stallWatch
	suspended int64 // ms by which World.Uptime is ahead of the monotonic clock
}

// runTimers fires the timers while no event loop does, and redials peers, which must not happen under the lock.
func (x *executor) runTimers() {
	x.mu.Lock()
	x.timers.due, x.timers.lastBusy, x.timers.idle = time.Now().Add(tickEvery), x.clock.now(), false
	x.mu.Unlock()
	t := time.NewTimer(tickEvery)
	defer t.Stop()
	for {
		select {
		case <-x.tasks.ctx.Done():
			return
		case <-t.C:
		case <-x.timers.hurry:
		}
		if x.loop.Running() {
			x.loop.Kick()
		} else {
			x.tick(func(now int64) { t.Reset(x.fireTimers(now)) })
		}
		x.book.redial()
	}
}

// endIdle fires the timers at once if they are idle and work has come up. The lock is held.
func (x *executor) endIdle() {
	t, m := &x.timers, x.member
	if t.idle && (t.stirred || m.Coord.Pending() > 0 || x.scans.lister.Busy(x.clock.now()) || m.Busy(x.clock.now()) ||
		m.Strong.Busy()) {
		t.idle, t.due = false, time.Now()
		wake(t.hurry)
	}
}

// fireTimers drives everything that waits for time to pass, and returns the time until the next call. The lock is held.
func (x *executor) fireTimers(now int64) (next time.Duration) {
	t, m := &x.timers, x.member
	late := time.Since(t.due)
	t.stall.check(now, m)
	m.UpdateRateLimit(now, late.Milliseconds(), x.demand.observe(now, x.server.Stats().Commands.Load()))
	if late > pausedAfter {
		m.Coord.Paused(late.Milliseconds())
	}
	next = tickEvery
	switch more := x.maintain(); {
	case m.Coord.Pending() > 0 || x.scans.lister.Busy(now):
		next, t.lastBusy = hurriedEvery, now
	case more || t.stirred || m.Busy(now) || x.disk.active() || m.Strong.Busy():
		t.lastBusy, t.stirred = now, false
	case now-t.lastBusy <= idleAfter.Milliseconds():
	case x.settled(): // last, because it visits every partition
		next = idleEvery
		if m.Strong.Active() {
			next = strong.IdleTickEvery * time.Millisecond
		}
	default:
		t.lastBusy = now
	}
	m.Collector.KeepExpired(x.server.Settings().KeepExpired.Load())
	m.Strong.KeepExpired(x.server.Settings().KeepExpired.Load())
	m.Tick(now)
	x.ticks.reclaimer.start(now, m.Collector.Reclaims(), &x.batches, x.disk.execute)
	x.disk.expire(now)
	x.relay.applyEventSetting()
	x.relay.checkCoverage()
	x.repairs.report(now)
	x.meter.syncedRows.Store(int64(m.FullSyncer.Stats.Rows))
	x.proposeMove(now)
	x.meter.record()
	t.idle, t.due = next > tickEvery, time.Now().Add(next)
	return next
}

// settled reports whether all replicas are in sync and no partition is moving.
func (x *executor) settled() bool {
	inSync, all := x.member.Syncer.InSyncCount()
	m := x.member.Map()
	return m != nil && inSync == all && m.Next == nil && !x.member.Leaver.Busy()
}

// maintain does a little of the engine's background work, tells the engine when a lost log tail has been made up for,
// and reports whether more work remains.
func (x *executor) maintain() (more bool) {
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
			x.store.fatal(err)
		}
	}
	return more
}

// proposeMove proposes a higher feature level, new Raft groups or the next step of moving partitions, if the member has
// one of them, and stops a node that has left.
func (x *executor) proposeMove(now int64) {
	knownBy := x.service.leftKnownBy
	x.server.Follow(x.member.Map(), x.member.Moves.Draining())
	if knownBy != nil && x.member.MayExit(now, func(id ring.NodeID) bool { return knownBy[id] }) {
		x.tasks.fail(ErrLeft)
	}
	if next := x.member.NextLevel(now); next != nil && x.member.Propose(now, next) == nil {
		return
	}
	if next := x.member.NextGenerations(now); next != nil && x.member.Propose(now, next) == nil {
		return
	}
	next, step := x.member.NextMove(now, func() bool { // a leaving node stays while it holds writes for others
		hints, _ := x.store.HintStats()
		return hints > 0
	})
	if next == nil || x.member.Propose(now, next) != nil { // an error means that another change is in progress
		return
	}
	x.log.Info("moving partitions", "step", string(step), "epoch", next.Epoch, "remaining", next.Moving())
}
