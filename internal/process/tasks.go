package process

import (
	"context"
	"fmt"
	"sync"
	"time"

	"shoal/internal/causal"
	"shoal/internal/sleep"
)

// Tasks tracks a node's goroutines and the reason why the node must stop.
type Tasks struct {
	Ctx    context.Context // ends with Cancel
	Cancel context.CancelFunc
	// Healthy also ends with Fail. It ends waits that would only delay the stop.
	Healthy context.Context

	wg         sync.WaitGroup
	endHealthy context.CancelFunc
	failed     chan error // holds the first failure
}

// NewTasks returns Tasks without goroutines.
func NewTasks() *Tasks {
	ctx, cancel := context.WithCancel(context.Background())
	healthy, endHealthy := context.WithCancel(ctx)
	return &Tasks{Ctx: ctx, Cancel: cancel, Healthy: healthy, endHealthy: endHealthy, failed: make(chan error, 1)}
}

// Spawn starts a goroutine that Wait waits for. If it ends at a page that cannot be loaded, the node stops.
func (t *Tasks) Spawn(f func()) {
	t.wg.Go(func() {
		if fault := causal.Try(f); fault != nil {
			t.FailAtPage(fault)
		}
	})
}

// Wait returns when all goroutines have ended.
func (t *Tasks) Wait() { t.wg.Wait() }

// Stopping reports whether Cancel has been called.
func (t *Tasks) Stopping() bool { return t.Ctx.Err() != nil }

// Sleep returns early if the node is stopping.
func (t *Tasks) Sleep(d time.Duration) { sleep.For(t.Ctx, d) }

// Failed receives the first reason why the node must stop.
func (t *Tasks) Failed() <-chan error { return t.failed }

// Fail reports why the node must stop.
func (t *Tasks) Fail(err error) {
	select {
	case t.failed <- err:
	default:
	}
	t.endHealthy()
}

// FailAfterReply is Fail for a request whose reply must be sent first.
func (t *Tasks) FailAfterReply(err error) {
	t.Spawn(func() {
		t.Sleep(100 * time.Millisecond)
		t.Fail(err)
	})
}

// FailAtPage is Fail for a page that cannot be loaded, where nothing else can handle that.
func (t *Tasks) FailAtPage(fault error) {
	t.Fail(fmt.Errorf("the node stops, because a stored value cannot be read (%w): start it again, and if this "+
		"recurs, start it with an empty data directory and --join to sync from the other members", fault))
}

// Wake leaves a token in a channel of capacity 1, unless there is one.
func Wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
