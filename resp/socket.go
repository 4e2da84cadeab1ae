package resp

import (
	"errors"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"shoal/internal/transport/loop"
	"shoal/resp/proto"
)

// Sizes, in bytes.
const (
	minQueryBuffer = 1 << 20   // lower bound of client-query-buffer-limit
	largeCopy      = 1 << 20   // a larger copy runs outside the event loop, where it would delay other clients
	loopReadSize   = 256 << 10 // the most that the event loop reads from one client at a time
	writeChunk     = 256 << 10 // each chunk has its own write deadline
	lingerBytes    = 1 << 20
	lingerChunk    = 4 << 10
)

const lingerTime = 500 * time.Millisecond

// timeSlice is how long a connection runs before it yields. Otherwise a few clients that send without pause, or
// pipelines of costly commands, would each delay a PING by a full time slice of the Go scheduler.
const timeSlice = time.Millisecond

// Protocol errors for cases in which Redis closes the connection without a reply.
const (
	errQueryBuffer  = "query buffer limit reached"
	errQueryMemory  = "maxmemory-clients reached"
	errNoAuthMemory = "unauthenticated clients use too much memory: send AUTH first"
)

var errDraining = errors.New("resp: server is closing")

// past is a deadline that has always expired. Setting it interrupts a blocked read.
var past = time.Unix(1, 0)

// socketConfig is what all sockets of a server share.
type socketConfig struct {
	settings                               *Settings
	stats                                  *Stats
	readTimeout, writeTimeout, authTimeout time.Duration // see Options
	epoch                                  time.Time     // zero of uptime
	stop                                   <-chan struct{}
	outboxBytes                            atomic.Int64 // in all outboxes together
	aheadPool                              aheadPool
}

// uptime reads the monotonic clock, at half the cost of time.Now.
func (c *socketConfig) uptime() time.Duration { return time.Since(c.epoch) }

// stopping reports whether the server has begun to shut down.
func (c *socketConfig) stopping() bool {
	select {
	case <-c.stop:
		return true
	default:
		return false
	}
}

// writeDeadlineAt returns the deadline of a write that begins now, both in uptime. It adds half a timeout, so that a
// busy connection rarely has to move the deadline.
func (c *socketConfig) writeDeadlineAt(now time.Duration) time.Duration {
	return now + c.writeTimeout + c.writeTimeout/2
}

// socketClient is what a socket needs to know about its client.
type socketClient interface {
	Authenticated() bool
	listens() bool // such a client has no idle timeout
	unblock(why unblockReason)
}

// socket reads a client's requests and writes its replies, within the limits on time and memory. Either an event loop
// or a goroutine serves it. Only that task or goroutine may call its methods, except where a comment says otherwise.
type socket struct {
	conn   net.Conn
	task   *loop.Conn // conn again if an event loop serves it, otherwise nil
	poller *poller    // nil if a read cannot wait without a buffer
	config *socketConfig
	client socketClient
	memory *memoryAccount
	parser proto.Parser

	mayRestore func(proto.RowRequest) bool // by the client's permissions

	ahead          readAhead   // read while a command or a write was blocked
	stall          *stallTimer // nil until a socket without an event loop writes
	commandBlocked bool        // see watchDisconnect
	closing        bool        // no further request is read
	lingers        bool        // let the client read the last reply before closing

	// These times are real, whatever Options.Now returns.
	accepted      time.Time
	noAuthSince   time.Time     // when the wait for AUTH began; zero if there is none
	partialSince  time.Time     // when the wait for the rest of an incomplete command began; zero if there is none
	readDeadline  time.Time     // as set on conn
	writeDeadline time.Duration // as set on conn, in uptime
	pushingSince  time.Duration // when it first wrote the outbox after its last read, in uptime; 0 if it has not
	sliceStart    time.Duration // when the connection last yielded, in uptime

	outbox            atomic.Pointer[outbox]        // nil until the client needs one
	blockedPusher     atomic.Pointer[blockedPusher] // nil unless a command is blocked
	woken             atomic.Bool                   // the outbox may hold something
	flushingOutbox    atomic.Bool                   // a write without a deadline is in progress
	stopped           atomic.Bool                   // killed or closed: no further command may start
	draining, closed  atomic.Bool
	bytesIn, bytesOut atomic.Int64
}

// newSocket wraps a connection. If there is an event loop that can serve it, the loop takes it over.
func newSocket(nc net.Conn, l *loop.Loop, config *socketConfig, client socketClient, memory *memoryAccount) *socket {
	s := &socket{conn: nc, config: config, client: client, memory: memory, accepted: time.Now()}
	s.ahead.pool = &config.aheadPool
	if task := l.Adopt(nc); task != nil {
		s.conn, s.task = task, task
	} else {
		s.poller = newPoller(nc, s)
	}
	return s
}

// yieldIfDue lets other connections run if this one has used up its time slice.
func (s *socket) yieldIfDue() {
	if s.config.uptime()-s.sliceStart <= timeSlice {
		return
	}
	if s.task.Within() {
		s.task.Yield()
	} else {
		runtime.Gosched()
	}
	s.sliceStart = s.config.uptime()
}

// reserveMemory draws the account's shortfall from its budget, and waits up to timeout for that. It calls flush, unless
// nil, before it waits. If it returns false, it has drawn nothing.
func (s *socket) reserveMemory(timeout time.Duration, flush func()) bool {
	n := s.memory.shortfall()
	switch {
	case n <= 0:
		s.memory.settle()
		return true
	case s.memory.tryDraw(n):
		return true
	case !s.client.Authenticated(): // such a client must not be able to tie up a goroutine and a timer
		return false
	}
	if flush != nil {
		flush()
	}
	ok := false
	s.task.Outside(func() { ok = s.memory.awaitDraw(n, timeout, s.config.stop) })
	return ok
}

// send writes all of b in chunks, each with its own deadline. So a client that stops reading is disconnected, and a
// slow one is not.
func (s *socket) send(b []byte) error {
	for len(b) > 0 {
		chunk := b[:min(len(b), writeChunk)]
		if err := s.extendWriteDeadline(); err != nil {
			return err
		}
		accounted := len(chunk) > freeMemory
		if accounted {
			s.memory.writing = len(chunk)
			s.memory.settle()
		}
		err := s.write(chunk)
		if accounted {
			s.memory.writing = 0
			s.memory.settle()
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			s.config.stats.NotReading.Add(1)
		}
		if err != nil {
			return err
		}
		b = b[len(chunk):]
		if len(chunk) >= proto.FlushSize { // a fast reader of a long reply would never make this connection wait
			s.yieldIfDue()
		}
	}
	return nil
}

// write writes all of b and counts the bytes.
func (s *socket) write(b []byte) (err error) {
	var n int
	if s.task != nil {
		n, err = s.writeThroughLoop(b)
	} else {
		n, err = s.writeWithoutLoop(b)
	}
	s.bytesOut.Add(int64(n))
	s.config.stats.BytesOut.Add(int64(n))
	return err
}

// extendWriteDeadline leaves at least the write timeout for the next write.
func (s *socket) extendWriteDeadline() error {
	now := s.config.uptime()
	if s.writeDeadline-now >= s.config.writeTimeout {
		return nil
	}
	s.writeDeadline = s.config.writeDeadlineAt(now)
	return s.conn.SetWriteDeadline(s.config.epoch.Add(s.writeDeadline))
}

// linger discards input for a short time after the last reply. If a closed socket had unread input, the kernel would
// send a reset, and drop the replies that the client has not received yet.
func (s *socket) linger() {
	half, ok := s.conn.(interface{ CloseWrite() error })
	if !ok || half.CloseWrite() != nil {
		return
	}
	until := time.Now().Add(lingerTime)
	discard := make([]byte, lingerChunk)
	for left := lingerBytes; left > 0 && time.Now().Before(until); {
		if s.conn.SetReadDeadline(until) != nil || s.config.stopping() {
			return
		}
		n, err := s.conn.Read(discard)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) { // drain and wake interrupt a read
			return
		}
		left -= n
		s.yieldIfDue()
	}
}

// Close closes the connection. Any goroutine may call it, more than once.
func (s *socket) Close() error {
	s.stopped.Store(true)
	if s.closed.Swap(true) {
		return nil
	}
	defer s.client.unblock(clientGone)
	return s.conn.Close()
}

// drain makes the connection end after its current pipeline. Any goroutine may call it.
func (s *socket) drain() {
	s.draining.Store(true)
	s.conn.SetReadDeadline(past)
	if s.flushingOutbox.Load() {
		s.Close()
	}
}
