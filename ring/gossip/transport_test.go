package gossip

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"
)

// dialing returns a transport that only dials, and whose streams are closed at the other end.
func dialing(t *testing.T) *transport {
	dial := func(context.Context, string) (net.Conn, error) {
		near, far := net.Pipe()
		return near, far.Close()
	}
	return &transport{cfg: &Config{DialStream: dial}, ctx: t.Context(), open: map[*stream]struct{}{}}
}

// memberlist does not close a stream to which it could not write its label.
func TestAFailedWriteReleasesTheStream(t *testing.T) {
	tr := dialing(t)
	for i := range streamLimit + 1 {
		conn, err := tr.DialTimeout(addr(2), time.Second)
		if err != nil {
			t.Fatalf("after %d failed writes: %v", i, err)
		}
		if _, err := conn.Write([]byte("label")); err == nil {
			t.Fatal("the write succeeds")
		}
	}
}

func TestTheStreamLimitIsNotReportedAsAStop(t *testing.T) {
	tr := dialing(t)
	for range streamLimit {
		if _, err := tr.DialTimeout(addr(2), time.Second); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := tr.DialTimeout(addr(2), time.Second); err == nil || errors.Is(err, errStopped) {
		t.Errorf("at the limit: %v", err)
	}
}
