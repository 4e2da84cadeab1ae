package resp

import (
	"bufio"
	"flag"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"shoal/internal/transport/loop"
	"shoal/internal/wire"
)

// TestMain runs every test twice: with a goroutine for each connection, and then with a loop that serves those that
// are sockets.
func TestMain(m *testing.M) { goleak.VerifyTestMain(twice{m}) }

var looping bool

type twice struct{ m *testing.M }

func (t twice) Run() int {
	// The fuzzer's workers communicate with their coordinator through pipes that the first run closes.
	if code := t.m.Run(); code != 0 || flag.Lookup("test.fuzz").Value.String() != "" {
		return code
	}
	looping = true
	return t.m.Run()
}

// inLoop has the server's sockets served by a loop until the test ends, in the second run.
func inLoop(t testing.TB, opts *Options) {
	if !looping {
		return
	}
	b := &loopedBackend{Backend: opts.Backend}
	b.loop = loop.New(b.endRound)
	t.Cleanup(b.loop.Close)
	opts.Loops, opts.Backend = []*loop.Loop{b.loop}, b
}

// loopedBackend executes each batch in a goroutine of its own, as if all of them waited for peers.
type loopedBackend struct {
	Backend
	loop *loop.Loop
	mu   struct {
		sync.Mutex
		ended []*loop.Conn
	}
}

func (b *loopedBackend) Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool) {
	go func() {
		b.Exec(ops, out)
		b.mu.Lock()
		b.mu.ended = append(b.mu.ended, task)
		b.mu.Unlock()
		b.loop.Kick()
	}()
	return true
}

func (b *loopedBackend) endRound() time.Duration {
	b.mu.Lock()
	ended := b.mu.ended
	b.mu.ended = nil
	b.mu.Unlock()
	for _, task := range ended {
		task.Resume()
	}
	return -1
}

// While a command with very many arguments is planned and answered, other clients are served.
func TestLargeCommandsDoNotDelayOtherClients(t *testing.T) {
	begun, proceed := make(chan bool), make(chan bool)
	long := &Command{Name: "long", Arity: -2, Flags: FlagFast, Run: func(_ *Server, _ *Conn, args [][]byte, w *Writer) {
		begun <- true
		<-proceed
		w.Int(int64(len(args)))
	}}
	_, addr := serveLoopback(t, Options{Commands: NewTable(append(miniTable().All(), long))})
	busy, other := dial(t, addr), dial(t, addr)
	io.WriteString(busy, "set a 1\n*10000\r\n$4\r\nlong\r\n"+strings.Repeat("$1\r\nx\r\n", 9999)+"get a\nquit\n")
	in := bufio.NewReader(other)
	<-begun
	io.WriteString(other, "ping\n")
	if line, err := in.ReadString('\n'); line != "+PONG\r\n" {
		t.Errorf("while a long command runs: %q, %v", line, err)
	}
	proceed <- true
	if got, err := io.ReadAll(busy); string(got) != "+OK\r\n:10000\r\n$1\r\n1\r\n+OK\r\n" {
		t.Errorf("the long command, and those around it: %q, %v", got, err)
	}
}

// skipBulkTest skips a test with one client and much data under -short. The race detector's run uses that flag: such a
// test takes twenty times as long there, and has little concurrency to check.
func skipBulkTest(t *testing.T) {
	if testing.Short() {
		t.Skip("too much data for -short")
	}
}
