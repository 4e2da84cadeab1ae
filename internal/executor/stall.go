package executor

import (
	"log/slog"
	"sync/atomic"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/internal/process"
)

// stallWatch notices a disk that does not finish its fsyncs. A node whose ticks go on reports that, and serves. But a
// tick may wait for the disk, as every write does with appendfsync always. Its peers would then keep forwarding to a
// node that sends nothing but heartbeats, so it stops those too. The same holds while the disk has no room for a tick.
type stallWatch struct {
	store *engine.Store
	clock *process.Clock
	log   *slog.Logger

	checkedAt atomic.Int64
	wasStuck  atomic.Bool
	unwritten atomic.Bool // the log has no room for the current tick
}

// stuckAfter is the time, in ms, without a check after which the ticks must be waiting.
var stuckAfter = 2 * idleEvery.Milliseconds()

// check tells the member about the running fsync, and logs each change. The timers call it, under the lock.
func (w *stallWatch) check(now int64, m *member.Member) {
	w.checkedAt.Store(now)
	running, bytes := w.store.RunningFsync()
	switch {
	case !m.CheckFsync(now, running.Milliseconds(), bytes):
	case m.Disks.Stall.Stalled():
		w.log.Error("the disk has stalled: an fsync does not finish, so recent writes are not durable on this node",
			"waited", running)
	default:
		w.log.Info("the disk finishes its fsyncs again")
	}
}

// tickRefused records that a tick cannot end, for lack of space. The lock is held.
func (w *stallWatch) tickRefused(err error) {
	if !w.unwritten.Swap(true) {
		w.log.Error("the disk has no room for writes that have begun, and the node waits for it: free space. Its "+
			"peers take over meanwhile", "err", err)
	}
}

// tickWritten records that a tick has ended. The lock is held.
func (w *stallWatch) tickWritten() {
	if w.unwritten.Load() {
		w.unwritten.Store(false)
		w.log.Info("the disk has taken the writes that waited for room")
	}
}

// stuck reports whether the ticks wait for a stalled disk, or for room on it. It is safe for concurrent use.
func (w *stallWatch) stuck() bool {
	running, bytes := w.store.RunningFsync()
	stuck := member.FsyncStalls(running.Milliseconds(), bytes) && w.clock.Now()-w.checkedAt.Load() > stuckAfter
	if was := w.wasStuck.Swap(stuck); stuck && !was {
		w.log.Error("the disk has stalled, and the node waits for it: its peers take over until the fsync finishes",
			"waited", running)
	}
	return stuck || w.unwritten.Load()
}
