package secure

import (
	"crypto/tls"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// Conn is a connection under TLS that has shaken hands.
type Conn struct {
	*tls.Conn
	under *under
}

// under is what crypto/tls reads from and writes to. It is the socket, until a loop takes that over: see Stream.
type under struct {
	net.Conn
	ahead  []byte        // was read before TLS began
	gate   chan struct{} // nil after the handshake
	stream atomic.Pointer[Stream]

	parting atomic.Bool // the last word is being said
}

// partWithin is how long closing a connection may take that the other end does not read from.
const partWithin = 10 * time.Millisecond

// Read gives others their turn to compute while a handshake waits for the other end: however many are under way, most
// processors are there for those who are connected.
func (u *under) Read(b []byte) (int, error) {
	if s := u.stream.Load(); s != nil {
		return s.receive(b)
	}
	if len(u.ahead) > 0 {
		n := copy(b, u.ahead)
		u.ahead = u.ahead[n:]
		return n, nil
	}
	defer u.pause()()
	return u.Conn.Read(b)
}

// pause ends the turn of a handshake to compute, until what it returns is called.
func (u *under) pause() (goOn func()) {
	gate := u.gate
	if gate == nil {
		return func() {}
	}
	<-gate
	return func() { gate <- struct{}{} }
}

func (u *under) Write(b []byte) (int, error) {
	if s := u.stream.Load(); s != nil {
		return s.send(b)
	}
	defer u.pause()()
	return u.Conn.Write(b)
}

// SetWriteDeadline does nothing for a Stream, which never waits.
func (u *under) SetWriteDeadline(t time.Time) error {
	if u.stream.Load() != nil {
		return nil
	}
	if soon := time.Now().Add(partWithin); u.parting.Load() && t.After(soon) {
		t = soon
	}
	return u.Conn.SetWriteDeadline(t)
}

// AnswerClient shakes hands with a client that has connected. The caller sets a deadline, and closes nc if it fails.
func (c *Certificates) AnswerClient(nc net.Conn) (*Conn, error) {
	return c.shake(nc, nil, func(u *under) *tls.Conn { return tls.Server(u, c.forClients) })
}

// AnswerMember is AnswerClient for a node whose first bytes were read already.
func (c *Certificates) AnswerMember(nc net.Conn, ahead []byte) (*Conn, error) {
	conn, err := c.shake(nc, ahead, func(u *under) *tls.Conn { return tls.Server(u, c.current().members) })
	if err == nil {
		_, err = conn.Write([]byte{welcome})
	}
	return conn, err
}

// GreetMember shakes hands with a node that nc was dialled to, as AnswerClient does.
func (c *Certificates) GreetMember(nc net.Conn) (*Conn, error) {
	conn, err := c.shake(nc, nil, func(u *under) *tls.Conn { return tls.Client(u, c.current().members) })
	if err == nil {
		_, err = io.ReadFull(conn, make([]byte, 1))
	}
	return conn, err
}

// welcome is one byte from the node that was dialled: only when something comes does the dialler know that its
// certificate was accepted.
const welcome = 'W'

func (c *Certificates) shake(nc net.Conn, ahead []byte, begin func(*under) *tls.Conn) (*Conn, error) {
	u := &under{Conn: nc, ahead: ahead, gate: c.gate}
	conn := begin(u)
	c.gate <- struct{}{}
	err := conn.Handshake()
	<-c.gate
	u.gate = nil
	if err != nil {
		return nil, err
	}
	return &Conn{conn, u}, nil
}

// Binding is a secret that only the two ends of this connection have, for proofs that hold for nobody in between.
func (c *Conn) Binding() ([]byte, error) {
	s := c.ConnectionState()
	return s.ExportKeyingMaterial("EXPORTER-shoal-member", nil, 32)
}

// Close tells the other end, if it listens, and closes the socket.
func (c *Conn) Close() error {
	c.under.parting.Store(true)
	return c.Conn.Close()
}

// Socket is the connection under TLS.
func (c *Conn) Socket() net.Conn { return c.under.Conn }
