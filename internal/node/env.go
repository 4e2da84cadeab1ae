package node

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/causal"
	"shoal/ring"
)

// env is what all parts of a node share. It does not change once the node has its identity.
type env struct {
	opts  *Options
	world *World
	log   *slog.Logger
	tasks *tasks
	clock *clock
	self  ring.Member // with the addresses of this boot
	boot  uint64      // the store's incarnation

	copied copyRecord // zero unless the directory was opened as a copy with a ring map of one member
}

// tasks tracks a node's goroutines and the reason why the node must stop.
type tasks struct {
	ctx    context.Context // ends when the node is closed
	cancel context.CancelFunc
	wg     sync.WaitGroup
	failed chan error // holds the first failure
}

func newTasks() *tasks {
	ctx, cancel := context.WithCancel(context.Background())
	return &tasks{ctx: ctx, cancel: cancel, failed: make(chan error, 1)}
}

// spawn starts a goroutine that Node.Close waits for. If it ends at a page that cannot be loaded, the node stops.
func (t *tasks) spawn(f func()) {
	t.wg.Go(func() {
		if fault := causal.Try(f); fault != nil {
			t.fail(unreadablePage(fault))
		}
	})
}

func (t *tasks) stopping() bool { return t.ctx.Err() != nil }

// sleep returns early if the node is closed.
func (t *tasks) sleep(d time.Duration) {
	select {
	case <-t.ctx.Done():
	case <-time.After(d):
	}
}

// fail reports why the node must stop: see Node.Failed.
func (t *tasks) fail(err error) {
	select {
	case t.failed <- err:
	default:
	}
}

// failAfterReply is fail for a request whose reply must be sent first.
func (t *tasks) failAfterReply(err error) {
	t.spawn(func() {
		t.sleep(100 * time.Millisecond)
		t.fail(err)
	})
}

// wake leaves a token in a channel of capacity 1, unless there is one.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// clock gives a node its two times. Deadlines and timers use the monotonic one, so that they neither stall nor all fire
// at once when the wall clock is set. TTLs and timestamps use the wall clock.
type clock struct {
	start     time.Time
	startWall int64 // unix ms
	machine   func() time.Time
	offset    *atomic.Int64 // ms added to the machine's clock, for tests
}

// now returns unix ms as if the wall clock had not been set since the start.
func (c *clock) now() int64 { return c.startWall + time.Since(c.start).Milliseconds() }

// wall returns the machine's clock in unix ms.
func (c *clock) wall() int64 { return c.machine().UnixMilli() + c.offset.Load() }
