package executor

import (
	"context"
	"slices"
	"time"

	"shoal/ring"
)

// Resign hands this node's partitions to other coordinators. It then briefly keeps answering what peers have already
// forwarded, because a write whose reply is lost can only end in -UNCERTAIN.
func (x *Executor) Resign(ctx context.Context) {
	alone := false
	x.tick(func(now int64) {
		x.member.Resign(now)
		alone = !slices.ContainsFunc(x.members(), func(peer ring.Member) bool { return x.member.Connected(peer.ID) })
	})
	if !alone {
		x.awaitHandover(ctx)
		select {
		case <-ctx.Done():
		case <-time.After(x.opts.Timeout / 10):
		}
	}
}

// handoverTimeouts bounds, in Timeouts, how long a stopping node waits for its work to end and its peers to notice.
const handoverTimeouts = 3

// awaitHandover waits until the peers have taken over. It stops the long-running scripts, so that the nodes that
// forwarded them can turn to other owners.
func (x *Executor) awaitHandover(ctx context.Context) {
	for until := time.Now().Add(handoverTimeouts * x.opts.Timeout); ctx.Err() == nil && time.Now().Before(until); {
		done := false
		x.locked(func() { done = x.member.HandOver() })
		if done {
			return
		}
		x.tasks.Sleep(voidCheckEvery)
	}
}

// Close waits for the long runs and the jobs, and fails the other operations. Config.Tasks must have been cancelled,
// and no more frames may arrive.
func (x *Executor) Close() {
	x.awaitLongRuns()
	x.abandon()
}

// abandon fails all operations in progress. No tick could finish them any more, and a connection closes only once it
// has its replies.
func (x *Executor) abandon() {
	defer x.disk.loader.Close() // after the lock is released
	x.mu.Lock()
	defer x.mu.Unlock()
	x.service.closed = true
	if x.postponed.timer != nil {
		x.postponed.timer.Stop()
	}
	x.batches.abandon()
	x.relay.releaseAll()
	x.blocked.collectFinished()
	x.blocked.wake()
	x.kickLoop()
}
