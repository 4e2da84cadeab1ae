package resp

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"shoal/internal/wire"
)

// forEachSocketKind runs a test with and without an event loop and TLS. Its client has sent a BLPOP that waits for the
// turns, and behind it more than the kernel's buffers take.
func forEachSocketKind(t *testing.T, test func(t *testing.T, s *Server, c *cmdClient, turns chan<- wire.Turn)) {
	for _, kind := range []struct{ looped, secure bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
		t.Run(fmt.Sprintf("%+v", kind), func(t *testing.T) {
			b := &oneTurn{turns: make(chan wire.Turn)}
			s, address := cmdServe(t, newCmdBackend(), func(o *Options) {
				b.Backend, o.Backend = o.Backend, b
				if !kind.looped {
					o.Loops = nil
				}
			})
			dial := cmdDial
			if kind.secure {
				dial, address = cmdDialTLS, cmdServeTLS(t, s)
			}
			c := dial(t, address)
			io.WriteString(c.conn, "BLPOP list 0\n")
			awaitBlocked(t, s, 1)
			const size = maxReadAhead - 1<<20
			c.conn.SetWriteDeadline(time.Now().Add(30 * time.Second))
			_, err := fmt.Fprintf(c.conn, "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n%s\r\nSTRLEN k\n",
				size, strings.Repeat("x", size))
			if err != nil {
				t.Fatal(err)
			}
			test(t, s, c, b.turns)
			for deadline := time.Now().Add(10 * time.Second); s.sockets.readAheadBytes.Load() != 0; runtime.Gosched() {
				if time.Now().After(deadline) {
					t.Fatalf("%d bytes still count as read ahead", s.sockets.readAheadBytes.Load())
				}
			}
		})
	}
}

func TestADisconnectBehindLargeRequestsEndsABlockingCommand(t *testing.T) {
	forEachSocketKind(t, func(t *testing.T, s *Server, c *cmdClient, _ chan<- wire.Turn) {
		c.conn.Close()
		awaitBlocked(t, s, 0)
	})
}

func TestRequestsThatWereReadAheadFollowTheBlockingCommand(t *testing.T) {
	forEachSocketKind(t, func(_ *testing.T, _ *Server, c *cmdClient, turns chan<- wire.Turn) {
		turns <- wire.Turn{Result: wire.Result{Status: wire.Failed, Err: "ERR served"}}
		c.expect("-ERR served")
		c.expect("+OK")
		c.expect(fmt.Sprint(":", maxReadAhead-1<<20))
	})
}

func TestReadingAheadIsBounded(t *testing.T) {
	config, total := new(socketConfig), 0
	for range 2 * maxAllReadAhead / maxReadAhead {
		s := &socket{config: config}
		for s.readMoreAhead(func(b []byte) (int, error) { return min(len(b), 64<<10), nil }) == nil {
		}
		if n := len(s.readAhead); n == 0 || n > maxReadAhead+64<<10 {
			t.Errorf("a socket holds %d bytes", n)
		}
		total += len(s.readAhead)
	}
	if total < maxAllReadAhead || total > maxAllReadAhead+128<<10 {
		t.Errorf("all sockets hold %d bytes", total)
	}
}
