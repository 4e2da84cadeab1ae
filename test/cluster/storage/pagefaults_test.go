package storage

import (
	"bytes"
	"math/rand/v2"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// patchedString writes a string that is stored as pages, with a mark in one of them.
func patchedString(t *testing.T, c *redis.Client, key, mark string) {
	var text strings.Builder
	for i := range 2500 {
		text.WriteString(Opaque(1e6 + i))
	}
	Do(t, c, "SET", key, text.String())
	Do(t, c, "SETRANGE", key, 40_000, mark)
}

// heavyHash writes a hash that nodes merge in a job.
func heavyHash(t *testing.T, c *redis.Client, key string) {
	args := []any{"HSET", key}
	for i := range 4200 {
		args = append(args, i, Opaque(i))
	}
	Do(t, c, args...)
}

// G6. The node meets the corrupt page when it prepares the merge of the hash, before any client has connected.
func TestACorruptStringThatBecameAHeavyHashIsRepaired(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory)
		patchedString(t, n1.Client(), "k", Opaque(-1))
		w.PageOut(n1, n2, n3)
		n3.Stop()
		time.Sleep(3 * time.Second)
		if !flipIn(n3, Opaque(-1)[8:24]) {
			t.Fatal("the string has no page with the mark")
		}
		Do(t, n1.Client(), "DEL", "k")
		heavyHash(t, n1.Client(), "k")
		n3.Up()
		w.Digests(Clients(n1, n2, n3), 2, 2*time.Minute)
		if strings.Contains(w.Logs.String(), unhandledFault) {
			t.Error("a part left the fault to the member")
		}
	})
}

const unhandledFault = "abandoned some background work"

// flakyPages fails a percentage of the reads of pages. Unlike corruption, which is met once, that leaves the rows
// readable, so the same row can fail in one place after another.
func flakyPages(disk vfs.FS, percent, failures *atomic.Int64) vfs.FS {
	return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileReadAt || int64(Random()%100) >= percent.Load() {
			return nil
		}
		if !bytes.Contains(debug.Stack(), []byte("pages.(*source).fetch")) {
			return nil
		}
		failures.Add(1)
		return syscall.EIO
	}))
}

// pagedCommands returns commands that read or change the pages of one set of keys, in all the ways that a node has.
func pagedCommands(tag string) [][]any {
	s, h, z, l, heavy := tag+"s", tag+"h", tag+"z", tag+"l", tag+"heavy"
	const long = "for i = 1, 4e6 do end; return redis.call('HGET', KEYS[1], 'f77')"
	return [][]any{
		{"GET", s}, {"GETRANGE", s, 9000, 9010}, {"APPEND", s, "x"}, {"SETRANGE", s, 30_000, "x"}, {"BITCOUNT", s},
		{"EXPIRE", s, 9000}, {"MGET", s, "elsewhere"}, {"DUMP", s}, {"COPY", s, "copy", "REPLACE"},
		{"GETEX", s, "PERSIST"},
		{"HGET", h, "f9"}, {"HSET", h, "f1500", "v"}, {"HSETNX", h, "f2500", "v"}, {"HGETALL", h}, {"HSCAN", h, 0},
		{"HPEXPIRE", h, 50, "FIELDS", 1, "f700"}, {"HRANDFIELD", h}, {"MEMORY", "USAGE", h}, {"SIBLINGS", h},
		{"ZADD", z, 5, Opaque(2000)}, {"BZPOPMIN", z, 0.1}, {"ZUNIONSTORE", "union", 1, z},
		{"SORT", z, "ALPHA", "LIMIT", 0, 1},
		{"BLMOVE", l, tag + "other", "LEFT", "LEFT", 0.1}, {"LINSERT", l, "BEFORE", Opaque(2000), "v"}, {"RPOP", l},
		{"COPY", heavy, tag + "twin", "REPLACE"}, {"HDEL", heavy, 3000}, {"COPY", heavy, s, "REPLACE"},
		{"EVAL", "return redis.call('HSET', KEYS[1], 'f300', redis.call('GETRANGE', KEYS[2], 5, 9))", 2, h, s},
		{"EVAL", long, 1, h}, {"KEYS", "*"}, {"RANDOMKEY"}, {"CLUSTER", "REPAIR"}, {"CLUSTER", "DIGEST"},
	}
}

// G6. Pages fail at random on two nodes, under commands, replication, syncs, comparisons, snapshots, a join and a
// flush. Each part must handle that by itself: no fault may reach the boundary of the member or that of the node.
func TestEveryReaderOfPagesHandlesTheirFailure(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(LeastMemory, mode, func(o *node.Options) { o.CacheBytes = 1 })
		w.AwaitReadiness(n1, n2, n3)
		tags := []string{"{a}", "{b}"}
		for _, tag := range tags {
			patchedString(t, n1.Client(), tag+"s", "mark")
			heavyHash(t, n1.Client(), tag+"heavy")
			AddElements(t, n1, "HSET", tag+"h", HashField)
			AddElements(t, n1, "ZADD", tag+"z", func(i int) []any { return []any{i, Opaque(i)} })
			AddElements(t, n1, "RPUSH", tag+"l", func(i int) []any { return []any{Opaque(i)} })
		}
		var percent, failures atomic.Int64
		for _, m := range []*Machine{n1, n2} {
			m.WrapDisk = func(fs vfs.FS) vfs.FS { return flakyPages(fs, &percent, &failures) }
		}
		w.PageOut(n1, n2, n3)
		order := rand.New(rand.NewPCG(Random(), 1))
		work := func(at ...*Machine) {
			var running sync.WaitGroup
			for i, tag := range tags {
				c, commands := at[i].Client(NoRetries), pagedCommands(tag)
				order.Shuffle(len(commands), func(a, b int) { commands[a], commands[b] = commands[b], commands[a] })
				running.Go(func() {
					for _, command := range commands {
						_ = c.Do(Background, command...).Err() // any reply will do
					}
					_, _ = SnapshotOf(t, at[i], tag)
				})
			}
			running.Wait()
		}
		percent.Store(70)
		work(n1, n2)
		percent.Store(0)
		// A strong database replaces a replica after its first failures, and then has its pages in memory.
		const leastFailures = 20
		for round := 0; round < 5 && failures.Load() < leastFailures; round++ {
			time.Sleep(10 * time.Second)
			w.PageOut(n1, n2, n3)
			percent.Store(70)
			work(n1, n2)
			percent.Store(0)
		}
		n2.Stop()
		time.Sleep(3 * time.Second)
		percent.Store(70)
		work(n3, n1)
		percent.Store(0)
		Check(t, n2.Start())
		percent.Store(70)
		Check(t, w.Machine("n4", LeastMemory, Joining("n1")).Start())
		time.Sleep(10 * time.Second)
		work(n2, n3)
		_ = n3.Client(NoRetries).FlushAll(Background).Err()
		time.Sleep(3 * time.Second)
		percent.Store(0)

		for _, m := range w.All {
			select {
			case err := <-m.Life.Node.Failed():
				t.Errorf("%s stops: %v", m.Name, err)
			default:
			}
		}
		if log := w.Logs.String(); strings.Contains(log, unhandledFault) || strings.Contains(log, "panicked") {
			t.Error("a part left a fault to the member")
		}
		if failures.Load() < leastFailures {
			t.Errorf("only %d reads failed", failures.Load())
		}
	})
}
