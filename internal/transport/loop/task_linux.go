package loop

import (
	"fmt"
	"iter"
	"net"
	"os"
	"runtime/debug"
)

// waiting says what a task waits for.
type waiting uint8

const (
	running waiting = iota
	forRead
	forWrite
	forTurn
	forResume // Resume
)

// Go runs f as the connection's task, of which there can be only one. The connection must be closed by f, or after it
// returns.
func (c *Conn) Go(f func()) {
	c.loop.post(func() {
		c.next, _ = iter.Pull(func(yield func(struct{}) bool) {
			c.yield = yield
			c.within = true
			f()
			c.within = false
		})
		c.loop.tasks++
		c.watched = c.loop.add(c) == nil
		if !c.watched {
			_ = c.Close() // the task sees the closed connection
		}
		c.runTask()
	})
}

// runTask runs the task until it waits. The loop calls it.
func (c *Conn) runTask() {
	c.waits = running
	if _, more := c.next(); more {
		return
	}
	c.loop.tasks--
	if c.watched {
		c.loop.drop(c)
	}
}

// park suspends the task until runTask.
func (c *Conn) park(w waiting) {
	c.waits = w
	c.yield(struct{}{})
}

// Within reports whether the caller is running as the task, and so must not block except through the Conn. Only the
// task, or code that it runs with Outside, may call it.
func (c *Conn) Within() bool { return c != nil && c.within }

// Loop returns the loop that runs the task.
func (c *Conn) Loop() *Loop { return c.loop }

// Park suspends the task until Resume.
func (c *Conn) Park() { c.park(forResume) }

// Resume runs a parked task immediately. It may be called only from endCycle.
func (c *Conn) Resume() { c.runTask() }

// Yield lets the other tasks run.
func (c *Conn) Yield() {
	c.loop.turns = append(c.loop.turns, c)
	c.park(forTurn)
}

// Outside runs f on another goroutine, and suspends the task until f returns. Within is false during f.
func (c *Conn) Outside(f func()) {
	if !c.Within() {
		f()
		return
	}
	failure := ""
	c.within, c.loop.hold.wanted = false, true
	go func() {
		defer c.loop.post(c.runTask)
		defer func() {
			if p := recover(); p != nil {
				failure = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
		}()
		f()
	}()
	c.park(forResume)
	c.within = true
	if failure != "" {
		panic(failure)
	}
}

// wait suspends the task until its socket is ready, its deadline expires or the connection is closed.
func (c *Conn) wait(w waiting) error {
	if c.closed.Load() {
		return net.ErrClosed
	}
	if by := c.deadline(w).Load(); by != 0 {
		if by <= c.loop.seen {
			return os.ErrDeadlineExceeded
		}
		c.loop.times.remind(c, by)
	}
	c.late = false
	c.park(w)
	switch {
	case c.closed.Load():
		return net.ErrClosed
	case c.late:
		return os.ErrDeadlineExceeded
	}
	return nil
}

// check ends a wait whose deadline has expired or whose connection is closed. The loop calls it.
func (c *Conn) check() {
	if c.waits != forRead && c.waits != forWrite {
		return
	}
	by := c.deadline(c.waits).Load()
	switch {
	case c.closed.Load():
		c.runTask()
	case by == 0:
	case by <= c.loop.seen:
		c.late = true
		c.runTask()
	default:
		c.loop.times.remind(c, by)
	}
}
