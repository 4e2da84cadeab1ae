package executor

import (
	"context"
	"sync/atomic"
	"time"

	"shoal/engine"
	"shoal/internal/process"
)

// OrderOnDisk is called between writes to two stored keys, written and next, so that a power failure cannot keep the
// second write and lose the first. A single log guarantees that. If a node with the given number of executors has the
// keys in two logs, it fsyncs this node's copy of written. It waits half a Timeout at most, to keep the caller's locks.
func (s *Set) OrderOnDisk(written, next []byte, executors int) {
	l := *s.layout.Load()
	l.executors = executors
	if l.ofKey(written) != l.ofKey(next) {
		x := s.ForKey(written)
		s.fsyncs[x.span.Index].await(x.tasks.Ctx, x.opts.Timeout/2)
	}
}

// sharedFsyncs lets the callers of OrderOnDisk share the fsyncs of one store. It is safe for concurrent use.
type sharedFsyncs struct {
	store  *engine.Store
	wanted chan struct{}                 // holds a token while an fsync is yet to begin
	next   atomic.Pointer[chan struct{}] // is closed when the next fsync that begins has ended
}

func newSharedFsyncs(store *engine.Store) *sharedFsyncs {
	f := &sharedFsyncs{store: store, wanted: make(chan struct{}, 1)}
	f.renew()
	return f
}

// renew returns the channel of the fsync that is about to begin, and gives later callers another.
func (f *sharedFsyncs) renew() *chan struct{} {
	later := make(chan struct{})
	return f.next.Swap(&later)
}

// await returns when an fsync that began after the call has ended, or after limit. The limit counts from the start of
// a running fsync, so a stalled disk delays only the first callers.
func (f *sharedFsyncs) await(ctx context.Context, limit time.Duration) {
	running, _ := f.store.RunningFsync()
	if running >= limit {
		return
	}
	done := *f.next.Load()
	process.Wake(f.wanted)
	timer := time.NewTimer(limit - running)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// run calls fsync whenever a caller needs it, until that fails or ctx ends.
func (f *sharedFsyncs) run(ctx context.Context, fsync func() bool) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wanted:
		}
		done := f.renew()
		if !fsync() {
			return
		}
		close(*done)
	}
}
