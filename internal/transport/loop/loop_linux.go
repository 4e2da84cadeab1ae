package loop

import (
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// Limits on the work per cycle: socket events, and functions posted by other goroutines, mostly for new connections.
// Without them, a flood of connections would starve the existing ones.
const (
	maxEvents = 128
	maxPosts  = 16
)

const edges = syscall.EPOLLIN | syscall.EPOLLOUT | syscall.EPOLLRDHUP | epollET

const epollET = 1 << 31

// Loop is an event loop. Its fields belong to the loop's goroutine, except for the atomic ones and inbox.
type Loop struct {
	epoll    int // watches all sockets
	calm     calm
	hold     hold
	wake     int // an eventfd in the epoll set, which interrupts a wait
	endCycle func() (rest time.Duration)
	born     time.Time

	events  [maxEvents]syscall.EpollEvent
	posts   [maxPosts]func()
	slots   []*Conn // indexed by the data of an epoll event
	free    []int32
	vacated []int32 // slots that become free at the next poll: until then, events may be for their last connections
	turns   []*Conn // tasks that yielded, and resume in the next cycle
	unread  []*Conn // connections whose watchers read on in the next cycle
	spare   []*Conn
	times   deadlines
	seen    int64 // when the last poll returned; all earlier events have been handled
	cycle   uint64
	tasks   int
	closing bool

	running atomic.Bool
	asleep  atomic.Bool // the loop is waiting or about to, so new work must wake it
	kicked  atomic.Bool // there is new work
	inbox   struct {
		sync.Mutex
		list []func()
	}
	done chan struct{}
}

// New returns a loop that starts with its first connection, or nil on systems without a loop. The loop calls endCycle
// at the end of each cycle. endCycle returns how long the loop may wait for events before calling it again; a negative
// duration means no limit.
func New(endCycle func() (rest time.Duration)) *Loop {
	return &Loop{endCycle: endCycle, born: time.Now(), done: make(chan struct{})}
}

// start starts the loop if it is not running. It returns false if the process is out of descriptors.
func (l *Loop) start() bool {
	l.inbox.Lock()
	defer l.inbox.Unlock()
	if l.running.Load() {
		return true
	}
	ep, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return false
	}
	const nonBlockCloseExec = syscall.O_NONBLOCK | syscall.O_CLOEXEC
	wake, _, errno := syscall.RawSyscall(syscall.SYS_EVENTFD2, 0, nonBlockCloseExec, 0)
	if errno != 0 {
		_ = syscall.Close(ep)
		return false
	}
	l.epoll, l.wake = ep, int(wake)
	l.calm.begin(ep)
	// In edge-triggered mode every write to the eventfd is an event, so it never needs to be read.
	if l.watch(l.wake, -1) != nil {
		l.shut()
		return false
	}
	l.running.Store(true)
	go l.run()
	return true
}

// Running reports whether the loop has started.
func (l *Loop) Running() bool { return l != nil && l.running.Load() }

// Close waits for all tasks to end, which their owners must bring about, and stops the loop. No connection may be
// adopted afterwards.
func (l *Loop) Close() {
	if !l.Running() {
		return
	}
	l.post(func() { l.closing = true })
	<-l.done
	l.shut()
}

func (l *Loop) shut() {
	l.calm.end()
	_ = syscall.Close(l.epoll)
	_ = syscall.Close(l.wake)
}

// Kick makes the loop end a cycle soon. Any goroutine may call it.
func (l *Loop) Kick() {
	l.kicked.Store(true)
	if l.asleep.CompareAndSwap(true, false) {
		one := uint64(1)
		syscall.RawSyscall(syscall.SYS_WRITE, uintptr(l.wake), uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
	}
}

// post makes the loop call f soon.
func (l *Loop) post(f func()) {
	l.inbox.Lock()
	l.inbox.list = append(l.inbox.list, f)
	l.inbox.Unlock()
	l.Kick()
}

func (l *Loop) run() {
	defer close(l.done)
	loops.Add(1)
	defer loops.Add(-1)
	rest := time.Duration(-1)
	for !l.closing || l.tasks > 0 {
		if len(l.turns) > 0 || len(l.unread) > 0 {
			rest = 0
		}
		l.free = append(l.free, l.vacated...)
		l.vacated = l.vacated[:0]
		n := l.poll(rest)
		l.cycle++
		if n < maxEvents {
			l.seen = l.now()
		}
		if len(l.unread) > 0 {
			l.takeUnread()
		}
		if l.kicked.Load() && l.kicked.Swap(false) {
			l.takePosts()
		}
		l.takeTurns()
		for i := range l.events[:n] {
			e := &l.events[i]
			if e.Fd >= 0 && l.slots[e.Fd] != nil {
				l.slots[e.Fd].event(e.Events)
			}
		}
		l.expire()
		rest = l.endCycle()
	}
}

// poll waits for events, for at most rest.
func (l *Loop) poll(rest time.Duration) int {
	wait := l.timeout(rest)
	if wait != 0 {
		l.asleep.Store(true)
		defer l.asleep.Store(false)
		if l.kicked.Load() {
			wait = 0
		}
	}
	switch {
	case wait == 0:
		return l.look()
	case l.calm.expected():
		return l.calm.wait(wait, l.look)
	}
	began := l.now()
	n := l.waitBriefly(wait)
	l.calm.waited(time.Duration(l.now() - began))
	return n
}

// waitBriefly is how a busy loop waits, for at most ms milliseconds; -1 means no limit.
func (l *Loop) waitBriefly(ms int) int {
	if l.hold.may(l.cycle) {
		if 0 <= ms && ms <= holdFor {
			return l.take(ms)
		}
		if n := l.take(holdFor); n > 0 {
			return n
		}
		ms = max(-1, ms-holdFor)
	}
	n, _ := syscall.EpollWait(l.epoll, l.events[:], ms)
	return max(n, 0)
}

// look collects the pending events. It does not block, so the scheduler need not know about it.
func (l *Loop) look() int { return l.take(0) }

// take waits up to ms milliseconds for events, without notifying the scheduler.
func (l *Loop) take(ms int) int {
	n, _, errno := syscall.RawSyscall6(syscall.SYS_EPOLL_PWAIT, uintptr(l.epoll), uintptr(unsafe.Pointer(&l.events[0])),
		maxEvents, uintptr(ms), 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}

// timeout returns how many milliseconds to wait, or -1 for no limit.
func (l *Loop) timeout(rest time.Duration) int {
	if rest != 0 && len(l.times) > 0 {
		now := l.now()
		l.times.settle(now)
		if left := max(0, time.Duration(l.times.first()-now)); rest < 0 || left < rest {
			rest = left
		}
	}
	if rest < 0 {
		return -1
	}
	return int((rest + time.Millisecond - 1) / time.Millisecond)
}

func (l *Loop) takePosts() {
	l.inbox.Lock()
	n := copy(l.posts[:], l.inbox.list)
	clear(l.inbox.list[:n])
	if l.inbox.list = l.inbox.list[n:]; len(l.inbox.list) > 0 {
		l.kicked.Store(true)
	} else {
		l.inbox.list = nil
	}
	l.inbox.Unlock()
	for i, f := range l.posts[:n] {
		l.posts[i] = nil
		f()
	}
}

func (l *Loop) takeTurns() {
	turns := l.turns
	l.turns = l.spare[:0]
	for _, c := range turns {
		c.runTask()
	}
	clear(turns)
	l.spare = turns
}

func (l *Loop) takeUnread() {
	unread := l.unread
	l.unread = nil
	for _, c := range unread {
		c.unread = false
		c.tellWatcher()
	}
}

// now returns the time since the loop was created, which is never 0.
func (l *Loop) now() int64 { return int64(time.Since(l.born)) + 1 }

func (l *Loop) watch(fd int, slot int32) error {
	return syscall.EpollCtl(l.epoll, syscall.EPOLL_CTL_ADD, fd, &syscall.EpollEvent{Events: edges, Fd: slot})
}

// add starts watching a connection.
func (l *Loop) add(c *Conn) error {
	if len(l.free) == 0 {
		l.free = append(l.free, int32(len(l.slots)))
		l.slots = append(l.slots, nil)
	}
	c.slot = l.free[len(l.free)-1]
	err := c.hold(func(fd int) error { return l.watch(fd, c.slot) })
	if err != nil {
		return err
	}
	l.free = l.free[:len(l.free)-1]
	l.slots[c.slot] = c
	return nil
}

// drop stops watching a connection whose task has ended.
func (l *Loop) drop(c *Conn) {
	_ = c.hold(func(fd int) error { return syscall.EpollCtl(l.epoll, syscall.EPOLL_CTL_DEL, fd, nil) })
	l.times.cancel(c)
	l.slots[c.slot] = nil
	l.vacated = append(l.vacated, c.slot)
}
