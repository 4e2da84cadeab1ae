package executor

import (
	"sync/atomic"
	"time"

	"shoal/internal/durable"
	"shoal/internal/member"
	"shoal/internal/process"
	"shoal/ring"
)

// newDurability returns the state machine behind WAITAOF.
func newDurability(e env, m *member.Member, s *store) *durable.Part {
	cfg := durable.Config{
		Self: e.self.ID, Spans: &m.Coord.Spans, Store: s, Ring: m.Map, InSync: m.Syncer.InSync,
		W:        m.WriteQuorum,
		Supports: func(peer ring.NodeID) bool { return m.Coord.Levels.Supports(peer, ring.Level3) },
		CatchUp:  func(now int64, p ring.Partition, from ring.NodeID) { m.Syncer.Fetch(now, p, from) },
	}
	if s.TailMayBeLost() {
		cfg.LostAt = e.clock.Now()
	}
	return durable.New(cfg)
}

// startWaitFsync starts an fsync outside the lock, if some WAITAOF needs one. The lock is held.
func (x *Executor) startWaitFsync() {
	if !x.tasks.Stopping() && x.blocked.fsyncs.Responder.Begin() {
		x.fsyncThen(x.blocked.fsyncs.Responder.Finish)
	}
}

// memberFsyncs is the state of the goroutine that fsyncs for the member, one fsync at a time. Strong databases need
// thousands a second, and a new goroutine for each would grow its stack again.
type memberFsyncs struct {
	wanted chan struct{} // holds a token while an fsync is yet to begin; nil until the first
	ended  atomic.Bool   // the event loop has yet to tell the member
}

// startMemberFsync starts an fsync outside the lock, if the member needs one. The lock is held.
func (x *Executor) startMemberFsync() {
	if x.tasks.Stopping() || !x.member.BeginSync() {
		return
	}
	if x.fsyncs.wanted == nil {
		x.fsyncs.wanted = make(chan struct{}, 1)
		x.tasks.Spawn(x.runMemberFsyncs)
	}
	process.Wake(x.fsyncs.wanted)
}

// runMemberFsyncs returns when the node stops. It leaves the tick after an fsync to the event loop, if there is one,
// because it would compete with that for the lock, and then have to wake it for the replies anyway.
func (x *Executor) runMemberFsyncs() {
	for {
		select {
		case <-x.tasks.Ctx.Done():
			return
		case <-x.fsyncs.wanted:
		}
		switch {
		case !x.fsync():
			return
		case x.loop.Running():
			x.fsyncs.ended.Store(true)
			x.loop.Kick()
		default:
			x.tick(x.memberSynced)
		}
	}
}

func (x *Executor) memberSynced(now int64) {
	if !x.service.closed {
		x.member.Synced(now)
	}
}

// fsync fsyncs the store outside the lock, and reports whether that has succeeded. If not, the node stops.
func (x *Executor) fsync() bool {
	err := x.store.Sync()
	if err != nil && !x.tasks.Stopping() {
		x.opts.DiskFailed(err)
	}
	return err == nil
}

// fsyncThen fsyncs the store outside the lock, and then calls done in a tick.
func (x *Executor) fsyncThen(done func(now int64)) {
	x.tasks.Spawn(func() {
		if !x.fsync() {
			return
		}
		x.tick(func(now int64) {
			if !x.service.closed {
				done(now)
			}
		})
	})
}

// awaitFsync is Set.AwaitFsync for this executor's partitions. notify is called under the lock.
func (x *Executor) awaitFsync(writes durable.Writes, age time.Duration, notify func(durable.Progress)) (stop func()) {
	waits := &x.blocked.fsyncs.Waits
	var wait *durable.Wait
	x.tick(func(now int64) {
		writes.Since = now - age.Milliseconds()
		wait = waits.Add(now, writes, notify)
	})
	return func() { x.locked(func() { waits.Remove(wait) }) }
}
