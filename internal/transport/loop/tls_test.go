//go:build linux

package loop

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"shoal/internal/transport/secure"
)

// tlsPair is pair under TLS. The client's bytes pass through wrap, if there is one.
func tlsPair(t *testing.T, l *Loop, wrap func(net.Conn) net.Conn) (*Conn, *tls.Conn) {
	t.Helper()
	files, err := secure.Issue(t.TempDir(), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certs, err := secure.Open(files, secure.Clients{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ln := certs.Listen(inner, func() int { return 1 })
	defer ln.Close()
	socket, err := net.Dial("tcp", inner.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	socket.SetDeadline(time.Now().Add(20 * time.Second))
	if wrap != nil {
		socket = wrap(socket)
	}
	client := tls.Client(socket, &tls.Config{InsecureSkipVerify: true})
	shaken := make(chan error, 1)
	go func() { shaken <- client.Handshake() }()
	nc, err := ln.Accept()
	if err == nil {
		err = <-shaken
	}
	if err != nil {
		t.Fatal(err)
	}
	c := l.Adopt(nc)
	if c == nil {
		t.Fatal("not adopted")
	}
	t.Cleanup(func() { c.Close() })
	return c, client
}

// As without TLS: more is sent than the sockets hold, and read late.
func TestTLSTaskReadsAndSends(t *testing.T) {
	l := begin(t)
	sent := bytes.Repeat([]byte("0123456789abcdef"), 1<<20)
	for _, size := range []int{1, 1 << 10, 1 << 20} { // a record is larger than the buffer, or smaller
		c, client := tlsPair(t, l, nil)
		sent := sent[:min(len(sent), size<<12)]
		end := echo(c, make([]byte, size))
		go func() {
			client.Write(sent)
			client.CloseWrite()
		}()
		got, err := io.ReadAll(client)
		if err != nil || !bytes.Equal(got, sent) {
			t.Errorf("buffer of %d: %d bytes came back, %v", size, len(got), err)
		}
		if err := <-end; err != io.EOF {
			t.Errorf("the task ended with %v", err)
		}
	}
}

// drip sends each byte by itself.
type drip struct{ net.Conn }

func (d drip) Write(b []byte) (int, error) {
	for i := range b {
		if _, err := d.Conn.Write(b[i : i+1]); err != nil {
			return i, err
		}
	}
	return len(b), nil
}

// A record that arrives in pieces delays only its reader.
func TestTLSRecordsInPieces(t *testing.T) {
	l := begin(t)
	c, client := tlsPair(t, l, func(nc net.Conn) net.Conn {
		nc.(*net.TCPConn).SetNoDelay(true)
		return drip{nc}
	})
	echo(c, make([]byte, 100))
	for range 20 {
		client.Write([]byte("ping"))
		if _, err := io.ReadFull(client, make([]byte, 4)); err != nil {
			t.Fatal(err)
		}
	}
}

// Under TLS too, goroutines other than the task write, and wait for buffer space. A write that a deadline cuts off is
// an error.
func TestTLSWriteFromOutside(t *testing.T) {
	l := begin(t)
	c, client := tlsPair(t, l, nil)
	end := echo(c, make([]byte, 10))
	sent := bytes.Repeat([]byte("fedcba9876543210"), 1<<20)
	go c.Write(sent)
	got := make([]byte, len(sent))
	if n, err := io.ReadFull(client, got); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d bytes, %v", n, err)
	}
	c.SetWriteDeadline(time.Now().Add(time.Millisecond))
	if _, err := c.Write(make([]byte, 64<<20)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("write without room: %v", err)
	}
	c.Close()
	if err := <-end; !errors.Is(err, net.ErrClosed) {
		t.Errorf("task: %v", err)
	}
}

// The peer is notified of the close, so that it does not mistake it for a truncation.
func TestTLSCloseNotifiesThePeer(t *testing.T) {
	l := begin(t)
	c, client := tlsPair(t, l, nil)
	c.Go(func() { c.Close() })
	if _, err := client.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("the client hears %v", err)
	}
}
