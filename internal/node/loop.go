package node

import (
	"time"

	"shoal/internal/transport/loop"
	"shoal/internal/wire"
)

// Start is Exec for a client that the loop serves: see resp.Starter.
func (n *Node) Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool) {
	if len(ops) == 0 {
		return false
	}
	v := batchPool.Get().(*batch)
	v.out, v.left, v.task = out, len(ops), task
	n.step(func(now int64) { later = n.begin(now, v, ops) })
	if !later {
		v.release()
	}
	return later
}

func (b backend) Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool) {
	return b.n.Start(ops, out, task)
}

// endCycle ends the tick that the loop's clients and peers made in a cycle, and lets those clients go on whose batches
// have ended with it or with somebody else's tick. What they begin then is a new tick: it ends after a cycle that waits
// for nothing, which more may join. It returns how long the loop may rest.
func (n *Node) endCycle() (rest time.Duration) {
	n.mu.Lock()
	n.mu.inCycle = true
	if due := n.timeDue(); !due.IsZero() && time.Until(due) <= 0 {
		n.passTime(n.beginPart())
		n.mu.open = true
	}
	if n.mu.postponing && !time.Now().Before(n.mu.postponedUntil) {
		n.mu.open, n.mu.postponing = true, false
		n.mu.Frames.Release()
	}
	if n.mu.open {
		n.endTick()
		n.mu.group.joins = 0
	}
	n.mu.inCycle = false
	ended := n.mu.batches.ended
	n.mu.batches.ended = n.resumed[:0]
	n.mu.Unlock()
	for i, v := range ended {
		task := v.task
		ended[i] = nil
		v.release()
		task.Resume()
	}
	n.resumed = ended
	return n.rest()
}

// rest is how long the loop may wait.
func (n *Node) rest() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	by := n.timeDue()
	if n.mu.postponing && (by.IsZero() || n.mu.postponedUntil.Before(by)) {
		by = n.mu.postponedUntil
	}
	switch {
	case n.mu.open || len(n.mu.batches.ended) > 0:
		return 0
	case by.IsZero():
		return -1
	}
	return max(0, time.Until(by))
}

// timeDue is when the loop is to let time pass; zero: the node is starting or stopping. The lock is held.
func (n *Node) timeDue() time.Time {
	if n.ctx.Err() != nil {
		return time.Time{}
	}
	return n.mu.timers.due
}

// tellLoop makes the loop resume tasks, if the tick was not its own.
func (n *Node) tellLoop() {
	if len(n.mu.batches.ended) > 0 {
		n.loop.Kick()
	}
}
