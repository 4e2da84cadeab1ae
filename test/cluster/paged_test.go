package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const pagedElements = 3000 // about 20 pages

// opaque is a value that compression leaves as it is.
func opaque(i int) string { return string(new(sha256.Sum256(fmt.Append(nil, i)))[:]) }

// addElements runs a command with the arguments of all elements.
func addElements(t *testing.T, m *machine, command, key string, element func(i int) []any) {
	args := []any{command, key}
	for i := range pagedElements {
		args = append(args, element(i)...)
	}
	do(t, m.client(), args...)
}

func hashField(i int) []any { return []any{fmt.Sprint("f", i), opaque(i)} }

// pageOut writes until checkpoints have stored everything before, and restarts the nodes with nothing in memory.
func (w *world) pageOut(machines ...*machine) {
	c, filler := machines[0].client(), strings.Repeat("x", 256<<10)
	for range 80 {
		want(w.t, c, "OK", "SET", "filler", filler)
		time.Sleep(50 * time.Millisecond)
	}
	for _, m := range machines {
		if threads := m.opts.Threads; threads > 1 { // the filler reaches only one log, and a change checkpoints all
			m.restartWithThreads(1)
			m.opts.Threads = threads
		}
		m.stop()
		m.up()
		w.together(10*time.Second, machines...)
	}
	w.inSync(10*time.Second, machines...)
}

func leastMemory(o *node.Options) { o.MemoryBytes = 8 << 20 }

// No part of any owner reads a whole collection for a command that touches a few elements.
func TestCommandsReadOnlyTheirPages(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory)
		for _, key := range []string{"h", "deleted", "replaced", "expired", "flushed"} {
			addElements(t, n1, "HSET", key, hashField)
		}
		addElements(t, n1, "ZADD", "z", func(i int) []any { return []any{i, opaque(i)} })
		addElements(t, n1, "RPUSH", "l", func(i int) []any { return []any{opaque(i)} })
		w.pageOut(n1, n2, n3)
		c := n2.client()
		for _, x := range []struct {
			paths   int64
			answer  any
			command []any
		}{
			{0, 1, []any{"EXISTS", "h"}},
			{0, "zset", []any{"TYPE", "z"}},
			{0, -1, []any{"TTL", "l"}},
			{0, pagedElements, []any{"HLEN", "h"}},
			{0, "[0 [l]]", []any{"SCAN", 0, "COUNT", 1000, "TYPE", "list"}},
			{0, 1, []any{"EXPIRE", "h", 10000}},
			{0, 1, []any{"DEL", "deleted"}},
			{0, "OK", []any{"SET", "replaced", "v"}},
			{0, 1, []any{"PEXPIRE", "expired", 10}},
			{0, 0, []any{"HLEN", "expired"}},
			{1, opaque(7), []any{"HGET", "h", "f7"}},
			{1, 0, []any{"HSET", "h", "f8", "v"}},
			{1, 1, []any{"HSET", "h", "new", "v"}},
			{1, 1, []any{"HDEL", "h", "f9"}},
			{1, 1, []any{"EVAL", "return redis.call('HSETNX', KEYS[1], 'other', 1)", 1, "h"}},
			{1, 5, []any{"ZSCORE", "z", opaque(5)}},
			{1, 3, []any{"ZCOUNT", "z", 2000, 2002}},
			{3, 0, []any{"ZADD", "z", 1000.5, opaque(6)}},
			{1, opaque(1500), []any{"LINDEX", "l", 1500}},
			{1, opaque(0), []any{"LPOP", "l"}},
			{1, pagedElements, []any{"RPUSH", "l", "v"}},
			{0, "OK", []any{"FLUSHALL"}},
		} {
			var before [3]int64
			for i, m := range w.all {
				before[i] = m.status().PageReads
			}
			want(t, c, x.answer, x.command...)
			time.Sleep(8 * time.Second) // for replication, and for garbage collection in an idle partition
			for i, m := range w.all {
				const height = 3
				if reads := m.status().PageReads - before[i]; reads > x.paths*height {
					t.Errorf("%q reads %d pages on %s", x.command, reads, m.name)
				} else if reads == 0 && m == n2 && x.command[0] == "HGET" {
					t.Error("the hash is not paged")
				}
			}
		}
	})
}

// flipIn flips a bit wherever the sorted store has some bytes.
func (m *machine) flipIn(text string) (found bool) {
	t := m.w.t
	names, err := m.disk.List("/data/rows")
	check(t, err)
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst") {
			continue
		}
		f, err := m.disk.OpenReadWrite("/data/rows/"+name, vfs.WriteCategoryUnspecified)
		check(t, err)
		b, err := io.ReadAll(f)
		check(t, err)
		if at := bytes.Index(b, []byte(text)); at >= 0 {
			_, err = f.WriteAt([]byte{b[at] ^ 1}, int64(at))
			check(t, err)
			found = true
		}
		check(t, f.Close())
	}
	return found
}

// Each owner has another corrupt hash, and meets it in each way: as coordinator or replica, in a read, a write, a
// script or a streamed reply.
func TestACorruptPageIsRepairedFromTheOtherOwners(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory)
		const script = "redis.call('HSET', KEYS[1], 'partial', 1); return redis.pcall('HGET', KEYS[1], 'marked')"
		commands := [][]any{
			{"EVAL", script, 1, ""}, {"HGET", "", "marked"}, {"HSET", "", "marked", "new"}, {"HGETALL", ""},
		}
		each := func(f func(m *machine, key, mark string, command []any)) {
			for i, m := range w.all {
				for j, command := range commands {
					f(m, fmt.Sprint("{h}", i, j), opaque(-1-10*i-j), command)
				}
			}
		}
		each(func(_ *machine, key, mark string, _ []any) {
			addElements(t, n1, "HSET", key, hashField)
			do(t, n1.client(), "HSET", key, "marked", mark)
		})
		w.pageOut(n1, n2, n3)
		each(func(m *machine, key, mark string, _ []any) {
			if !m.flipIn(mark[8:24]) {
				t.Fatalf("%s has no page with the mark of %s", m.name, key)
			}
		})
		each(func(m *machine, key, mark string, command []any) {
			command = append([]any(nil), command...)
			for i := range command {
				if command[i] == "" {
					command[i] = key
				}
			}
			answer, err := m.client().Do(context.Background(), command...).Result()
			switch name := command[0]; {
			case name == "HGET" && answer != mark, name == "EVAL" && err == nil && answer != mark:
				t.Errorf("%s on %s answers %q, %v", name, m.name, answer, err)
			case name == "EVAL" && err != nil && !strings.HasPrefix(err.Error(), "UNCERTAIN"):
				want(t, m.client(), 0, "HEXISTS", key, "partial")
			}
		})
		for _, m := range w.all {
			w.eventually(2*time.Minute, m.name+" has repaired its hashes", func() string {
				if st := m.status(); st.Compare.Repaired < uint64(len(commands)) || st.Unreadable == 0 {
					return fmt.Sprintf("%d corrupt, %+v", st.Unreadable, st.Compare)
				}
				return ""
			})
		}
		each(func(m *machine, key, _ string, _ []any) {
			if all, err := m.client().HGetAll(context.Background(), key).Result(); len(all) <= pagedElements {
				t.Errorf("%s has %d fields: %v", key, len(all), err)
			}
			want(t, m.client(), 1, "HSET", key, "after", "v")
		})
	})
}
