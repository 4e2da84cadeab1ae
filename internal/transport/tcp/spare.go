package tcp

import (
	"net"
	"time"
)

// Opening a connection takes up to four round trips, and a request only one. So the connection of a one-shot request to
// a peer in another site is kept for the next request. It is used only as long as the peer's link lasts, which shows
// that the same process still answers.

const (
	spareFor = 20 * time.Second // that the dialler may use it again
	awaitFor = 30 * time.Second // that the acceptor waits for that
)

// spare is an idle connection for one-shot requests.
type spare struct {
	conn  net.Conn
	addr  string
	peer  Identity
	since time.Time
}

// farLink returns the link to a process in another site, or nil.
func (t *Transport) farLink(remote Identity) *link {
	p := (*t.table.Load())[remote.Node]
	if p == nil || !p.far {
		return nil
	}
	if l := p.link.Load(); l != nil && l.remote.Incarnation == remote.Incarnation {
		return l
	}
	return nil
}

// keepSpare keeps a connection whose request was answered, or closes it.
func (t *Transport) keepSpare(s *spare) {
	l := t.farLink(s.peer)
	if l == nil {
		t.drop(s.conn)
		return
	}
	s.since = time.Now()
	if old := l.spare.Swap(s); old != nil {
		t.drop(old.conn)
	}
	if l.ended.Load() {
		t.dropSpare(l)
	}
}

func (t *Transport) dropSpare(l *link) {
	if s := l.spare.Swap(nil); s != nil {
		t.drop(s.conn)
	}
}

// takeSpare returns a connection to an address, or nil.
func (t *Transport) takeSpare(addr string) *spare {
	for _, p := range *t.table.Load() {
		l := p.link.Load()
		if l == nil {
			continue
		}
		s := l.spare.Load()
		if s == nil || s.addr != addr || !l.spare.CompareAndSwap(s, nil) {
			continue
		}
		if time.Since(s.since) < spareFor {
			return s
		}
		t.drop(s.conn)
	}
	return nil
}

// serveAgain answers further requests on a connection from a peer in another site, until it is idle or fails.
func (t *Transport) serveAgain(conn net.Conn, remote Identity) {
	for {
		_ = conn.SetDeadline(time.Now().Add(awaitFor))
		request, err := newReader(conn, maxRequest, 0).next()
		if err != nil {
			return
		}
		select {
		case t.requests <- struct{}{}:
		case <-t.ctx.Done():
			return
		}
		err = t.reply(conn, remote, request)
		<-t.requests
		if err != nil {
			return
		}
	}
}
