package loop

import (
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"shoal/internal/transport/secure"
)

// Conn is a net.Conn whose socket the loop polls. Only its task reads from it. The task writes with Send, and other
// goroutines with Write. Any goroutine may call Close and set deadlines.
type Conn struct {
	loop          *Loop
	local, remote net.Addr

	lock   sync.RWMutex // held during each system call on fd, so that its number cannot be reused meanwhile
	fd     int
	closed atomic.Bool // set under the lock

	readBy, writeBy atomic.Int64 // deadlines on the loop's clock, 0: none

	// The remaining fields belong to the task and the loop.
	next    func() (struct{}, bool)
	yield   func(struct{}) bool
	waits   waiting
	within  bool
	watched bool
	late    bool  // the deadline ended the wait
	alarm   int64 // on the loop's clock, 0: none; see deadlines
	index   int   // in deadlines, while there is an alarm
	slot    int32
	tls     *secure.Stream // nil without TLS
	read    uint64         // the cycle of the last read
	drained bool           // the last read emptied the socket, and there was no event since
	ended   bool           // the peer closed, or an error occurred: a short read no longer means drained
	watcher Watcher
	unread  bool // in Loop.unread

	writable chan struct{} // signals writers outside the loop that the socket may be writable
}

// Wrapped is a wrapper that tracks a socket, and is notified when a loop adopts it.
type Wrapped interface {
	Socket() net.Conn
	Adopted(by *Conn)
}

// Adopt takes an unused socket away from Go's poller, which would wake threads for it, and closes nc. It returns nil,
// and leaves nc unchanged, if nc is not an operating system TCP socket.
func (l *Loop) Adopt(nc net.Conn) *Conn {
	wrapped, _ := nc.(Wrapped)
	if wrapped != nil {
		nc = wrapped.Socket()
	}
	tlsConn, _ := nc.(*secure.Conn)
	if tlsConn != nil {
		nc = tlsConn.Socket()
	}
	sock, ok := nc.(*net.TCPConn)
	if l == nil || !ok || !l.start() {
		return nil
	}
	raw, err := sock.SyscallConn()
	if err != nil {
		return nil
	}
	fd := -1
	err = raw.Control(func(old uintptr) {
		n, _, errno := syscall.RawSyscall(syscall.SYS_FCNTL, old, syscall.F_DUPFD_CLOEXEC, 0)
		if errno == 0 {
			fd = int(n)
		}
	})
	if err != nil || fd < 0 {
		return nil
	}
	c := &Conn{loop: l, fd: fd, local: nc.LocalAddr(), remote: nc.RemoteAddr(), writable: make(chan struct{}, 1)}
	_ = nc.Close()
	if tlsConn != nil {
		c.tls = tlsConn.Over(c.readTLS, c.writeSocket)
	}
	if wrapped != nil {
		wrapped.Adopted(c)
	}
	return c
}

// Closed reports whether this end was closed.
func (c *Conn) Closed() bool { return c.closed.Load() }

// event handles an epoll event for the socket.
func (c *Conn) event(e uint32) {
	const over = syscall.EPOLLRDHUP | syscall.EPOLLHUP | syscall.EPOLLERR
	if e&(syscall.EPOLLIN|over) != 0 {
		c.drained = false
		c.ended = c.ended || e&over != 0
		c.tellWatcher()
		if c.waits == forRead {
			c.runTask()
		}
	}
	if e&(syscall.EPOLLOUT|over) != 0 {
		if c.waits == forWrite {
			c.runTask()
		}
		select {
		case c.writable <- struct{}{}:
		default:
		}
	}
}

// Watch makes the loop tell w what arrives while the task does not read, and what has arrived already. A nil w cancels
// that. Only the task, or code that it runs with Outside, may call Watch.
func (c *Conn) Watch(w Watcher) {
	if !c.within {
		c.loop.post(func() { c.setWatcher(w) })
		return
	}
	c.setWatcher(w)
}

// RemindWatcher makes the loop tell the Watcher again of data that it has left unread. Any goroutine may call it.
func (c *Conn) RemindWatcher() { c.loop.post(c.tellWatcher) }

func (c *Conn) setWatcher(w Watcher) {
	c.watcher = w
	c.tellWatcher()
}

func (c *Conn) tellWatcher() {
	switch w := c.watcher; {
	case w == nil:
	case c.ended:
		c.watcher = nil
		w.Ended()
	case !c.drained && !c.unread:
		more := w.Readable()
		if more && !c.drained {
			c.unread = true
			c.loop.unread = append(c.loop.unread, c)
		}
	}
}

// Ended reports whether the loop has seen the peer close its side, or the connection fail. Only the task may call it.
func (c *Conn) Ended() bool { return c.ended }

// Abandoned asks the kernel whether the peer has closed its side, and sent its last data at least this long ago.
func (c *Conn) Abandoned(age time.Duration) bool {
	var info *unix.TCPInfo
	err := c.hold(func(fd int) (err error) {
		info, err = unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		return err
	})
	if err != nil || info.State == unix.BPF_TCP_ESTABLISHED {
		return false
	}
	return time.Duration(info.Last_data_recv)*time.Millisecond >= age
}

// LimitUnsent makes the socket take no more while this many bytes wait to be sent. Bytes in flight do not count.
func (c *Conn) LimitUnsent(bytes int) error {
	return c.hold(func(fd int) error { return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) })
}

// hold runs a system call while the descriptor cannot be closed.
func (c *Conn) hold(f func(fd int) error) error {
	c.lock.RLock()
	defer c.lock.RUnlock()
	if c.closed.Load() {
		return net.ErrClosed
	}
	return f(c.fd)
}

// call reads or writes once.
func (c *Conn) call(f func(fd int, b []byte) (int, error), b []byte) (int, error) {
	c.lock.RLock()
	defer c.lock.RUnlock()
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	for {
		if n, err := f(c.fd, b); err != syscall.EINTR {
			return n, err
		}
	}
}

// MayRead reports whether there may be data to read. Only the task may call it.
func (c *Conn) MayRead() bool { return !c.drained }

// WaitRead suspends the task until there may be data to read. The error is net.ErrClosed or os.ErrDeadlineExceeded.
func (c *Conn) WaitRead() error {
	for c.drained {
		if err := c.wait(forRead); err != nil {
			return err
		}
	}
	return nil
}

// TryRead reads once, and returns 0 and no error if there is no data. A task reads at most once per cycle.
func (c *Conn) TryRead(b []byte) (int, error) {
	if c.read == c.loop.cycle {
		c.Yield()
	}
	c.read = c.loop.cycle
	return c.ReadNow(b)
}

// ReadNow is TryRead without the limit per cycle, for Watcher.Readable.
func (c *Conn) ReadNow(b []byte) (int, error) {
	if c.tls == nil {
		return c.readSocket(b)
	}
	n, more, err := c.tls.Read(b)
	c.drained = c.drained && !more
	return n, err
}

// readTLS reads from the socket for the TLS layer.
func (c *Conn) readTLS(b []byte) (int, error) {
	if c.drained {
		return 0, nil
	}
	return c.readSocket(b)
}

func (c *Conn) readSocket(b []byte) (int, error) {
	n, err := c.call(readNow, b)
	switch {
	case err == syscall.EAGAIN:
		c.drained = true
		return 0, nil
	case err != nil:
		return 0, os.NewSyscallError("read", err)
	case n == 0 && len(b) > 0:
		return 0, io.EOF
	}
	c.drained = n < len(b) && !c.ended // later data raises a new event
	return n, nil
}

// Read implements net.Conn. Only the task may call it.
func (c *Conn) Read(b []byte) (int, error) {
	for {
		if err := c.WaitRead(); err != nil {
			return 0, err
		}
		if n, err := c.TryRead(b); n > 0 || err != nil || len(b) == 0 {
			return n, err
		}
	}
}

// TryWrite writes as much as the socket accepts without blocking, possibly nothing. Any goroutine may call it, one at a
// time. The unwritten bytes must be written next.
func (c *Conn) TryWrite(b []byte) (int, error) {
	if c.tls != nil {
		return c.tls.Write(b)
	}
	return c.writeSocket(b)
}

func (c *Conn) writeSocket(b []byte) (int, error) {
	n, err := c.call(writeNow, b)
	switch {
	case err == syscall.EAGAIN:
		return 0, nil
	case err != nil:
		return 0, os.NewSyscallError("write", err)
	}
	return n, nil
}

// Send is Write for the task. Other tasks run while the socket is full.
func (c *Conn) Send(b []byte) (int, error) {
	return c.write(b, func() error { return c.wait(forWrite) })
}

// Write implements net.Conn. The task must use Send instead.
func (c *Conn) Write(b []byte) (int, error) { return c.write(b, c.waitWritable) }

func (c *Conn) write(b []byte, wait func() error) (done int, err error) {
	for {
		n, err := c.TryWrite(b[done:])
		done += n
		if err != nil || done == len(b) {
			return done, err
		}
		if n == 0 {
			if err := wait(); err != nil {
				return done, err
			}
		}
	}
}

// waitWritable blocks, outside the loop, until the socket may be writable.
func (c *Conn) waitWritable() error {
	var end <-chan time.Time
	by := c.writeBy.Load()
	if by != 0 {
		timer := time.NewTimer(time.Duration(by - c.loop.now()))
		defer timer.Stop()
		end = timer.C
	}
	select {
	case <-c.writable: // may be stale, which the next write reveals
		return nil
	case <-end:
		if c.writeBy.Load() != by { // the next wait has the new deadline
			return nil
		}
		return os.ErrDeadlineExceeded
	}
}

// Close closes the connection and ends all waits on it.
func (c *Conn) Close() error {
	if c.tls != nil && !c.closed.Load() {
		c.tls.Bye()
	}
	c.lock.Lock()
	if c.closed.Load() {
		c.lock.Unlock()
		return net.ErrClosed
	}
	c.closed.Store(true)
	err := syscall.Close(c.fd)
	c.lock.Unlock()
	select {
	case c.writable <- struct{}{}:
	default:
	}
	c.loop.post(c.check)
	return err
}

// CloseWrite shuts down the writing side of the connection.
func (c *Conn) CloseWrite() error {
	if c.tls != nil {
		c.tls.Bye()
	}
	return c.hold(func(fd int) error { return syscall.Shutdown(fd, syscall.SHUT_WR) })
}

func (c *Conn) LocalAddr() net.Addr  { return c.local }
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

func (c *Conn) deadline(w waiting) *atomic.Int64 {
	if w == forWrite {
		return &c.writeBy
	}
	return &c.readBy
}

func (c *Conn) SetDeadline(t time.Time) error {
	c.set(&c.readBy, t)
	return c.set(&c.writeBy, t)
}

func (c *Conn) SetReadDeadline(t time.Time) error  { return c.set(&c.readBy, t) }
func (c *Conn) SetWriteDeadline(t time.Time) error { return c.set(&c.writeBy, t) }

// set changes a deadline. A wait in progress ends if the new deadline has passed, and otherwise sees it when the old
// one expires.
func (c *Conn) set(at *atomic.Int64, t time.Time) error {
	if t.IsZero() {
		at.Store(0)
		return nil
	}
	by := int64(max(t.Sub(c.loop.born), 1))
	at.Store(by)
	if by <= c.loop.now() {
		c.loop.post(c.check)
	}
	return nil
}
