package resp

import (
	"sync/atomic"

	"shoal/internal/transport/loop"
)

// unblockReason says why a client has stopped waiting.
type unblockReason uint8

const (
	byTimeout unblockReason = iota
	byError
	byRules // the user may no longer run the command
	byResult
	clientGone
)

const errUnblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK"

// blockedWait is one wait of a client, which other goroutines may interrupt.
type blockedWait struct {
	interrupted atomic.Bool // no further operation may start
	interrupts  chan unblockReason
	ended       chan struct{}
	why         unblockReason // valid once ended is closed
}

// interrupt asks the wait to end. An operation that is in flight finishes first, and its result takes precedence.
func (b *blockedWait) interrupt(why unblockReason) {
	b.interrupted.Store(true)
	select {
	case b.interrupts <- why:
	default: // already interrupted
	}
}

// checkingConnection returns a function that reports whether the wait is interrupted. It asks the kernel whether the
// client has disconnected, because after a pause a turn can come before the event loop reports that. task may be nil.
func (b *blockedWait) checkingConnection(task *loop.Conn) func() bool {
	return func() bool {
		if task != nil && task.Abandoned(0) {
			b.interrupt(clientGone)
		}
		return b.interrupted.Load()
	}
}

// endFor interrupts the wait, waits for its end, and reports whether it has ended for that reason.
func (b *blockedWait) endFor(why unblockReason) bool {
	b.interrupt(why)
	<-b.ended
	return b.why == why
}

// beginWait marks the client as blocked until endWait.
func (c *Conn) beginWait() *blockedWait {
	b := &blockedWait{interrupts: make(chan unblockReason, 1), ended: make(chan struct{})}
	c.blocked.Store(b)
	if c.socket.stopped.Load() { // stopped before c.blocked was set
		b.interrupt(clientGone)
	}
	return b
}

// endWait must precede any write to the client, so that one that does not read cannot delay CLIENT UNBLOCK.
func (c *Conn) endWait(b *blockedWait, why unblockReason) {
	b.why = why
	c.blocked.Store(nil)
	close(b.ended)
}

// unblock interrupts the blocked command, if there is one. Any goroutine may call it.
func (c *Conn) unblock(why unblockReason) {
	if b := c.blocked.Load(); b != nil {
		b.interrupt(why)
	}
}
