package tcp

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"shoal/internal/transport/secure"
)

// Security selects which peer connections use TLS.
type Security uint8

const (
	Plain    Security = iota // none
	Optional                 // those to nodes that support it; used to migrate between Plain and Required
	Required                 // all
)

var securities = [...]string{Plain: "no", Optional: "optional", Required: "yes"}

// ParseSecurity parses tls-cluster: yes, no or optional.
func ParseSecurity(s string) (Security, error) {
	for i, name := range securities {
		if strings.EqualFold(s, name) {
			return Security(i), nil
		}
	}
	return 0, fmt.Errorf("%q: want yes, no or optional", s)
}

func (s Security) String() string { return securities[s] }

// preambleTLS is the first byte of a TLS connection. The usual preamble follows inside TLS.
const preambleTLS = 0x16

// dialTLS starts TLS on a dialled connection, if configured. If TLS is optional and fails, it calls redial for a plain
// connection.
func (t *Transport) dialTLS(ctx context.Context, conn net.Conn, redial func() (net.Conn, error)) (net.Conn, error) {
	if t.cfg.Security == Plain {
		return conn, nil
	}
	if by, ok := ctx.Deadline(); ok {
		_ = conn.SetDeadline(by)
	}
	sealed, err := t.cfg.Certificates.GreetMember(conn)
	switch {
	case err == nil:
		return t.replace(conn, sealed)
	case t.cfg.Security == Required || ctx.Err() != nil:
		t.drop(conn)
		return nil, fmt.Errorf("%w: %w", ErrTLS, silent(err))
	}
	t.log.warn("no TLS", "connected to a peer without TLS", "addr", conn.RemoteAddr(), "cause", err)
	t.drop(conn)
	return redial()
}

// acceptTLS completes TLS on an accepted connection that uses it, and returns the inner connection and its preamble.
func (t *Transport) acceptTLS(conn net.Conn, first byte) (net.Conn, byte, error) {
	switch {
	case first != preambleTLS && t.cfg.Security == Required:
		return conn, 0, ErrPlain
	case first != preambleTLS || t.cfg.Security == Plain:
		return conn, first, nil
	}
	sealed, err := t.cfg.Certificates.AnswerMember(conn, []byte{first})
	if err != nil {
		return conn, 0, fmt.Errorf("%w: %w", ErrTLS, silent(err))
	}
	under, err := t.replace(conn, sealed)
	if err != nil {
		return sealed, 0, err
	}
	_ = under.SetDeadline(time.Now().Add(t.acceptLimit()))
	var kind [1]byte
	_, err = io.ReadFull(under, kind[:])
	return under, kind[0], err
}

// replace tracks one connection instead of another.
func (t *Transport) replace(old, by net.Conn) (net.Conn, error) {
	t.untrack(old)
	if !t.track(by) {
		_ = by.Close()
		return nil, ErrClosed
	}
	return by, nil
}

// binding ties the handshake's proofs to this TLS connection. Otherwise anyone with a certificate from the same CA
// could relay the proofs as a man in the middle, and read and modify all later traffic.
func binding(conn net.Conn) ([]byte, error) {
	if sealed, ok := conn.(*secure.Conn); ok {
		return sealed.Binding()
	}
	return nil, nil
}
