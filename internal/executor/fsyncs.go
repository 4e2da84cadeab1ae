package executor

import (
	"time"

	"shoal/internal/durable"
	"shoal/internal/member"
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
		x.fsyncer.request(forWaitAOF)
	}
}

// startMemberFsync starts an fsync outside the lock, if the member needs one. The lock is held.
func (x *Executor) startMemberFsync() {
	if !x.tasks.Stopping() && x.member.BeginSync() {
		x.fsyncer.request(forMember)
	}
}

// runFsyncs returns when the node stops. It leaves the tick after an fsync to the event loop, if there is one, because
// it would compete with that for the lock, and then have to wake it for the replies anyway.
func (x *Executor) runFsyncs() {
	x.fsyncer.run(x.tasks.Ctx, x.fsync, func(why fsyncReasons) {
		if x.loop.Running() {
			x.fsyncer.ended.Or(why)
			x.loop.Kick()
		} else {
			x.tick(func(now int64) { x.fsynced(now, why) })
		}
	})
}

// fsynced tells the parts that their fsync has ended. The lock is held.
func (x *Executor) fsynced(now int64, why fsyncReasons) {
	if x.service.closed {
		return
	}
	if why&forMember != 0 {
		x.member.Synced(now)
	}
	if why&forWaitAOF != 0 {
		x.blocked.fsyncs.Responder.Finish(now)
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
