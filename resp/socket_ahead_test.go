package resp

import (
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"shoal/internal/wire"
	"shoal/resp/proto"
)

// forEachSocketKind runs a test with and without an event loop and TLS. Blocking commands wait for the turns.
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
			test(t, s, dial(t, address), b.turns)
			awaitReadAhead(t, s, func(bytes int64) bool { return bytes == 0 })
		})
	}
}

// awaitReadAhead waits until the bytes that all sockets have read ahead meet a condition.
func awaitReadAhead(t *testing.T, s *Server, ok func(bytes int64) bool) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); !ok(s.sockets.aheadPool.bytes.Load()); runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("%d bytes count as read ahead", s.sockets.aheadPool.bytes.Load())
		}
	}
}

// beyondBuffers is more bytes than the kernel's buffers take in one direction.
const beyondBuffers = 15 << 20

// sendUnread sends requests without reading any reply.
func (c *cmdClient) sendUnread(requests string) {
	c.t.Helper()
	_ = c.conn.SetWriteDeadline(time.Now().Add(30 * time.Second))
	if _, err := io.WriteString(c.conn, requests); err != nil {
		c.t.Fatal(err)
	}
}

// blockBeforeLargeRequests sends a BLPOP, and behind it more than the kernel's buffers take.
func blockBeforeLargeRequests(t *testing.T, s *Server, c *cmdClient) {
	c.sendUnread("BLPOP list 0\n")
	awaitBlocked(t, s, 1)
	c.sendUnread(setRequest("k", beyondBuffers) + "STRLEN k\n")
}

func TestADisconnectBehindLargeRequestsEndsABlockingCommand(t *testing.T) {
	forEachSocketKind(t, func(t *testing.T, s *Server, c *cmdClient, _ chan<- wire.Turn) {
		blockBeforeLargeRequests(t, s, c)
		c.conn.Close()
		awaitBlocked(t, s, 0)
	})
}

func TestRequestsThatWereReadAheadFollowTheBlockingCommand(t *testing.T) {
	forEachSocketKind(t, func(t *testing.T, s *Server, c *cmdClient, turns chan<- wire.Turn) {
		blockBeforeLargeRequests(t, s, c)
		turns <- wire.Turn{Result: wire.Result{Status: wire.Failed, Err: "ERR served"}}
		c.expect("-ERR served")
		c.expect("+OK")
		c.expect(fmt.Sprint(":", beyondBuffers))
	})
}

func TestAClientMaySendAWholePipelineBeforeItReads(t *testing.T) {
	const valueSize, gets = 64 << 10, beyondBuffers / (64 << 10)
	value := fmt.Sprintf("$%d\r\n%s\r\n", valueSize, strings.Repeat("v", valueSize))
	manyArgs := 2 * proto.PipelineArgs // such a command runs outside the event loop
	for _, x := range []struct{ name, requests, replies string }{
		{"small commands", strings.Repeat("GET v\r\n", gets), strings.Repeat(value, gets)},
		{
			"a command with many arguments",
			fmt.Sprintf("*%d\r\n$4\r\nMGET\r\n", 1+gets+manyArgs) +
				strings.Repeat("$1\r\nv\r\n", gets) + strings.Repeat("$4\r\nnone\r\n", manyArgs),
			fmt.Sprintf("*%d\r\n", gets+manyArgs) + strings.Repeat(value, gets) + strings.Repeat("$-1\r\n", manyArgs),
		},
	} {
		t.Run(x.name, func(t *testing.T) {
			forEachSocketKind(t, func(t *testing.T, _ *Server, c *cmdClient, _ chan<- wire.Turn) {
				c.sendUnread(setRequest("v", valueSize) + x.requests + setRequest("k", beyondBuffers) + "STRLEN k\n")
				c.expect("+OK")
				replies := make([]byte, len(x.replies))
				if _, err := io.ReadFull(c.in, replies); err != nil || string(replies) != x.replies {
					t.Fatalf("the replies differ; error: %v", err)
				}
				c.expect("+OK")
				c.expect(fmt.Sprint(":", beyondBuffers))
			})
		})
	}
}

func TestAPipelineFinishesWhileOtherClientsFillThePool(t *testing.T) {
	const valueSize, gets = 64 << 10, beyondBuffers / (64 << 10)
	forEachSocketKind(t, func(t *testing.T, s *Server, c *cmdClient, _ chan<- wire.Turn) {
		others := aheadLimitsOf(s.Settings()).all
		s.sockets.aheadPool.bytes.Add(others)
		defer s.sockets.aheadPool.bytes.Add(-others)
		c.sendUnread(setRequest("v", valueSize) + strings.Repeat("GET v\r\n", gets) + setRequest("k", beyondBuffers))
		c.expect("+OK")
		if _, err := c.in.Discard(gets * (len(fmt.Sprintf("$%d\r\n\r\n", valueSize)) + valueSize)); err != nil {
			t.Fatal(err)
		}
		c.expect("+OK")
	})
}

// renewalCounter is a connection that counts how often its write deadline is set.
type renewalCounter struct {
	net.Conn
	renewals int
}

func (c *renewalCounter) SetWriteDeadline(time.Time) error {
	c.renewals++
	return nil
}

func TestWaitingForOtherClientsRenewsTheWriteDeadline(t *testing.T) {
	const timeout = time.Hour
	limits := aheadLimitsOf(NewSettings())
	for _, x := range []struct {
		name     string
		held     int64
		waited   time.Duration
		renewals int
	}{
		{"other clients hold the room", 1, (roomTimeouts - 1) * timeout, 1},
		{"the wait has lasted too long", 1, roomTimeouts * timeout, 0},
		{"the client is at its own limit", limits.one, 0, 0},
	} {
		conn := &renewalCounter{}
		config := &socketConfig{settings: NewSettings(), writeTimeout: timeout, epoch: time.Now()}
		config.aheadPool.bytes.Store(limits.all)
		config.aheadPool.borrower.Store(&readAhead{})
		s := &socket{conn: conn, config: config, writeDeadline: timeout}
		s.ahead = readAhead{held: x.held, pool: &config.aheadPool}
		readMore := s.readerDuringWrite()
		config.epoch = config.epoch.Add(-x.waited)
		if err := readMore(nil); err != errReadAheadFull || conn.renewals != x.renewals {
			t.Errorf("%s: %d renewals, want %d; error: %v", x.name, conn.renewals, x.renewals, err)
		}
	}
}

func TestOnlyAWriteWithADeadlineBorrowsFromThePool(t *testing.T) {
	for deadline, want := range map[time.Duration]error{0: errReadAheadFull, time.Hour: nil} {
		config := &socketConfig{settings: NewSettings(), writeTimeout: time.Hour, epoch: time.Now()}
		config.aheadPool.bytes.Store(aheadLimitsOf(config.settings).all)
		s := &socket{conn: &renewalCounter{}, config: config, writeDeadline: deadline}
		s.ahead = readAhead{held: 1, pool: &config.aheadPool}
		readMore := s.readerDuringWrite()
		if err := readMore(strings.NewReader("PING\r\n").Read); err != want {
			t.Errorf("with the deadline %v, reading ahead returned %v, want %v", deadline, err, want)
		}
	}
}

func TestReadingAheadResumesWhenOtherClientsMakeRoom(t *testing.T) {
	forEachSocketKind(t, func(t *testing.T, s *Server, c *cmdClient, _ chan<- wire.Turn) {
		others := aheadLimitsOf(s.Settings()).all
		s.sockets.aheadPool.bytes.Add(others)
		c.sendUnread("BLPOP list 0\n")
		awaitBlocked(t, s, 1)
		const size = 8 * firstAheadChunk // it arrives at once, so no later event wakes the socket
		c.sendUnread(setRequest("k", size))
		awaitReadAhead(t, s, func(bytes int64) bool { return bytes > others })
		room := time.AfterFunc(2*roomInterval, func() { s.sockets.aheadPool.bytes.Add(-others) })
		defer room.Stop()
		awaitReadAhead(t, s, func(bytes int64) bool { return bytes > size && bytes < others })
		c.conn.Close()
	})
}

func TestAClientThatSendsWithoutPauseDoesNotHoldUpTheEventLoop(t *testing.T) {
	reads := 0
	readMore := func(func([]byte) (int, error)) error {
		reads++
		if reads == 100 {
			return io.EOF
		}
		return nil
	}
	w := &loopWatcher{readMore: readMore}
	if more := w.Readable(); reads != 1 || !more {
		t.Errorf("the watcher read %d times and returned %t, want once and true", reads, more)
	}
}
