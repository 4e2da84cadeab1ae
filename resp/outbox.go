package resp

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// outbox queues the messages that the server pushes to a client: pub/sub messages, invalidations and MONITOR lines. Any
// goroutine may add to it. Only the connection writes it out, between two pipelines, so a sender never waits for a slow
// client and a message never splits a reply.
type outbox struct {
	total *atomic.Int64 // bytes in all outboxes of the server

	mu struct {
		sync.Mutex
		queue         [][]byte
		size          int           // bytes queued or being written
		overSoftSince time.Duration // uptime at which size exceeded the soft limit; 0 if it is within the limit
		woken         bool          // the connection has been woken for the queued messages
		closed        bool
	}
}

// outboxChunk is the size, in bytes, up to which small messages are merged into one write. Larger messages are shared
// between clients instead of copied.
const outboxChunk = 8 << 10

// put queues b, which must not change afterwards. It reports whether the connection must be woken, and whether the
// client has exceeded the limit and must be disconnected.
func (o *outbox) put(b []byte, limit *bufferLimit, now time.Duration) (wake, full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.closed {
		return false, false
	}
	switch last := len(o.mu.queue) - 1; {
	case len(b) >= outboxChunk:
		o.mu.queue = append(o.mu.queue, b)
	case last >= 0 && len(o.mu.queue[last]) < outboxChunk:
		o.mu.queue[last] = append(o.mu.queue[last], b...)
	default:
		o.mu.queue = append(o.mu.queue, bytes.Clone(b))
	}
	if int64(o.mu.size) <= limit.soft {
		o.mu.overSoftSince = 0
	}
	o.mu.size += len(b)
	o.total.Add(int64(len(b)))
	if int64(o.mu.size) > limit.soft && limit.soft > 0 && o.mu.overSoftSince == 0 {
		o.mu.overSoftSince = now
	}
	wake = !o.mu.woken
	o.mu.woken = true
	overHard := limit.hard > 0 && int64(o.mu.size) > limit.hard
	return wake, overHard || o.mu.overSoftSince > 0 && now-o.mu.overSoftSince > limit.time
}

// take empties the queue. Its bytes count toward the size until written is called.
func (o *outbox) take() (queue [][]byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	queue, o.mu.queue, o.mu.woken = o.mu.queue, nil, false
	return queue
}

func (o *outbox) written(n int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.mu.closed {
		o.mu.size -= n
		o.total.Add(-int64(n))
	}
}

// close drops all queued and future messages, and returns how many bytes were queued.
func (o *outbox) close() (size int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	size, o.mu.size, o.mu.queue, o.mu.closed = o.mu.size, 0, nil, true
	o.total.Add(-int64(size))
	return size
}

func (o *outbox) size() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.mu.size
}

// openOutbox returns the outbox, and creates it if necessary. Any goroutine may call it.
func (s *socket) openOutbox() *outbox {
	if s.outbox.Load() == nil {
		s.outbox.CompareAndSwap(nil, &outbox{total: &s.config.outboxBytes})
	}
	return s.outbox.Load()
}

// outboxSize returns the bytes in the outbox. Any goroutine may call it.
func (s *socket) outboxSize() int {
	if o := s.outbox.Load(); o != nil {
		return o.size()
	}
	return 0
}

// flushOutbox writes the queued messages, even after CLIENT REPLY OFF. Those that arrive meanwhile wake the socket.
func (s *socket) flushOutbox() error {
	o := s.outbox.Load()
	if o == nil {
		return nil
	}
	queue := o.take()
	if len(queue) > 0 && s.pushingSince == 0 {
		s.pushingSince = s.config.uptime()
	}
	for _, chunk := range queue {
		if err := s.sendWithoutDeadline(chunk); err != nil {
			return err
		}
		o.written(len(chunk))
	}
	return nil
}

// sendWithoutDeadline writes a part of the outbox. The outbox's size limit deals with a client that does not read.
func (s *socket) sendWithoutDeadline(b []byte) error {
	if err := s.conn.SetWriteDeadline(time.Time{}); err != nil {
		return err
	}
	s.flushingOutbox.Store(true)
	defer s.flushingOutbox.Store(false)
	if s.draining.Load() {
		return errDraining
	}
	s.writeDeadline = 0
	return s.write(b)
}

// wake interrupts a blocked read, so that the connection flushes its outbox. Any goroutine may call it.
func (s *socket) wake() {
	s.woken.Store(true)
	_ = s.conn.SetReadDeadline(past)
}

// wasWoken reports whether a read returned err, or was skipped, because of wake and not because of a real deadline.
func (s *socket) wasWoken(err error) bool {
	if err == nil {
		return s.woken.Load()
	}
	return errors.Is(err, os.ErrDeadlineExceeded) && !s.draining.Load() &&
		(s.readDeadline.IsZero() || time.Now().Before(s.readDeadline))
}

// pusher adds messages to outboxes, and enforces client-output-buffer-limit and maxmemory-clients on them.
type pusher struct {
	config  *socketConfig
	clients *clientRegistry
	log     *slog.Logger
}

// push queues an encoded message for a client. The caller must not modify b afterwards.
func (p *pusher) push(c *Conn, b []byte) {
	settings := p.config.settings
	wake, full := c.socket.openOutbox().put(b, settings.PubsubBuffer.Load(), p.config.uptime()+1)
	if full {
		p.disconnect(c, "client closed for overcoming of output buffer limits")
	} else if wake {
		c.socket.wake()
	}
	if limit := settings.ClientMemory.Load(); limit == 0 || p.config.outboxBytes.Load() <= limit {
		return
	}
	if all := p.clients.open(); len(all) > 0 {
		largest := slices.MaxFunc(all, func(a, b *Conn) int { return a.socket.outboxSize() - b.socket.outboxSize() })
		p.disconnect(largest, "client closed: the output buffers of all clients together exceed maxmemory-clients")
	}
}

func (p *pusher) disconnect(c *Conn, why string) {
	size := c.socket.openOutbox().close()
	p.config.stats.CutOff.Add(1)
	p.log.Warn(why, "client", c.remote, "bytes", size)
	c.socket.Close()
}
