package cluster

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

	"shoal/internal/node"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/redis/go-redis/v9"
)

// patchedString writes a string that is stored as pages, with a mark in one of them.
func patchedString(t *testing.T, c *redis.Client, key, mark string) {
	var text strings.Builder
	for i := range 2500 {
		text.WriteString(opaque(1e6 + i))
	}
	do(t, c, "SET", key, text.String())
	do(t, c, "SETRANGE", key, 40_000, mark)
}

// heavyHash writes a hash that nodes merge in a job.
func heavyHash(t *testing.T, c *redis.Client, key string) {
	args := []any{"HSET", key}
	for i := range 4200 {
		args = append(args, i, opaque(i))
	}
	do(t, c, args...)
}

// G6. The node meets the corrupt page when it prepares the merge of the hash, before any client has connected.
func TestACorruptStringThatBecameAHeavyHashIsRepaired(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory)
		patchedString(t, n1.client(), "k", opaque(-1))
		w.pageOut(n1, n2, n3)
		n3.stop()
		time.Sleep(3 * time.Second)
		if !n3.flipIn(opaque(-1)[8:24]) {
			t.Fatal("the string has no page with the mark")
		}
		do(t, n1.client(), "DEL", "k")
		heavyHash(t, n1.client(), "k")
		n3.up()
		w.digests(clients(n1, n2, n3), 2, 2*time.Minute)
		if strings.Contains(w.logs.String(), unhandledFault) {
			t.Error("a part left the fault to the member")
		}
	})
}

const unhandledFault = "abandoned some background work"

// flakyPages fails a percentage of the reads of pages. Unlike corruption, which is met once, that leaves the rows
// readable, so the same row can fail in one place after another.
func flakyPages(disk vfs.FS, percent, failures *atomic.Int64) vfs.FS {
	return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileReadAt || int64(random()%100) >= percent.Load() {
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
		{"ZADD", z, 5, opaque(2000)}, {"BZPOPMIN", z, 0.1}, {"ZUNIONSTORE", "union", 1, z},
		{"SORT", z, "ALPHA", "LIMIT", 0, 1},
		{"BLMOVE", l, tag + "other", "LEFT", "LEFT", 0.1}, {"LINSERT", l, "BEFORE", opaque(2000), "v"}, {"RPOP", l},
		{"COPY", heavy, tag + "twin", "REPLACE"}, {"HDEL", heavy, 3000}, {"COPY", heavy, s, "REPLACE"},
		{"EVAL", "return redis.call('HSET', KEYS[1], 'f300', redis.call('GETRANGE', KEYS[2], 5, 9))", 2, h, s},
		{"EVAL", long, 1, h}, {"KEYS", "*"}, {"RANDOMKEY"}, {"CLUSTER", "REPAIR"}, {"CLUSTER", "DIGEST"},
	}
}

// G6. Pages fail at random on two nodes, under commands, replication, syncs, comparisons, snapshots, a join and a
// flush. Each part must handle that by itself: no fault may reach the boundary of the member or that of the node.
func TestEveryReaderOfPagesHandlesTheirFailure(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2, n3 := w.three(leastMemory, mode, func(o *node.Options) { o.CacheBytes = 1 })
		w.awaitReadiness(n1, n2, n3)
		tags := []string{"{a}", "{b}"}
		for _, tag := range tags {
			patchedString(t, n1.client(), tag+"s", "mark")
			heavyHash(t, n1.client(), tag+"heavy")
			addElements(t, n1, "HSET", tag+"h", hashField)
			addElements(t, n1, "ZADD", tag+"z", func(i int) []any { return []any{i, opaque(i)} })
			addElements(t, n1, "RPUSH", tag+"l", func(i int) []any { return []any{opaque(i)} })
		}
		var percent, failures atomic.Int64
		for _, m := range []*machine{n1, n2} {
			m.wrapDisk = func(fs vfs.FS) vfs.FS { return flakyPages(fs, &percent, &failures) }
		}
		w.pageOut(n1, n2, n3)
		order := rand.New(rand.NewPCG(random(), 1))
		work := func(at ...*machine) {
			var running sync.WaitGroup
			for i, tag := range tags {
				c, commands := at[i].client(noRetries), pagedCommands(tag)
				order.Shuffle(len(commands), func(a, b int) { commands[a], commands[b] = commands[b], commands[a] })
				running.Go(func() {
					for _, command := range commands {
						_ = c.Do(background, command...).Err() // any reply will do
					}
					_, _ = snapshotOf(t, at[i], tag)
				})
			}
			running.Wait()
		}
		percent.Store(70)
		work(n1, n2)
		percent.Store(0)
		n2.stop()
		time.Sleep(3 * time.Second)
		percent.Store(70)
		work(n3, n1)
		percent.Store(0)
		check(t, n2.start())
		percent.Store(70)
		check(t, w.machine("n4", leastMemory, joining("n1")).start())
		time.Sleep(10 * time.Second)
		work(n2, n3)
		_ = n3.client(noRetries).FlushAll(background).Err()
		time.Sleep(3 * time.Second)
		percent.Store(0)

		for _, m := range w.all {
			select {
			case err := <-m.life.node.Failed():
				t.Errorf("%s stops: %v", m.name, err)
			default:
			}
		}
		if log := w.logs.String(); strings.Contains(log, unhandledFault) || strings.Contains(log, "panicked") {
			t.Error("a part left a fault to the member")
		}
		if failures.Load() < 20 {
			t.Errorf("only %d reads failed", failures.Load())
		}
	})
}
