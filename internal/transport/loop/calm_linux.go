package loop

import (
	"os"
	"syscall"
	"time"
)

// calm implements waiting while the loop is mostly idle: the loop's epoll descriptor is registered with the Go
// runtime's poller. A thread that blocks in a system call keeps its processor, and the runtime's monitor wakes dozens
// of times in 10 ms before it takes it away, which measured as two thirds of an idle node's CPU. Under load, waits are
// shorter than that, and going through the scheduler costs more.
//
// The runtime's poller watches a duplicate descriptor that exists only while the loop is idle. Otherwise every socket
// event would also wake a runtime thread, which measured as three times as many context switches and 50% more CPU per
// operation.
type calm struct {
	epoll      int
	file       *os.File        // duplicate of the epoll descriptor; nil: the runtime's poller is not watching
	raw        syscall.RawConn // of file
	timed      bool            // a deadline is set
	shortWaits int             // recent short waits; a long one halves the count
	look       func() int
	n          int
	try        func(fd uintptr) bool // the method value of attempt, created once because that allocates
}

const (
	calmWait      = 10 * time.Millisecond // a wait of this length counts as long
	busyAfter     = 16                    // after this many short waits, the next is expected to be short
	maxShortWaits = 4 * busyAfter         // high enough that one long wait on a busy machine changes nothing
)

func (c *calm) begin(epoll int) {
	_ = syscall.SetNonblock(epoll, true) // the runtime's poller requires it
	c.epoll, c.try = epoll, c.attempt
}

// end removes the epoll descriptor from the runtime's poller.
func (c *calm) end() {
	if c.file != nil {
		_ = c.file.Close()
		c.file = nil
	}
}

// expected reports whether the next wait is likely to be long, and if so prepares for it.
func (c *calm) expected() bool {
	if c.shortWaits >= busyAfter {
		c.end()
		return false
	}
	return c.file != nil || c.watch()
}

// watch registers the epoll descriptor with the runtime's poller, and reports whether that succeeded.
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
		c.shortWaits = maxShortWaits
	}
	return err == nil
}

func (c *calm) waited(d time.Duration) {
	if d >= calmWait {
		c.shortWaits /= 2
	} else if c.shortWaits < maxShortWaits {
		c.shortWaits++
	}
}

func (c *calm) attempt(uintptr) bool {
	c.n = c.look()
	return c.n > 0
}

// wait blocks until look returns events, for at most ms milliseconds. A negative ms means no limit.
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
