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
// goroutine may add to it. Only the connection writes it out, between two pipelines or while a command is blocked, so a
// sender never waits for a slow client and a message never splits a reply.
type outbox struct {
	total *atomic.Int64 // bytes in all outboxes of the server; a shared message counts once

	mu struct {
		sync.Mutex
		queue         []message
		taken         []message     // being written
		size          int           // bytes queued or being written
		overSoftSince time.Duration // uptime at which size exceeded the soft limit; 0 if it is within the limit
		woken         bool          // the connection has been woken for the queued messages
		closed        bool
	}
}

// outboxChunk is the size, in bytes, up to which small messages are merged into one write. Larger messages are shared
// between clients instead of copied.
const outboxChunk = 8 << 10

// message is one or more encoded messages. Its bytes must not change once it is queued.
type message struct {
	bytes   []byte
	holders *atomic.Int32 // the outboxes that share the bytes; nil if there is only one
}

// sharedMessage returns a message for several clients.
func sharedMessage(b []byte) message {
	if len(b) < outboxChunk {
		return message{bytes: b}
	}
	return message{b, new(atomic.Int32)}
}

// hold adds a message to the total, unless another outbox has done so.
func (o *outbox) hold(m message) {
	if m.holders == nil || m.holders.Add(1) == 1 {
		o.total.Add(int64(len(m.bytes)))
	}
}

// release undoes hold.
func (o *outbox) release(m message) {
	if m.holders == nil || m.holders.Add(-1) == 0 {
		o.total.Add(-int64(len(m.bytes)))
	}
}

// put queues a message. It reports whether the connection must be woken, and whether the client has exceeded the limit
// and must be disconnected.
func (o *outbox) put(m message, limit *bufferLimit, now time.Duration) (wake, full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.closed {
		return false, false
	}
	switch last := len(o.mu.queue) - 1; {
	case len(m.bytes) >= outboxChunk:
		o.mu.queue = append(o.mu.queue, m)
	case last >= 0 && len(o.mu.queue[last].bytes) < outboxChunk:
		o.mu.queue[last].bytes = append(o.mu.queue[last].bytes, m.bytes...)
	default:
		o.mu.queue = append(o.mu.queue, message{bytes: bytes.Clone(m.bytes)})
	}
	if int64(o.mu.size) <= limit.soft {
		o.mu.overSoftSince = 0
	}
	o.mu.size += len(m.bytes)
	o.hold(m)
	if int64(o.mu.size) > limit.soft && limit.soft > 0 && o.mu.overSoftSince == 0 {
		o.mu.overSoftSince = now
	}
	wake = !o.mu.woken
	o.mu.woken = true
	overHard := limit.hard > 0 && int64(o.mu.size) > limit.hard
	return wake, overHard || o.mu.overSoftSince > 0 && now-o.mu.overSoftSince > limit.time
}

// take empties the queue. Its messages count toward the size until written is called for each.
func (o *outbox) take() []message {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mu.taken, o.mu.queue, o.mu.woken = o.mu.queue, nil, false
	return o.mu.taken
}

// written drops the first of the taken messages.
func (o *outbox) written() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.mu.closed {
		o.mu.size -= len(o.mu.taken[0].bytes)
		o.release(o.mu.taken[0])
		o.mu.taken[0] = message{}
		o.mu.taken = o.mu.taken[1:]
	}
}

// close drops all queued and future messages, and returns how many bytes were queued.
func (o *outbox) close() (size int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, m := range slices.Concat(o.mu.taken, o.mu.queue) {
		o.release(m)
	}
	size = o.mu.size
	o.mu.size, o.mu.queue, o.mu.taken, o.mu.closed = 0, nil, nil, true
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
	for _, m := range queue {
		if err := s.sendWithoutDeadline(m.bytes); err != nil {
			return err
		}
		o.written()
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
	if p := s.blockedPusher.Load(); p != nil {
		go p.flush()
	}
}

// blockedPusher flushes the outbox while a command is blocked. It does so on goroutines of its own, so that a client
// that does not read still takes its turns and times out.
type blockedPusher struct {
	socket  *socket
	hasTurn func() bool
	token   chan struct{} // its holder may write to the socket; closed when the command is no longer blocked
}

// turnPoll is how often a blockedPusher checks whether a turn has missed.
const turnPoll = 5 * time.Millisecond

// pushWhileBlocked has the outbox flushed until stop returns. The caller runs outside the event loop, and writes
// nothing meanwhile. Messages wait while the command has a turn, because those that it causes must follow its reply.
func (s *socket) pushWhileBlocked(hasTurn func() bool) (stop func()) {
	p := &blockedPusher{s, hasTurn, make(chan struct{}, 1)}
	p.token <- struct{}{}
	s.blockedPusher.Store(p)
	if s.outboxSize() > 0 {
		go p.flush()
	}
	return func() {
		s.blockedPusher.Store(nil)
		<-p.token
		close(p.token)
	}
}

func (p *blockedPusher) flush() {
	for p.hasTurn() && p.socket.blockedPusher.Load() == p {
		time.Sleep(turnPoll)
	}
	_, blocked := <-p.token
	if !blocked {
		return
	}
	err := p.socket.flushOutbox()
	if err != nil && !errors.Is(err, errDraining) { // a server that is closing still sends the reply
		p.socket.Close()
	}
	p.token <- struct{}{}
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
func (p *pusher) push(c *Conn, b []byte) { p.pushMessage(c, message{bytes: b}) }

// pushMessage is push for a message that may be shared.
func (p *pusher) pushMessage(c *Conn, m message) {
	settings := p.config.settings
	wake, full := c.socket.openOutbox().put(m, settings.PubsubBuffer.Load(), p.config.uptime()+1)
	if full {
		p.disconnect(c, "client closed for overcoming of output buffer limits")
	} else if wake {
		c.socket.wake()
	}
	if limit := settings.ClientMemory.Load(); limit == 0 || p.config.outboxBytes.Load() <= limit {
		return
	}
	if all := p.clients.all(); len(all) > 0 {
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
