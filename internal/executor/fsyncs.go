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
		Self: e.self.ID, Store: s, Ring: m.Map, InSync: m.Syncer.InSync,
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

// startMemberFsync starts an fsync outside the lock, if the member needs one. The lock is held.
func (x *Executor) startMemberFsync() {
	if !x.tasks.Stopping() && x.member.BeginSync() {
		x.fsyncThen(x.member.Synced)
	}
}

// fsyncThen fsyncs the store outside the lock, and then calls done in a tick.
func (x *Executor) fsyncThen(done func(now int64)) {
	x.tasks.Spawn(func() {
		if err := x.store.Sync(); err != nil {
			if !x.tasks.Stopping() {
				x.opts.DiskFailed(err)
			}
			return
		}
		x.tick(func(now int64) {
			if !x.service.closed {
				done(now)
			}
		})
	})
}

// AwaitFsync reports which replicas have fsynced a client's writes of the given age, until stop is called.
func (x *Executor) AwaitFsync(writes durable.Writes, age time.Duration) (_ <-chan durable.Progress, stop func()) {
	latest, waits := make(chan durable.Progress, 1), &x.blocked.fsyncs.Waits
	var wait *durable.Wait
	x.tick(func(now int64) {
		writes.Since = now - age.Milliseconds()
		wait = waits.Add(now, writes, func(p durable.Progress) {
			select {
			case <-latest:
			default:
			}
			latest <- p
		})
	})
	return latest, func() { x.locked(func() { waits.Remove(wait) }) }
}
