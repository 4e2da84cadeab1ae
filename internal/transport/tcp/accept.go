package tcp

import (
	"errors"
	"io"
	"net"
	"time"

	"shoal/ring"
)

// accept accepts connections until the listener is closed. It backs off after an error, which persists while the
// process is out of descriptors.
func (t *Transport) accept(ln net.Listener) {
	defer t.wg.Done()
	rest := time.Duration(0)
	for {
		conn, err := ln.Accept()
		if err == nil {
			rest = 0
			t.admit(conn)
			continue
		}
		if t.ctx.Err() != nil {
			return
		}
		rest = min(max(2*rest, 5*time.Millisecond), time.Second)
		t.log.warn("accept", "cannot accept peer connections", "cause", err)
		select {
		case <-time.After(rest):
		case <-t.ctx.Done():
			return
		}
	}
}

// admit starts serving a connection if its address is allowed.
func (t *Transport) admit(conn net.Conn) {
	if !t.cfg.allowed(conn.RemoteAddr()) {
		t.log.warn("not loopback", "peer connection rejected", "addr", conn.RemoteAddr(), "cause", ErrNotLoopback)
		_ = conn.Close()
		return
	}
	if !t.track(conn) {
		_ = conn.Close()
		return
	}
	if oldest := t.handshakes.add(conn); oldest != nil {
		t.log.warn("handshakes", "peer connection rejected", "addr", oldest.RemoteAddr(), "cause", ErrBusy)
		_ = oldest.Close()
	}
	t.wg.Add(1)
	go t.receive(conn)
}

// receive determines a connection's type, and serves it until it ends.
func (t *Transport) receive(socket net.Conn) {
	defer t.wg.Done()
	conn, greeted := socket, func() { t.handshakes.remove(socket) }
	_ = conn.SetDeadline(time.Now().Add(t.acceptLimit()))
	var kind [1]byte
	_, err := io.ReadFull(conn, kind[:])
	if err == nil {
		conn, kind[0], err = t.acceptTLS(conn, kind[0])
	}
	switch {
	case errors.Is(err, ErrTLS), errors.Is(err, ErrPlain):
		greeted()
		t.log.warn("peer "+kindOf(err), "peer connection rejected", "addr", conn.RemoteAddr(), "cause", err)
		t.drop(conn)
	case err != nil:
		// A port scan or a health check, which is not worth logging.
		greeted()
		t.drop(conn)
	case kind[0] == preamblePeer && t.cfg.Stuck():
		greeted()
		t.drop(conn)
	case kind[0] == preamblePeer:
		t.receivePeer(conn, greeted)
	case kind[0] == preambleRequest:
		t.receiveRequest(conn, greeted)
	case kind[0] == preambleGossip:
		greeted()
		t.receiveGossip(conn)
	default:
		greeted()
		t.log.info("preamble", "non-shoal connection to the peer port closed", "addr", conn.RemoteAddr())
		t.drop(conn)
	}
}

// receivePeer performs the handshake with a member, calls greeted, and serves the member.
func (t *Transport) receivePeer(conn net.Conn, greeted func()) {
	remote, err := t.answer(conn, preamblePeer, t.judgePeer)
	greeted()
	p := (*t.table.Load())[remote.Node]
	if err == nil && p == nil {
		err = ErrRemoved
	}
	if err == nil {
		err = conn.SetDeadline(time.Time{})
	}
	var l *link
	if err == nil {
		l, err = t.gather(p, conn, remote)
	}
	if errors.Is(err, ErrCluster) && t.cfg.Self().Cluster == (ring.ClusterID{}) { // still joining
		t.drop(conn)
		return
	}
	if err != nil {
		t.log.warn("peer "+kindOf(err), "peer connection rejected", "addr", conn.RemoteAddr(),
			"peer", t.cfg.Name(remote.Node), "cause", err)
		t.drop(conn)
		return
	}
	if l != nil {
		t.serve(p, l)
	}
}

// judgePeer returns the verdict on a member that has dialled this node.
func (t *Transport) judgePeer(remote Identity) byte {
	self := t.cfg.Self().Node
	p := (*t.table.Load())[remote.Node]
	switch {
	case remote.Node == self:
		return verdictIdentity
	case p == nil:
		return verdictUnknown
	case remote.Node > self:
		return verdictDirection
	}
	// A process that still answers is never displaced by another with its ID, which may run on a copy of its data
	// directory. The connection of a process that has ended is gone within DownAfter.
	if l := p.link.Load(); l != nil && remote.Incarnation != l.remote.Incarnation {
		return verdictStale
	}
	return verdictOK
}

// receiveGossip hands a gossip stream to its owner.
func (t *Transport) receiveGossip(conn net.Conn) {
	if t.cfg.OnGossip == nil || conn.SetDeadline(time.Time{}) != nil {
		t.drop(conn)
		return
	}
	t.untrack(conn)
	t.cfg.OnGossip(conn)
}

// drop closes a connection and stops tracking it.
func (t *Transport) drop(conn net.Conn) {
	t.untrack(conn)
	_ = conn.Close()
}
