package executor

import (
	"context"
	"sync/atomic"
	"time"

	"shoal/internal/process"
)

// fsyncReasons is a set of the parts that wait for an fsync.
type fsyncReasons = uint32

const (
	forMember  fsyncReasons = 1 << iota // strong databases
	forWaitAOF                          // durable.Responder
	forCallers                          // of fsyncer.await
)

// fsyncer is the state of the goroutine that fsyncs an executor's log outside the lock. Each fsync serves all requests
// that came before it began. Strong databases need thousands a second, and a new goroutine for each would grow its
// stack again. It is safe for concurrent use.
type fsyncer struct {
	wake   chan struct{}
	wanted atomic.Uint32                 // fsyncReasons of the next fsync
	ended  atomic.Uint32                 // fsyncReasons that the event loop has yet to report
	next   atomic.Pointer[chan struct{}] // is closed at the end of the next fsync forCallers
}

func (f *fsyncer) init() {
	f.wake = make(chan struct{}, 1)
	f.renew()
}

// renew returns the channel of the fsync that is about to begin, and gives later callers another.
func (f *fsyncer) renew() *chan struct{} {
	later := make(chan struct{})
	return f.next.Swap(&later)
}

func (f *fsyncer) request(why fsyncReasons) {
	f.wanted.Or(why)
	process.Wake(f.wake)
}

// await reports whether an fsync that began after the call has ended within limit.
func (f *fsyncer) await(ctx context.Context, limit time.Duration) bool {
	if limit <= 0 {
		return false
	}
	done := *f.next.Load()
	f.request(forCallers)
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
}

// run calls fsync whenever it is requested, and then ended, until fsync fails or ctx ends.
func (f *fsyncer) run(ctx context.Context, fsync func() bool, ended func(fsyncReasons)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		}
		why := f.wanted.Swap(0)
		if why == 0 {
			continue
		}
		var callers *chan struct{}
		if why&forCallers != 0 {
			callers = f.renew()
		}
		if !fsync() {
			return
		}
		if callers != nil {
			close(*callers)
		}
		if why != forCallers {
			ended(why)
		}
	}
}
