package migration

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"shoal/internal/tool/remote"
	"shoal/internal/types"
	"shoal/internal/wire"
)

var fullSizes = flag.Bool("full-sizes", false, "test keys at the size limits, with default settings")

// sizeLimits is a cluster's settings, with the sizes in bytes of the keys that a test writes.
type sizeLimits struct {
	replicas int
	settings []any // for CONFIG SET
	value    int   // of the string
	key      int   // of each collection
	element  int
	onlyList bool // leave out the other collections, which would take too much memory
}

// TestKeysAtTheSizeLimits backs up, restores, exports and imports a key at each limit. The small version lowers the
// limits on a request below its keys, instead of raising the keys above the default limits.
func TestKeysAtTheSizeLimits(t *testing.T) {
	if !*fullSizes {
		t.Parallel()
		small := []any{"proto-max-bulk-len", "1mb", "client-query-buffer-limit", "1mb", "maxmemory-clients", "4mb"}
		checkSizeLimits(t, sizeLimits{replicas: 3, settings: small, value: 512 << 10, key: 5 << 20, element: 16 << 10})
		return
	}
	const element = 256 << 10
	t.Run("n=3", func(t *testing.T) {
		checkSizeLimits(t, sizeLimits{replicas: 3, value: wire.MaxRow / 3, key: wire.MaxRow / 3, element: element})
	})
	t.Run("n=1", func(t *testing.T) {
		const value = 191 << 20 // one request holds no more
		checkSizeLimits(t, sizeLimits{replicas: 1, value: value, key: wire.MaxRow, element: element, onlyList: true})
	})
}

func checkSizeLimits(t *testing.T, l sizeLimits) {
	c := startCluster(t, 1, "--n", fmt.Sprint(l.replicas)) // the limits depend on N, and not on the number of nodes
	if l.settings != nil {
		c.do(0, append([]any{"CONFIG", "SET"}, l.settings...)...)
	}
	reads := writeKeysAtLimits(c, l)
	want := digestOf(c, reads)
	b := backUp(t, c, t.TempDir(), "--verify")

	c.do(0, "FLUSHALL")
	wantOutput(t, runShoal(t, 0, "restore", b.String(), "--at", c.Addr), "Checked")
	if digestOf(c, reads) != want {
		t.Fatal("the restored keys differ")
	}
	if !*standalone {
		wantSaved(t, c.instance, 0, "100", "SIBLINGS", "siblings")
	}

	file := filepath.Join(t.TempDir(), "dump.rdb")
	runShoal(t, 0, "export", file, "--at", c.Addr)
	c.do(0, "FLUSHALL")
	runShoal(t, 0, "import", file, "--at", c.Addr)
	if digestOf(c, reads) != want {
		t.Fatal("the imported keys differ")
	}
}

// writeKeysAtLimits returns reads that show all of the keys, each with a small reply.
func writeKeysAtLimits(c *cluster, l sizeLimits) (reads [][]any) {
	longName := strings.Repeat("k", types.MaxKey)
	c.do(0, "SET", longName, "value")
	c.do(0, "SET", "string", strings.Repeat("s", l.value))
	reads = [][]any{{"GET", longName}, {"STRLEN", "string"}, {"BITCOUNT", "string"}}
	if !*standalone {
		for i := range 100 {
			c.do(0, "VSET", "siblings", "", i)
		}
		reads = append(reads, []any{"GET", "siblings"})
	}
	const overhead = 64 // bytes; more than an element has besides its value
	for i := range l.key / (l.element + overhead) {
		element := fmt.Sprintf("%08d", i) + strings.Repeat("e", l.element-8)
		c.do(0, "RPUSH", "list", element)
		reads = append(reads, []any{"LINDEX", "list", i})
		if l.onlyList {
			continue
		}
		id := fmt.Sprint(i+1, "-1")
		pipelined(c.t, c.client(0), [][]any{
			{"HSET", "hash", i, element}, {"SADD", "set", element}, {"ZADD", "zset", i, element},
			{"XADD", "stream", id, "f", element},
		})
		reads = append(reads, []any{"HGET", "hash", i}, []any{"ZRANGE", "zset", i, i},
			[]any{"XRANGE", "stream", id, id})
		if i == 0 {
			reads = append(reads, []any{"SISMEMBER", "set", element})
		}
	}
	return append(reads, []any{"LLEN", "list"}, []any{"HLEN", "hash"}, []any{"SCARD", "set"}, []any{"ZCARD", "zset"},
		[]any{"XLEN", "stream"})
}

func digestOf(c *cluster, reads [][]any) string {
	digest := sha256.New()
	for _, read := range reads {
		fmt.Fprintln(digest, c.do(0, read...))
	}
	return string(digest.Sum(nil))
}

func TestOnlyAPermittedRestoreExceedsTheRequestLimits(t *testing.T) {
	c := startCluster(t, 1)
	c.do(0, "CONFIG", "SET", "client-query-buffer-limit", "1mb")
	large := strings.Repeat("x", 2<<20)
	send := func(args ...any) string {
		client := remote.Options{Addr: c.Addr}.Client(0) // of its own, because the node may close the connection
		defer client.Close()
		return fmt.Sprint(client.Do(t.Context(), args...).Err())
	}
	wantOutput(t, send("VRESTORE", "key", large), "the saved row is corrupt")
	send("SET", "key", large)
	c.do(0, "ACL", "SETUSER", "default", "-vrestore")
	send("VRESTORE", "key", large)
	if closed := c.info("stats", "client_query_buffer_limit_disconnections"); closed != "2" {
		t.Errorf("%s connections were closed, want 2", closed)
	}
}
