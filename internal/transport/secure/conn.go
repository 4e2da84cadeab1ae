package secure

import (
	"crypto/tls"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// Conn is a TLS connection that has completed its handshake.
type Conn struct {
	*tls.Conn
	raw *rawConn
}

// rawConn is what crypto/tls reads from and writes to. It uses the socket until a loop adopts that: see Stream.
type rawConn struct {
	net.Conn
	ahead  []byte        // bytes that were read before TLS started
	gate   chan struct{} // nil after the handshake
	stream atomic.Pointer[Stream]

	closing atomic.Bool // the close_notify alert is being sent
}

// closeTimeout bounds how long Close takes when the peer is not reading.
const closeTimeout = 10 * time.Millisecond

// Read releases the gate while a handshake waits for the peer. However many handshakes are in progress, the gate leaves
// most processors to established connections.
func (u *rawConn) Read(b []byte) (int, error) {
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

// pause releases a handshake's gate until the returned function is called.
func (u *rawConn) pause() (resume func()) {
	gate := u.gate
	if gate == nil {
		return func() {}
	}
	<-gate
	return func() { gate <- struct{}{} }
}

func (u *rawConn) Write(b []byte) (int, error) {
	if s := u.stream.Load(); s != nil {
		return s.send(b)
	}
	defer u.pause()()
	return u.Conn.Write(b)
}

// SetWriteDeadline does nothing for a Stream, which never blocks.
func (u *rawConn) SetWriteDeadline(t time.Time) error {
	if u.stream.Load() != nil {
		return nil
	}
	if soon := time.Now().Add(closeTimeout); u.closing.Load() && t.After(soon) {
		t = soon
	}
	return u.Conn.SetWriteDeadline(t)
}

// AnswerClient performs the server handshake with a client. The caller sets a deadline, and closes nc on failure.
func (c *Certificates) AnswerClient(nc net.Conn) (*Conn, error) {
	return c.handshake(nc, nil, func(u *rawConn) *tls.Conn { return tls.Server(u, c.forClients) })
}

// AnswerMember is AnswerClient for a peer whose first bytes, ahead, have already been read.
func (c *Certificates) AnswerMember(nc net.Conn, ahead []byte) (*Conn, error) {
	conn, err := c.handshake(nc, ahead, func(u *rawConn) *tls.Conn { return tls.Server(u, c.current().members) })
	if err == nil {
		_, err = conn.Write([]byte{welcome})
	}
	return conn, err
}

// GreetMember performs the client handshake with a peer. The caller sets a deadline, and closes nc on failure.
func (c *Certificates) GreetMember(nc net.Conn) (*Conn, error) {
	conn, err := c.handshake(nc, nil, func(u *rawConn) *tls.Conn { return tls.Client(u, c.current().members) })
	if err == nil {
		_, err = io.ReadFull(conn, make([]byte, 1))
	}
	return conn, err
}

// welcome is a byte that the acceptor sends after the handshake. Only by receiving data does the dialler learn that its
// certificate was accepted.
const welcome = 'W'

func (c *Certificates) handshake(nc net.Conn, ahead []byte, begin func(*rawConn) *tls.Conn) (*Conn, error) {
	u := &rawConn{Conn: nc, ahead: ahead, gate: c.gate}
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

// Binding returns a secret that only the two ends of this connection know, for channel binding.
func (c *Conn) Binding() ([]byte, error) {
	s := c.ConnectionState()
	return s.ExportKeyingMaterial("EXPORTER-shoal-member", nil, 32)
}

// Close sends a close_notify alert, if the peer is reading, and closes the socket.
func (c *Conn) Close() error {
	c.raw.closing.Store(true)
	return c.Conn.Close()
}

// Socket returns the underlying connection.
func (c *Conn) Socket() net.Conn { return c.raw.Conn }
