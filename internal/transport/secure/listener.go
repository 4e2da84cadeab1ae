package secure

import (
	"container/list"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"shoal/internal/loglimit"
)

const (
	handshakeTimeout = 10 * time.Second
	maxHalfOpen      = 512 // connections whose handshake has not finished
	logEvery         = 10 * time.Second

	// The reply to a client that does not use TLS, and the time that it has to read it.
	textPlain = "-ERR this port speaks TLS: use redis-cli --tls, a rediss:// URL, or the port for plain " +
		"connections\r\n"
	plainWithin = 500 * time.Millisecond
	plainMost   = 64 << 10 // bytes read from such a client meanwhile
)

// Listener accepts client connections and completes their TLS handshakes. The number of unfinished handshakes is
// bounded. At the limit, the oldest is closed, so that idle connections cannot lock out other clients.
type Listener struct {
	net.Listener
	certs *Certificates
	room  func() int
	log   *slog.Logger
	out   chan accepted
	done  chan struct{}
	wg    sync.WaitGroup

	lock    sync.Mutex // guards the fields below
	waiting *list.List // of net.Conn, the oldest first
	closed  bool
	logged  loglimit.Limit
}

type accepted struct {
	conn net.Conn
	err  error
}

// Listen wraps ln. room returns how many more clients the server accepts.
func (c *Certificates) Listen(ln net.Listener, room func() int) *Listener {
	l := &Listener{
		Listener: ln, certs: c, room: room, log: c.log,
		out: make(chan accepted), done: make(chan struct{}), waiting: list.New(),
	}
	l.wg.Add(1)
	go l.run()
	return l
}

// Accept returns the next connection that has completed its handshake, as a *Conn.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case a := <-l.out:
		return a.conn, a.err
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close closes the listener and aborts all handshakes.
func (l *Listener) Close() error {
	l.lock.Lock()
	if l.closed {
		l.lock.Unlock()
		return net.ErrClosed
	}
	l.closed = true
	close(l.done)
	for e := l.waiting.Front(); e != nil; e = e.Next() {
		_ = e.Value.(net.Conn).Close()
	}
	l.lock.Unlock()
	err := l.Listener.Close()
	l.wg.Wait()
	return err
}

func (l *Listener) run() {
	defer l.wg.Done()
	for {
		nc, err := l.Listener.Accept()
		if err == nil {
			l.begin(nc)
			continue
		}
		if !l.hand(accepted{err: err}) || errors.Is(err, net.ErrClosed) {
			return
		}
	}
}

// hand passes a result to Accept. It returns false if the listener is closed.
func (l *Listener) hand(a accepted) bool {
	select {
	case l.out <- a:
		return true
	case <-l.done:
		return false
	}
}

// begin starts a handshake, evicting older ones if necessary.
func (l *Listener) begin(nc net.Conn) {
	most := min(max(l.room(), 1), maxHalfOpen)
	l.lock.Lock()
	defer l.lock.Unlock()
	if l.closed {
		_ = nc.Close()
		return
	}
	for l.waiting.Len() >= most {
		oldest := l.waiting.Front()
		_ = oldest.Value.(net.Conn).Close()
		l.waiting.Remove(oldest)
	}
	e := l.waiting.PushBack(nc)
	l.wg.Add(1)
	go l.handshake(nc, e)
}

func (l *Listener) handshake(nc net.Conn, e *list.Element) {
	defer l.wg.Done()
	_ = nc.SetDeadline(time.Now().Add(handshakeTimeout))
	conn, err := l.certs.AnswerClient(nc)
	if err != nil {
		l.refused(nc, err)
	}
	if err == nil {
		err = nc.SetDeadline(time.Time{})
	}
	if err != nil || !l.hand(accepted{conn: conn}) {
		_ = nc.Close()
	}
	l.lock.Lock()
	l.waiting.Remove(e) // a no-op if it was evicted
	l.lock.Unlock()
}

// refused sends an error to a client that does not use TLS, and logs why other handshakes failed.
func (l *Listener) refused(nc net.Conn, err error) {
	var plain tls.RecordHeaderError
	switch {
	case errors.As(err, &plain) && plain.Conn != nil:
		_ = nc.SetDeadline(time.Now().Add(plainWithin))
		if _, err := io.WriteString(nc, textPlain); err != nil {
			return
		}
		// After an immediate close, the kernel would answer further input with a reset, which may overtake the text.
		if half, ok := nc.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
		_, _ = io.CopyN(io.Discard, nc, plainMost)
		return
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET),
		errors.Is(err, net.ErrClosed), errors.Is(err, os.ErrDeadlineExceeded):
		return // a health check, a port scan or a slow client
	}
	if skipped, due := l.logged.Due(logEvery); due {
		l.log.Warn("client rejected: TLS handshake failed",
			"addr", nc.RemoteAddr(), "cause", err, "failed_since_last", skipped+1)
	}
}
