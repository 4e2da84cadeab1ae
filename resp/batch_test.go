package resp

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"shoal/internal/wire"
	"shoal/resp/proto"
)

// noteBackend is a replica that notes the batches it was given.
type noteBackend struct {
	stubBackend
	mu      sync.Mutex
	rows    rows
	batches []string
	gets    int
	loading string
	onExec  func(ops []wire.Op)

	clientMemory int64 // of servers that run makes
}

func newNoteBackend() *noteBackend { return &noteBackend{rows: newRows()} }

func (b *noteBackend) Exec(ops []wire.Op, out []wire.Result) {
	if b.onExec != nil {
		b.onExec(ops)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var note []string
	seen := make(map[string]bool)
	for i := range ops {
		key, name := string(ops[i].Key), "several"
		if seen[key] {
			panic("key twice in a batch: " + key)
		}
		seen[key] = true
		if cmd := ops[i].Code.Command(); cmd != nil {
			name = cmd.Name
		}
		note = append(note, name+" "+key)
		if strings.HasSuffix(name, "get") {
			b.gets++
		}
		out[i] = b.rows.run(cmdNow, &ops[i])
	}
	b.batches = append(b.batches, strings.Join(note, ", "))
}

func (b *noteBackend) Ready() string { return b.loading }

// miniTable has just enough commands to see how a pipeline runs.
func miniTable() *Table {
	return NewTable(append(dataCommands(), []*Command{
		{Name: "ping", Arity: 1, Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) { w.Simple("PONG") }},
		{Name: "auth", Arity: 2, Flags: FlagNoAuth | FlagLoading,
			Run: func(_ *Server, c *Conn, args [][]byte, w *Writer) {
				c.SetAuthenticated(string(args[1]) == c.settings.Password())
				w.OK()
			}},
		{Name: "quit", Arity: 1, Flags: FlagNoAuth | FlagLoading, Run: func(_ *Server, c *Conn, _ [][]byte, w *Writer) {
			w.OK()
			c.CloseAfterReply()
		}},
		{Name: "panic", Arity: 1, Run: func(*Server, *Conn, [][]byte, *Writer) { panic("told to") }},
		{Name: "config", Arity: -2, Subcommands: []*Command{
			{Name: "get", Arity: 3, Run: func(_ *Server, _ *Conn, args [][]byte, w *Writer) { w.Bulk(args[2]) }},
		}},
	}...))
}

// run feeds requests to a connection with a fake backend and returns the replies.
func run(t *testing.T, b *noteBackend, readCap int, requests string) string {
	t.Helper()
	s := NewServer(Options{Backend: b, Commands: miniTable()})
	s.Settings().ClientMemory.Store(b.clientMemory)
	c := s.newConn(&scriptConn{pieces: []string{requests}})
	c.reads.limit = readCap
	var out strings.Builder
	c.w = proto.NewWriter(2, func(p []byte) error { out.Write(p); return nil }, nil)
	for {
		if err := c.socket.nextPipeline(); err == io.EOF {
			return out.String()
		} else if err != nil {
			t.Fatal(err)
		}
		s.servePipeline(c)
		if used := s.budgets.clients.used.Load(); used != 0 && c.memory.query < freeMemory {
			t.Fatalf("%d bytes are counted after the pipeline", used)
		}
	}
}

func TestPipelineRunsAsBatches(t *testing.T) {
	for _, c := range []struct {
		name, requests, replies string
		batches                 []string
	}{
		{"different keys together", "set a 1\nset b 2\nget c\n", "+OK +OK $-1",
			[]string{"set a, set b, get c"}},
		{"one key in order", "set a 1\nget a\nset a 2\nget a\n", "+OK $1 1 +OK $1 2", []string{"several a"}},
		{"one key among others", "set a 1\nset b 1\nget a\nset c 1\nget b\nget c\nstrlen c\nget d\n",
			"+OK +OK $1 1 +OK $1 1 $1 1 :1 $-1",
			[]string{"several a, several b, several c, get d"}},
		{"several keys are several operations", "mget a b\nset c 1\n", "*2 $-1 $-1 +OK",
			[]string{"mget a, mget b, set c"}},
		{"one key twice in a command", "mset a 1 b 1 a 2\nmget a b a c\ndel a a b\n", "+OK *4 $1 2 $1 1 $1 2 $-1 :2",
			[]string{"several a, several b, mget c"}},
		{"repeated reads are executed once", "get a\nget b\nget a\nget a\n", "$-1 $-1 $-1 $-1",
			[]string{"get a, get b"}},
		{"also among others", "set a 1\nget a\nget a\nset a 2\nget a\nget a\n", "+OK $1 1 $1 1 +OK $1 2 $1 2",
			[]string{"several a"}},
		{"repeated reads of different parts are not", "set a xyz\ngetrange a 0 0\ngetrange a 1 1\n", "+OK $1 x $1 y",
			[]string{"several a"}},
		{"contexts describe stored versions", "set a 1\nvdel a \"\"\nget a\nset a 2\n", "+OK :0 $1 1 +OK",
			[]string{"set a", "vdel a", "several a"}},
		{"payloads are stored before their IDs are pushed", "hset j1 f v\nrpush q 1\nhset j2 f v\nrpush q 2\n",
			":1 :1 :1 :2", []string{"hset j1, hset j2", "several q"}},
		{"nothing overtakes the last push", "set done 0\nget done\nrpush q 1\nget done\nset done 1\nget done\n",
			"+OK $1 0 :1 $1 0 +OK $1 1", []string{"several done", "rpush q, several done"}},
		{"a repeated read stays with the first", "vget a\nset b 1\nsadd s 1\nvget a\nvget a\n", "",
			[]string{"vget a, set b", "sadd s"}},
		{"pushes alone take one round", "get a\ndel q\nrpush q 1\nlrem p 0 1\nsadd s 1\nset b 1\n",
			"$-1 :0 :1 :0 :1 +OK", []string{"get a, several q, lrem p, sadd s, set b"}},
		{"commands of the connection run between", "set a 1\nping\nset b 1\n", "+OK +PONG +OK",
			[]string{"set a", "set b"}},
		{"refused commands answer in their place", "set a 1\nmset a\nnope x\nget\nget a\n",
			"+OK -ERR wrong number of arguments for 'mset' command -" +
				errUnknownCommand([][]byte{[]byte("nope"), []byte("x")}) +
				" -ERR wrong number of arguments for 'get' command $1 1",
			[]string{"several a"}},
		{"nothing runs after QUIT", "set a 1\nquit\nset b 1\n", "+OK +OK", []string{"set a"}},
		{"commands before a protocol error run", "set a 1\nget a\n*x\r\n",
			"+OK $1 1 -ERR Protocol error: invalid multibulk length", []string{"several a"}},
		{"subcommands", "config get x\nconfig nope\nCONFIG\nconfig get\n", "$1 x -" +
			errUnknownSubcommand("config", []byte("nope")) + " -ERR wrong number of arguments for 'config' command" +
			" -ERR wrong number of arguments for 'config|get' command", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newNoteBackend()
			got := strings.TrimSuffix(strings.ReplaceAll(run(t, b, 64, c.requests), "\r\n", " "), " ")
			if got != c.replies && c.replies != "" {
				t.Errorf("replies\n got %q\nwant %q", got, c.replies)
			}
			if fmt.Sprintf("%q", b.batches) != fmt.Sprintf("%q", c.batches) {
				t.Errorf("batches\n got %q\nwant %q", b.batches, c.batches)
			}
		})
	}
}

func TestBatchesAreBounded(t *testing.T) {
	t.Run("operations", func(t *testing.T) {
		b := newNoteBackend()
		var keys strings.Builder
		for i := range 3000 {
			fmt.Fprintf(&keys, " k%d", i)
		}
		b.onExec = func(ops []wire.Op) {
			if len(ops) > batchOps {
				t.Errorf("batch of %d operations", len(ops))
			}
		}
		if got := run(t, b, batchOps, "mget"+keys.String()+"\n"); strings.Count(got, "$-1\r\n") != 3000 {
			t.Errorf("%d replies", strings.Count(got, "$-1\r\n"))
		}
	})
	t.Run("arguments", func(t *testing.T) {
		b := newNoteBackend()
		value := strings.Repeat("v", 300<<10)
		var requests strings.Builder
		for i := range 8 {
			fmt.Fprintf(&requests, "*3\r\n$3\r\nset\r\n$1\r\n%d\r\n$%d\r\n%s\r\n", i, len(value), value)
		}
		b.onExec = func(ops []wire.Op) {
			if len(ops) > 3 {
				t.Errorf("batch of %d operations with 300 KiB each", len(ops))
			}
		}
		run(t, b, 64, requests.String())
	})
}

// Values may be large, so a connection starts with few reads per batch; the limit rises after small values and falls
// after large ones.
func TestReadsPerBatchFollowTheSizeOfValues(t *testing.T) {
	b := newNoteBackend()
	for i := range 400 {
		b.rows.set(fmt.Sprint("s", i), "v")
	}
	for i := range 4 {
		b.rows.set(fmt.Sprint("large", i), strings.Repeat("v", batchReplyBytes))
	}
	var sizes []int
	b.onExec = func(ops []wire.Op) { sizes = append(sizes, len(ops)) }
	var requests strings.Builder
	for i := range 400 {
		fmt.Fprintf(&requests, "get s%d\n", i)
	}
	run(t, b, minFirstReadWindow, requests.String())
	if got, want := fmt.Sprint(sizes), "[4 16 64 256 60]"; got != want {
		t.Errorf("small values: batches of %s, want %s", got, want)
	}
	sizes = nil
	run(t, b, 2, "get large0\nget large1\nget large2\nget large3\n")
	if got, want := fmt.Sprint(sizes), "[2 1 1]"; got != want {
		t.Errorf("large values: batches of %s, want %s", got, want)
	}
}

func TestCommandWithTooLargeReplyIsRefused(t *testing.T) {
	skipBulkTest(t)
	b := newNoteBackend()
	value, request := strings.Repeat("v", 1<<20), "mget"
	for i := range 1000 {
		key := fmt.Sprint("large", i)
		b.rows.set(key, value)
		request += " " + key
	}
	got := run(t, b, 4, request+"\nget none\n")
	if !strings.HasPrefix(got, "-ERR the reply of 'mget' is larger") || !strings.HasSuffix(got, "\r\n$-1\r\n") {
		t.Errorf("got %.100q", got)
	}
	if held := maxReplyBytes >> 20; b.gets > held+3 {
		t.Errorf("%d MiB read for a refused reply of at most %d", b.gets, held)
	}
}

func TestCommandIsRefusedWhenTheServerHoldsTooMuch(t *testing.T) {
	b := newNoteBackend()
	b.clientMemory = 8 << 20
	value, request := strings.Repeat("v", 1<<20), "mget"
	for i := range 100 {
		key := fmt.Sprint("large", i)
		b.rows.set(key, value)
		request += " " + key
	}
	got := run(t, b, 4, request+"\nget none\nget large0\n")
	if !strings.HasPrefix(got, "-"+errClientMemory+"\r\n$-1\r\n$1048576\r\n") {
		t.Errorf("got %.100q", got)
	}
	if b.gets > 12 {
		t.Errorf("%d MiB read with room for 8", b.gets)
	}
}

func TestUnreadyAndUnauthenticated(t *testing.T) {
	b := newNoteBackend()
	b.loading = "the node has no map yet"
	if got := run(t, b, 4,
		"ping\nget a\nset a 1\nquit\n"); got != strings.Repeat("-LOADING the node has no map yet\r\n", 3)+"+OK\r\n" {
		t.Errorf("loading: %q", got)
	}
}

func BenchmarkPipeline(b *testing.B) {
	const pipeline = 16
	var requests strings.Builder
	for i := range pipeline {
		fmt.Fprintf(&requests, "*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$3\r\nxxx\r\n", i)
	}
	s := NewServer(Options{Backend: nullBackend{newNoteBackend()}, Commands: miniTable()})
	c := s.newConn(&loopConn{data: []byte(requests.String())})
	c.w = proto.NewWriter(2, func([]byte) error { return nil }, nil)
	b.ReportAllocs()
	for n := 0; n < b.N; n += pipeline {
		if err := c.socket.nextPipeline(); err != nil {
			b.Fatal(err)
		}
		s.servePipeline(c)
	}
}

type nullBackend struct{ *noteBackend }

func (nullBackend) Exec([]wire.Op, []wire.Result) {}
