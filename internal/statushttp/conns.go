package statushttp

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	// maxConns bounds the open connections, because the store and the clients need the process's file descriptors.
	maxConns = 64
	// grace is how long a connection has to send its request before a newer one may evict it.
	grace = 10 * time.Millisecond
)

// Listener keeps at most maxConns connections open. At the limit it evicts the connection that has gone longest without
// being served, so idle and slow clients cannot keep a health check waiting.
type Listener struct {
	net.Listener

	mu    sync.Mutex
	conns []*conn // ordered by since
}

// conn is a connection of a Listener, whose mutex guards since and serving.
type conn struct {
	net.Conn
	release func()        // frees its place in the listener
	closed  chan struct{} // closed by release
	since   time.Time     // when it was accepted, or last served
	serving bool          // a handler runs: it is not evicted
}

func (c *conn) Close() error {
	err := c.Conn.Close()
	c.release()
	return err
}

// Accept returns the next connection, after it has made room for it.
func (l *Listener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: accepted, closed: make(chan struct{})}
	c.release = sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.remove(c)
		close(c.closed)
	})
	for {
		victim, wait := l.admit(c)
		switch {
		case victim != nil:
			_ = victim.Close() // its client may have closed it already
		case wait > 0:
			time.Sleep(wait)
		default:
			return c, nil
		}
	}
}

// admit adds c if there is room. Otherwise it returns the connection to evict, or how long to wait for one.
func (l *Listener) admit(c *conn) (victim *conn, wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.conns) < maxConns {
		c.since, l.conns = time.Now(), append(l.conns, c)
		return nil, 0
	}
	i := slices.IndexFunc(l.conns, func(c *conn) bool { return !c.serving })
	if i < 0 {
		return nil, grace
	}
	if wait = grace - time.Since(l.conns[i].since); wait > 0 {
		return nil, wait
	}
	return l.conns[i], 0
}

func (l *Listener) remove(c *conn) (found bool) {
	i := slices.Index(l.conns, c)
	if i >= 0 {
		l.conns = slices.Delete(l.conns, i, i+1)
	}
	return i >= 0
}

func (l *Listener) setServing(c *conn, serving bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.remove(c) {
		c.serving, c.since, l.conns = serving, time.Now(), append(l.conns, c)
	}
}

type connKey struct{}

// WithConn must be the ConnContext of an http.Server that uses Listener.Limit.
func WithConn(ctx context.Context, c net.Conn) context.Context {
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn()
	}
	return context.WithValue(ctx, connKey{}, c)
}

// Limit lets at most n requests run h at once, and protects their connections from eviction meanwhile. Other requests
// wait, and may be evicted. All limits together must stay well below maxConns.
func (l *Listener) Limit(n int, h http.Handler) http.Handler {
	slots := make(chan struct{}, n)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := r.Context().Value(connKey{}).(*conn)
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-c.closed:
			return
		}
		l.setServing(c, true)
		defer l.setServing(c, false)
		h.ServeHTTP(w, r)
	})
}
