package executor

import (
	"errors"
	"runtime"

	"shoal/engine"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// tickState tracks the tick in progress.
type tickState struct {
	prefixes homePrefixes

	ending    bool         // a goroutine has yielded and will end the tick
	inCycle   bool         // the event loop is ending its cycle
	open      bool         // a step has run since the last tick ended
	diskShort bool         // as the clients were last told
	events    types.Events // as the member was last told
	missed    missedCopy
	roomBits  uint32 // see wire.RoomBits
	group     groupCommit
	resumed   []*batch // a spare list that only the event loop uses, without the lock

	framesSent uint64 // by all ticks
	operations uint64 // of this node's clients
	expired    int64  // keys that expired while this node coordinated them
	reclaimer  reclaimer
}

// tick runs f as part of a tick, and ends the tick unless another goroutine will. The frames and results of f leave
// when that tick ends, which may be after tick returns.
func (x *Executor) tick(f func(now int64)) {
	x.mu.Lock()
	x.guard(func() { f(x.beginPart()) })
	x.ticks.group.joins++
	if x.ticks.ending {
		x.mu.Unlock()
		return
	}
	if x.ticks.group.expected() {
		x.ticks.ending = true
		x.mu.Unlock()
		runtime.Gosched() // others can join this tick, and share its frames and its disk write
		x.mu.Lock()
		x.ticks.ending = false
	}
	x.guard(x.endTick)
	x.ticks.group.ended()
	x.kickLoop()
	x.mu.Unlock()
}

// step runs f as part of a tick without ending it. A call of tick, or the end of the loop's cycle, must follow soon.
func (x *Executor) step(f func(now int64)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.guard(func() { f(x.beginPart()) })
	x.ticks.open = true
}

// beginPart reads the clocks and the disk's state for one part of a tick, and returns the time.
func (x *Executor) beginPart() int64 {
	now := x.readClocks()
	x.checkDiskSpace(now)
	if x.board.topics.Events() != x.ticks.events {
		x.configureMember(now)
	}
	x.store.SetUseTime(now + x.member.Clock.Ahead())
	return now
}

// readClocks returns the time. If the wall clock was set, it tells the member at once, so that no TTL is evaluated by a
// clock that is known to be wrong.
func (x *Executor) readClocks() int64 {
	now := x.clock.Now()
	drift := x.clock.Wall() - now
	if by := drift - x.member.Clock.Ahead(); by > 1 || by < -1 { // the clock was set, or the machine was suspended
		x.readUptime(now)
	}
	x.member.Coord.Uptime = now + x.timers.suspended
	if drift != x.member.Clock.Ahead() {
		x.member.Drift(now, drift)
	}
	return now
}

// readUptime measures the time that the monotonic clock has missed.
func (x *Executor) readUptime(now int64) {
	if x.opts.Uptime != nil {
		x.timers.suspended = x.opts.Uptime().Milliseconds() - now
	}
}

// endTick makes the tick's changes as durable as configured, and only then releases frames and results.
func (x *Executor) endTick() {
	x.commit()
	// A node that has gone above maxmemory surveys its keys and then evicts some, without waiting for another event.
	for i := 0; i < 2 && x.evictor.ordered && !x.service.closed; i++ {
		x.commit()
	}
	// The commands of unblocked clients, and writes that were held back, need a commit of their own.
	for !x.service.closed && (x.blocked.runTurns(x.clock.Now()) || x.releaseHeld()) {
		x.commit()
	}
}

func (x *Executor) commit() {
	x.ticks.open = false
	if x.service.closed {
		return
	}
	if x.member.Combining() {
		x.member.StartCombined(x.beginPart())
	}
	now := x.clock.Now()
	x.store.Expire(now + x.member.Clock.Ahead())
	x.evictor.evict(now)
	x.configureMember(now)
	x.member.Flush(now)
	x.setAlarm(now)
	if x.store.writes.unmarked() {
		x.store.writes.mark(x.clock.Wall())
	}
	if err := x.store.EndTick(); err != nil {
		if errors.Is(err, engine.ErrFull) {
			x.stall.tickRefused(err)
		} else {
			x.opts.DiskFailed(err)
		}
		return // nothing is acknowledged; a full store keeps the changes, and the next tick tries again
	}
	x.stall.tickWritten()
	x.entry.position.Store(x.store.LogPosition())
	effects := x.member.Effects()
	x.relay.sendInvalidations(effects.Unsettled != 0)
	x.relay.publishEvents(effects.Events)
	if x.evictor.checkLimit(now) {
		x.sendHeader()
	}
	x.deliverResults(effects)
	x.evictor.answer(now)
	x.startMemberFsync()
	x.blocked.settle()
	x.startLongRuns(effects.LongRuns)
	x.member.Transmit(x.header())
	x.jobs.start()
	x.startWaitFsync()
	x.schedulePostponed()
	x.blocked.wake()
	x.returnParts()
	x.keepLocks()
	x.timers.stirred = x.timers.stirred || x.evictor.busy() || x.blocked.fsyncs.Waits.Busy() || x.awaitsExpiry(now)
	x.endIdle()
	x.scans.deliver()
	x.inbox.release(x.member.Coord.Retains())
	x.store.Recycle()
	x.member.Reset()
}

// deliverResults passes a stored tick's results to their batches.
func (x *Executor) deliverResults(effects *runner.Effects) {
	put := func(token uint64, index int, r wire.Result) { x.batches.put(token, index, &r) }
	for i := range effects.Done {
		x.member.Split(&effects.Done[i], put)
	}
	if effects.Unsettled != 0 {
		x.blocked.waiters.Recheck()
		x.timers.stirred = true
	}
}

// keepLocks tells the other executors which transactions are using their locks here.
func (x *Executor) keepLocks() {
	if tokens := x.member.Coord.Effects().LocksInUse; tokens != nil {
		for e := range x.board.others(x.span) {
			e.mail.postLocks(tokens)
		}
	}
}

// header returns the header of this tick's frames.
func (x *Executor) header() wire.Header {
	h := x.member.Header(x.clock.Now())
	h.State |= x.evictor.stateBits() | x.ticks.roomBits
	if x.demand.busy {
		h.State |= wire.StateBusy
	}
	return h
}

// sendHeader sends each connected peer a frame for the sake of its header.
func (x *Executor) sendHeader() {
	for _, peer := range x.members() {
		if x.member.Connected(peer.ID) {
			x.member.Send(peer.ID, wire.Message{Kind: wire.MsgMap})
		}
	}
}

// awaitsExpiry reports whether the node is out of memory and a key expires before idle timers would fire.
func (x *Executor) awaitsExpiry(now int64) bool {
	return x.evictor.state.Short && x.store.NextExpiry() <= now+x.member.Clock.Ahead()+idleAfter.Milliseconds()
}
