package node

import "time"

// timers say when time passes next for the machines. Where a loop runs it does that at the end of a cycle: a goroutine
// would wake a second thread for it, 250 times a second under load, which then waits for the loop's lock.
type timers struct {
	due  time.Time // zero: the node has not started yet
	busy int64     // when there was something to do last
	idle bool      // time passes rarely
}

// keepTime lets time pass for as long as no loop does, and does for the loop what must not be done under the lock.
func (n *Node) keepTime() {
	n.mu.Lock()
	n.mu.timers = timers{due: time.Now().Add(tickEvery), busy: n.now()}
	n.mu.Unlock()
	t := time.NewTimer(tickEvery)
	defer t.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-t.C:
		case <-n.hurry:
		}
		if n.loop.Running() {
			n.loop.Kick()
		} else {
			n.tick(func(now int64) { t.Reset(n.passTime(now)) })
		}
		n.directory.redial(n.transport)
	}
}

// endIdle has time pass at once if it passes rarely and something has come up. The lock is held.
func (n *Node) endIdle() {
	t := &n.mu.timers
	if t.idle && (n.mu.stirred || n.mu.Coord.Pending() > 0 || n.mu.lister.Busy(n.now()) || n.mu.Busy(n.now())) {
		t.idle, t.due = false, time.Now()
		wake(n.hurry)
	}
}

// passTime drives everything that waits for time to pass, and says when that is due again. The lock is held.
func (n *Node) passTime(now int64) (next time.Duration) {
	t := &n.mu.timers
	late := time.Since(t.due)
	n.mu.Pace(now, late.Milliseconds(), n.mu.demand.look(now, n.server.Stats().Commands.Load()))
	if late > heldUp {
		n.mu.Coord.Paused(late.Milliseconds())
	}
	next = tickEvery
	switch more := n.maintain(); {
	case n.mu.Coord.Pending() > 0 || n.mu.lister.Busy(now):
		next, t.busy = hurriedEvery, now
	case more || n.mu.stirred || n.mu.Busy(now):
		t.busy, n.mu.stirred = now, false
	case now-t.busy <= idleAfter.Milliseconds():
	case n.settled(): // which looks at all partitions
		next = idleEvery
	default:
		t.busy = now
	}
	n.mu.Tick(now)
	n.relay.notify()
	n.relay.listenForChanges()
	n.note(now)
	n.moves(now)
	n.rates.Add(n.sampleRates())
	t.idle, t.due = next == idleEvery, time.Now().Add(next)
	return next
}
