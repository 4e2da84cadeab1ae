package executor

import (
	"time"

	"shoal/engine"
)

// loadWaiter lets a goroutine wait for the loader before it reads the store. It is used without the executor's lock,
// and not by the event loop.
type loadWaiter struct {
	env
	locked func(func())
	disk   *diskWaits
}

func (x *Executor) newLoadWaiter() loadWaiter { return loadWaiter{x.env, x.locked, &x.disk} }

// await calls prefetch under the lock, and waits for the reads that it starts, for at most the timeout.
func (l loadWaiter) await(prefetch func(*engine.Loader, *engine.Wait)) {
	var done chan struct{}
	l.locked(func() {
		prefetch(l.disk.loader, l.disk.spare)
		if l.disk.spare.Pending() {
			done = make(chan struct{})
			l.disk.newWait().Done = func() { close(done) }
		}
	})
	if done != nil {
		select {
		case <-done:
		case <-l.tasks.Ctx.Done():
		case <-time.After(l.opts.Timeout):
		}
	}
}
