package backup

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"github.com/tidwall/redcon"

	"shoal/internal/causal"
	"shoal/internal/snapshot"
	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/remote"
	"shoal/internal/types"
)

func init() { logging.Disable() }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t testing.TB, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Fatalf("got the error %v, want %q", err, part)
	}
}

func stringEntry(db int, key, value string) snapshot.Entry {
	version := causal.Version{Kind: causal.KindString, Payload: []byte(value), Dot: causal.Dot{Actor: 1, Seq: 1}}
	row, err := types.SaveRow(nil, causal.Row{Versions: []causal.Version{version}}, 1)
	if err != nil {
		panic(err)
	}
	return snapshot.Entry{DB: db, Key: []byte(key), Row: row}
}

// hangUp is a fault that closes the connection without a reply.
const hangUp = "hang up"

// stall is a fault that never replies.
const stall = "stall"

// listen passes each connection to serve, and returns the address.
func listen(t *testing.T, serve func(net.Conn)) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			serve(conn)
		}
	}()
	return ln.Addr().String()
}

// fakeCluster answers the commands that this package sends, with faults that a test plans.
type fakeCluster struct {
	t          *testing.T
	partitions [][]snapshot.Entry
	listeners  []net.Listener

	mu sync.Mutex
	// faults has the errors with which the next calls of a command, such as "SNAPSHOT OPEN" or "VRESTORE key", fail.
	// An empty one lets a call pass. A write that hangs up or is uncertain takes effect.
	faults map[string][]string
	calls  []string
	keys   map[string]bool // as "db/key"
	strong []int           // databases
	id     string

	onStall func()

	policies map[string][]string // the action of each pattern; nil: the release has none
}

// newFakeCluster starts two nodes of a cluster with three partitions, of which the second is empty.
func newFakeCluster(t *testing.T) *fakeCluster {
	f := &fakeCluster{t: t, id: "fake", keys: map[string]bool{}, partitions: [][]snapshot.Entry{
		{stringEntry(0, "a", "1"), stringEntry(0, "b", "2"), stringEntry(3, "a", "3")}, nil, {stringEntry(0, "c", "4")},
	}}
	for range 2 {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		t.Cleanup(func() { ln.Close() })
		f.listeners = append(f.listeners, ln)
	}
	for _, ln := range f.listeners {
		go redcon.Serve(ln, f.serve, func(c redcon.Conn) bool { c.SetContext(new(fakeSession)); return true }, nil)
	}
	return f
}

type fakeSession struct {
	db     string
	unread []snapshot.Entry
}

func (f *fakeCluster) serve(c redcon.Conn, command redcon.Command) {
	f.mu.Lock()
	defer f.mu.Unlock()
	session, name := c.Context().(*fakeSession), strings.ToUpper(string(command.Args[0]))
	if name == "DBSIZE" {
		c.WriteError("NOPERM no")
		return
	}
	call, fault := name+" "+string(command.Args[1]), ""
	f.calls = append(f.calls, call)
	if len(f.faults[call]) > 0 {
		fault, f.faults[call] = f.faults[call][0], f.faults[call][1:]
	}
	key := fmt.Sprintf("%s/%s", session.db, command.Args[1])
	if name == "VRESTORE" && (fault == hangUp || strings.HasPrefix(fault, "UNCERTAIN")) {
		f.keys[key] = true
	}
	switch {
	case fault == hangUp:
		c.NetConn().Close()
	case fault == stall:
		f.onStall()
	case fault != "":
		c.WriteError(fault)
	case name == "SELECT":
		session.db = string(command.Args[1])
		c.WriteString("OK")
	case name == "VRESTORE" && f.keys[key] && len(command.Args) == 3:
		c.WriteError("BUSYKEY Target key name already exists.")
	case name == "VRESTORE":
		f.keys[key] = true
		c.WriteString("OK")
	case name == "EXISTS" && f.keys[key]:
		c.WriteInt(1)
	case name == "EXISTS":
		c.WriteInt(0)
	case name == "SNAPSHOT":
		f.serveSnapshot(c, session, command.Args[1:])
	case name == "FUNCTION":
		c.WriteArray(0)
	case name == "CONFLICTS" && f.policies != nil:
		f.servePolicies(c, command.Args[2:])
	case name == "IMPORT":
		c.WriteString("OK")
	default:
		c.WriteError("ERR unknown command")
	}
}

func (f *fakeCluster) serveSnapshot(c redcon.Conn, session *fakeSession, args [][]byte) {
	switch string(args[0]) {
	case "INFO":
		text, _ := json.Marshal(snapshot.Info{
			Cluster:   snapshot.Cluster{ID: f.id, Partitions: len(f.partitions), Nodes: 2, Strong: f.strong},
			Addresses: []string{f.listeners[1].Addr().String()},
		})
		c.WriteBulk(text)
	case "OPEN":
		partition, _ := strconv.Atoi(string(args[1]))
		text, _ := json.Marshal(snapshot.Header{Partition: partition, Node: "n1"})
		session.unread = f.partitions[partition]
		c.WriteBulk(text)
	default:
		if len(session.unread) == 0 {
			c.WriteNull()
			return
		}
		c.WriteBulk(session.unread[0].Append(nil))
		session.unread = session.unread[1:]
	}
}

// plan replaces the faults, and forgets the calls so far.
func (f *fakeCluster) plan(faults map[string][]string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults, f.calls = faults, nil
}

// called returns the calls that begin with one of some prefixes, in their order.
func (f *fakeCluster) called(prefixes ...string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var calls []string
	for _, call := range f.calls {
		for _, prefix := range prefixes {
			if strings.HasPrefix(call, prefix) {
				calls = append(calls, call)
			}
		}
	}
	return strings.Join(calls, ", ")
}

// connect returns a connection that gives up after minAttempts.
func (f *fakeCluster) connect() *Cluster {
	c, err := Connect(f.t.Context(), remote.Options{Addr: f.listeners[0].Addr().String()}, 0)
	must(f.t, err)
	f.t.Cleanup(c.Close)
	return c
}

func (f *fakeCluster) take(to store.Store, partial bool) (*Backup, error) {
	options := TakeOptions{Partial: partial, Verify: true, Parallel: 1, Progress: io.Discard}
	return Take(f.t.Context(), f.connect(), to, options)
}

// newBackup returns a backup of the cluster in a new directory.
func (f *fakeCluster) newBackup() *Backup {
	b, err := f.take(store.Directory(f.t.TempDir()), false)
	must(f.t, err)
	return b
}

func (f *fakeCluster) restore(b *Backup, o RestoreOptions) (Report, error) {
	o.Connections, o.Progress = 1, io.Discard
	return Restore(f.t.Context(), f.connect(), b, o)
}
