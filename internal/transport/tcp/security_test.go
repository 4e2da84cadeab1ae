package tcp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"shoal/internal/transport/secure"
)

// certificates makes those of a node, with an authority of its own.
func certificates(t testing.TB) *secure.Certificates {
	t.Helper()
	files, err := secure.Issue(t.TempDir(), "some.node")
	if err != nil {
		t.Fatal(err)
	}
	c, err := secure.Open(files, secure.Clients{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// underTLS has nodes speak TLS with each other. All that are changed by one call have one certificate.
func underTLS(t testing.TB, s Security) func(*Config) {
	return with(s, certificates(t))
}

// with makes a node answer non-members too.
func with(s Security, certs *secure.Certificates) func(*Config) {
	return func(c *Config) {
		c.Security, c.Certificates = s, certs
		c.OnRequest = func(Identity, []byte) []byte { return nil }
	}
}

// A cluster moves from plain TCP to TLS node by node, by way of optional TLS. Any two nodes can connect at every stage.
func TestNodesMeetUnlessOneWantsTLSAndTheOtherHasNone(t *testing.T) {
	certs := certificates(t)
	for _, dials := range []Security{Plain, Optional, Required} {
		for _, answers := range []Security{Plain, Optional, Required} {
			t.Run(fmt.Sprintf("%v to %v", dials, answers), func(t *testing.T) {
				a, b := realNode(t, 1, with(dials, certs)), realNode(t, 2, with(answers, certs))
				id, err := a.Probe(t.Context(), b.addr)
				if dials != answers && dials != Optional && answers != Optional {
					if err == nil {
						t.Error("they meet")
					}
					return
				}
				if err != nil || id.Node != b.id {
					t.Fatalf("%v answers, %v", id.Node, err)
				}
				introduce(a, b)
				eventually(t, "up", a, b, func() bool { return a.Up(2) && b.Up(1) })
				a.Send(2, whole, unitOf([]byte("frame")))
				eventually(t, "a frame arrives", a, b, func() bool { return len(b.received()) == 1 })
			})
		}
	}
}

func TestNodesOfAnotherAuthorityAreRefused(t *testing.T) {
	a, b := realNode(t, 1, underTLS(t, Required)), realNode(t, 2, underTLS(t, Required))
	if _, err := a.Probe(t.Context(), b.addr); !errors.Is(err, ErrTLS) ||
		!strings.Contains(err.Error(), "unknown authority") {
		t.Error(err)
	}
}

// An attacker who has a certificate of the cluster's authority, but not its secret, can complete TLS with both ends.
// The proofs that it relays are not valid on any other connection.
func TestManInTheMiddleIsRefused(t *testing.T) {
	certs := certificates(t)
	a, b := realNode(t, 1, with(Required, certs)), realNode(t, 2, with(Required, certs))
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	done := make(chan error, 1)
	go func() { done <- relay(t.Context(), ln, b.addr, certs) }()
	if _, err := a.Probe(t.Context(), ln.Addr().String()); !errors.Is(err, ErrSecret) {
		t.Errorf("through somebody else: %v", err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	if _, err := a.Probe(t.Context(), b.addr); err != nil {
		t.Errorf("without him: %v", err)
	}
}

// relay forwards bytes between two ends until one of them closes.
func relay(ctx context.Context, ln net.Listener, to string, certs *secure.Certificates) error {
	x, err := ln.Accept()
	if err != nil {
		return err
	}
	defer x.Close()
	var d net.Dialer
	y, err := d.DialContext(ctx, "tcp", to)
	if err != nil {
		return err
	}
	defer y.Close()
	_ = x.SetDeadline(time.Now().Add(20 * time.Second))
	_ = y.SetDeadline(time.Now().Add(20 * time.Second))
	dialler, err := certs.AnswerMember(x, nil)
	if err != nil {
		return err
	}
	acceptor, err := certs.GreetMember(y)
	if err != nil {
		return err
	}
	back := make(chan struct{})
	go func() {
		defer close(back)
		_, _ = io.Copy(dialler, acceptor)
		_ = dialler.Close()
	}()
	_, _ = io.Copy(acceptor, dialler)
	_ = acceptor.Close()
	<-back
	return nil
}
