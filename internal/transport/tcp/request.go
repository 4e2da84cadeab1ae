package tcp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// dial connects to an allowed address, with TLS if configured, and tracks the connection. limit is the time to allow
// for the handshake.
func (t *Transport) dial(ctx context.Context, addr string) (conn net.Conn, limit time.Duration, err error) {
	began := time.Now()
	conn, err = t.connect(ctx, addr)
	if err != nil {
		return nil, 0, err
	}
	limit = t.handshakeLimit(addr, time.Since(began))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err = t.dialTLS(ctx, conn, func() (net.Conn, error) { return t.connect(ctx, addr) })
	return conn, limit, err
}

func (t *Transport) connect(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn, err := t.cfg.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	if !t.cfg.allowed(conn.RemoteAddr()) {
		_ = conn.Close()
		return nil, fmt.Errorf("%w: %s", ErrNotLoopback, addr)
	}
	if !t.track(conn) {
		_ = conn.Close()
		return nil, ErrClosed
	}
	return conn, nil
}

// Request sends a one-shot request of at most 1 MiB to the node at addr, and returns its answer. The errors come from
// the handshake, the network or ctx; ErrRefused means that the other node closed the connection without answering.
// Without a deadline in ctx, Request waits as long as the other node takes.
func (t *Transport) Request(ctx context.Context, addr string, frame []byte) ([]byte, error) {
	if len(frame) > maxRequest {
		return nil, ErrFrameSize
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	reply, err := t.request(ctx, addr, frame)
	switch {
	case err == nil:
		return reply, nil
	case t.ctx.Err() != nil:
		return nil, ErrClosed
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return nil, err
}

func (t *Transport) request(ctx context.Context, addr string, frame []byte) ([]byte, error) {
	s, err := t.openRequest(ctx, addr)
	if err != nil {
		return nil, err
	}
	disarm := context.AfterFunc(ctx, func() { _ = s.conn.Close() })
	reply, err := t.ask(s.conn, frame)
	if disarm() && err == nil {
		t.keepSpare(s)
	} else {
		t.drop(s.conn)
	}
	return reply, err
}

// openRequest returns a connection for a request, after its handshake.
func (t *Transport) openRequest(ctx context.Context, addr string) (*spare, error) {
	if s := t.takeSpare(addr); s != nil {
		return s, nil
	}
	conn, remote, err := t.dialRequest(ctx, addr)
	if err != nil {
		return nil, err
	}
	return &spare{conn: conn, addr: addr, peer: remote}, nil
}

// dialRequest opens a connection for requests, and performs its handshake.
func (t *Transport) dialRequest(ctx context.Context, addr string) (net.Conn, Identity, error) {
	conn, limit, err := t.dial(ctx, addr)
	if err != nil {
		return nil, Identity{}, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(limit))
	remote, err := t.greet(conn, preambleRequest, 0, place{})
	if err != nil {
		t.drop(conn)
		return nil, remote, err
	}
	return conn, remote, nil
}

// ask sends a request, and returns the answer.
func (t *Transport) ask(conn net.Conn, frame []byte) ([]byte, error) {
	_ = conn.SetDeadline(time.Now().Add(requestTimeout))
	if err := writeFrame(conn, frame); err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Time{})
	reply, err := newReader(conn, t.cfg.MaxFrame, 0).next()
	if errors.Is(err, io.EOF) {
		return nil, ErrRefused
	}
	if err != nil {
		return nil, err
	}
	return append([]byte(nil), reply...), nil
}

// receiveRequest serves a one-shot request. It calls greeted when the handshake has ended.
func (t *Transport) receiveRequest(conn net.Conn, greeted func()) {
	defer t.drop(conn)
	served := false
	remote, err := t.answer(conn, preambleRequest, func(Identity) byte {
		if t.cfg.OnRequest == nil {
			return verdictUnknown
		}
		select {
		case t.requests <- struct{}{}:
			served = true
			return verdictOK
		default:
			return verdictBusy
		}
	})
	greeted()
	if err == nil {
		err = t.serveRequest(conn, remote)
	}
	if served {
		<-t.requests
	}
	if p := (*t.table.Load())[remote.Node]; err == nil && p != nil {
		p.dialSoon()
		if p.far {
			t.serveAgain(conn, remote)
		}
	}
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, ErrRefused) { // Probe disconnects without a request
		t.log.warn("request "+kindOf(err), "request on the peer port failed",
			"addr", conn.RemoteAddr(), "peer", t.cfg.Name(remote.Node), "cause", err)
	}
}

func (t *Transport) serveRequest(conn net.Conn, remote Identity) error {
	_ = conn.SetDeadline(time.Now().Add(requestTimeout))
	request, err := newReader(conn, maxRequest, 0).next()
	if err != nil {
		return err
	}
	return t.reply(conn, remote, request)
}

// reply answers a request, or returns ErrRefused.
func (t *Transport) reply(conn net.Conn, remote Identity, request []byte) error {
	reply := t.cfg.OnRequest(remote, request)
	if reply == nil {
		return ErrRefused
	}
	_ = conn.SetDeadline(time.Now().Add(requestTimeout))
	return writeFrame(conn, reply)
}

// writeFrame writes one frame, in consecutive fragments if it is large.
func writeFrame(conn net.Conn, frame []byte) error {
	unit := append(make([]byte, HeaderSize, HeaderSize+len(frame)), frame...)
	box := newOutbox(newBacklog(len(unit)), nil)
	if err := box.push(unit); err != nil {
		return err
	}
	w := writer{conn: conn, box: box, stall: requestTimeout}
	for {
		w.fill()
		if len(w.batch) == 0 {
			return nil
		}
		if err := w.flush(); err != nil {
			return err
		}
	}
}

// DialGossip opens a gossip stream to the peer port at addr. The connection belongs to the caller.
func (t *Transport) DialGossip(ctx context.Context, addr string) (net.Conn, error) {
	conn, _, err := t.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	t.untrack(conn)
	if deadline, ok := ctx.Deadline(); ok {
		_ = conn.SetWriteDeadline(deadline)
	}
	if _, err := conn.Write([]byte{preambleGossip}); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, conn.SetWriteDeadline(time.Time{})
}
