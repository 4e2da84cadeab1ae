package node

import (
	"time"

	"shoal/internal/durable"
	"shoal/internal/member"
	"shoal/resp"
	"shoal/ring"
)

// newDurability returns the state machine behind WAITAOF.
func newDurability(e env, m *member.Member, s *store, settings *resp.Settings) *durable.Part {
	cfg := durable.Config{
		Self: e.self.ID, Store: s, Ring: m.Map, InSync: m.Syncer.InSync,
		W:        func() int { return int(settings.Copies.Load()) },
		Supports: func(peer ring.NodeID) bool { return m.Coord.Levels.Supports(peer, ring.Level3) },
		CatchUp:  func(now int64, p ring.Partition, from ring.NodeID) { m.Syncer.Fetch(now, p, from) },
	}
	if s.TailMayBeLost() {
		cfg.LostAt = e.clock.now()
	}
	return durable.New(cfg)
}

// startFsync starts an fsync outside the lock, if some WAITAOF needs one. The lock is held.
func (x *executor) startFsync() {
	if !x.tasks.stopping() && x.blocked.fsyncs.Responder.Begin() {
		x.fsyncThen(x.blocked.fsyncs.Responder.Finish)
	}
}

// fsyncThen fsyncs the store outside the lock, and then calls done in a tick.
func (x *executor) fsyncThen(done func(now int64)) {
	x.tasks.spawn(func() {
		if err := x.store.Sync(); err != nil {
			if !x.tasks.stopping() {
				x.store.fatal(err)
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

// AwaitFsync implements resp.Fsyncer.
func (b *backend) AwaitFsync(writes durable.Writes, age time.Duration) (progress <-chan durable.Progress, stop func()) {
	latest, waits := make(chan durable.Progress, 1), &b.exec.blocked.fsyncs.Waits
	var wait *durable.Wait
	b.exec.tick(func(now int64) {
		writes.Since = now - age.Milliseconds()
		wait = waits.Add(now, writes, func(p durable.Progress) {
			select {
			case <-latest:
			default:
			}
			latest <- p
		})
	})
	return latest, func() { b.exec.locked(func() { waits.Remove(wait) }) }
}
