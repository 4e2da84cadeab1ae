package loop

import (
	"os"
	"syscall"
	"time"
)

// calm is how the loop waits while little happens: through the runtime's own poller, which is told of the loop's epoll
// as of any other descriptor. A thread that blocks in a system call keeps its processor, and the runtime's monitor
// wakes dozens of times, in the course of 10 ms, until it has taken that away: measured, two thirds of what an idle
// node costs. While much happens waits are shorter than that, and the way through the scheduler is the dearer one.
//
// The runtime's poller watches a descriptor of its own, which there is only while the loop is calm: else each event of
// any socket would wake a thread of the runtime, too. Measured, that is three times as many switches of threads, and
// half as much CPU again for an operation.
type calm struct {
	epoll  int
	file   *os.File        // another descriptor of the epoll; nil: the runtime's poller does not watch it
	raw    syscall.RawConn // of file
	timed  bool            // a deadline is set
	rushes int             // short waits of late: a long one halves them
	look   func() int
	n      int
	try    func(fd uintptr) bool // attempt, bound once: binding it allocates
}

const (
	calmWait   = 10 * time.Millisecond // what a long wait is
	calmRushes = 16                    // after so many short waits the next one will be short, too
	calmMost   = 4 * calmRushes        // so that a single long wait, as there are on a busy machine, changes nothing
)

func (c *calm) begin(epoll int) {
	_ = syscall.SetNonblock(epoll, true) // or the runtime's poller does not take it
	c.epoll, c.try = epoll, c.attempt
}

// end has the runtime's poller watch the epoll no more.
func (c *calm) end() {
	if c.file != nil {
		_ = c.file.Close()
		c.file = nil
	}
}

// expected reports whether the next wait is likely to be a long one, and prepares it.
func (c *calm) expected() bool {
	if c.rushes >= calmRushes {
		c.end()
		return false
	}
	return c.file != nil || c.watch()
}

// watch has the runtime's poller watch the epoll, unless there is no descriptor left or it does not take it.
func (c *calm) watch() bool {
	fd, _, errno := syscall.Syscall(syscall.SYS_FCNTL, uintptr(c.epoll), syscall.F_DUPFD_CLOEXEC, 0)
	if errno != 0 {
		return false
	}
	c.file, c.timed = os.NewFile(fd, "epoll"), false
	err := c.file.SetReadDeadline(time.Time{})
	if err == nil {
		c.raw, err = c.file.SyscallConn()
	}
	if err != nil {
		c.end()
		c.rushes = calmMost
	}
	return err == nil
}

func (c *calm) waited(d time.Duration) {
	if d >= calmWait {
		c.rushes /= 2
	} else if c.rushes < calmMost {
		c.rushes++
	}
}

func (c *calm) attempt(uintptr) bool {
	c.n = c.look()
	return c.n > 0
}

// wait waits until look finds something, but not longer than ms; negative: for ever.
func (c *calm) wait(ms int, look func() int) int {
	began := time.Now()
	if ms >= 0 || c.timed {
		by := time.Time{}
		if ms >= 0 {
			by = began.Add(time.Duration(ms) * time.Millisecond)
		}
		_ = c.file.SetReadDeadline(by)
		c.timed = ms >= 0
	}
	c.look, c.n = look, 0
	_ = c.raw.Read(c.try)
	c.waited(time.Since(began))
	return c.n
}
