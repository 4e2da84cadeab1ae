package storage

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	. "shoal/test/cluster"
)

// No part of any owner reads a whole collection for a command that touches a few elements.
func TestCommandsReadOnlyTheirPages(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory)
		for _, key := range []string{"h", "deleted", "replaced", "expired", "flushed"} {
			AddElements(t, n1, "HSET", key, HashField)
		}
		AddElements(t, n1, "ZADD", "z", func(i int) []any { return []any{i, Opaque(i)} })
		AddElements(t, n1, "RPUSH", "l", func(i int) []any { return []any{Opaque(i)} })
		w.PageOut(n1, n2, n3)
		c := n2.Client()
		for _, x := range []struct {
			paths   int64
			answer  any
			command []any
		}{
			{0, 1, []any{"EXISTS", "h"}},
			{0, "zset", []any{"TYPE", "z"}},
			{0, -1, []any{"TTL", "l"}},
			{0, PagedElements, []any{"HLEN", "h"}},
			{0, "[0 [l]]", []any{"SCAN", 0, "COUNT", 1000, "TYPE", "list"}},
			{0, 1, []any{"EXPIRE", "h", 10000}},
			{0, 1, []any{"DEL", "deleted"}},
			{0, "OK", []any{"SET", "replaced", "v"}},
			{0, 1, []any{"PEXPIRE", "expired", 10}},
			{0, 0, []any{"HLEN", "expired"}},
			{1, Opaque(7), []any{"HGET", "h", "f7"}},
			{1, 0, []any{"HSET", "h", "f8", "v"}},
			{1, 1, []any{"HSET", "h", "new", "v"}},
			{1, 1, []any{"HDEL", "h", "f9"}},
			{1, 1, []any{"EVAL", "return redis.call('HSETNX', KEYS[1], 'other', 1)", 1, "h"}},
			{1, 5, []any{"ZSCORE", "z", Opaque(5)}},
			{1, 3, []any{"ZCOUNT", "z", 2000, 2002}},
			{3, 0, []any{"ZADD", "z", 1000.5, Opaque(6)}},
			{1, Opaque(1500), []any{"LINDEX", "l", 1500}},
			{1, Opaque(0), []any{"LPOP", "l"}},
			{1, PagedElements, []any{"RPUSH", "l", "v"}},
			{0, "OK", []any{"FLUSHALL"}},
		} {
			var before [3]int64
			for i, m := range w.All {
				before[i] = m.Status().PageReads
			}
			Want(t, c, x.answer, x.command...)
			time.Sleep(8 * time.Second) // for replication, and for garbage collection in an idle partition
			for i, m := range w.All {
				const height = 3
				if reads := m.Status().PageReads - before[i]; reads > x.paths*height {
					t.Errorf("%q reads %d pages on %s", x.command, reads, m.Name)
				} else if reads == 0 && m == n2 && x.command[0] == "HGET" {
					t.Error("the hash is not paged")
				}
			}
		}
	})
}

// A node that only forwards the read of a heavy collection does not rehearse it, which would read all of its pages.
func TestOnlyOneNodeReadsAHeavyCollectionThatIsCopiedAcrossSlots(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory)
		const fields = 2 * PagedElements // more than causal.DefaultHeavyFrom
		AddElements(t, n1, "HSET", "h", HashField)
		AddElements(t, n1, "HSET", "h", func(i int) []any { return HashField(PagedElements + i) })
		for _, via := range w.All {
			w.PageOut(n1, n2, n3)
			var before [3]int64
			for i, m := range w.All {
				before[i] = m.Status().PageReads
			}
			Want(t, via.Client(), 1, "COPY", "h", via.Name)
			var readers []string
			for i, m := range w.All {
				if m.Status().PageReads > before[i] {
					readers = append(readers, m.Name)
				}
			}
			if len(readers) != 1 {
				t.Errorf("COPY through %s read pages on %v, want one node", via.Name, readers)
			}
			Want(t, via.Client(), fields, "HLEN", via.Name)
			Want(t, via.Client(), Opaque(7), "HGET", via.Name, "f7")
		}
	})
}

// flipIn flips a bit wherever the sorted store has some bytes.
func flipIn(m *Machine, text string) (found bool) {
	t := m.W.T
	names, err := m.Disk.List("/data/rows")
	Check(t, err)
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst") {
			continue
		}
		f, err := m.Disk.OpenReadWrite("/data/rows/"+name, vfs.WriteCategoryUnspecified)
		Check(t, err)
		b, err := io.ReadAll(f)
		Check(t, err)
		if at := bytes.Index(b, []byte(text)); at >= 0 {
			_, err = f.WriteAt([]byte{b[at] ^ 1}, int64(at))
			Check(t, err)
			found = true
		}
		Check(t, f.Close())
	}
	return found
}

// Each owner has another corrupt hash, and meets it in each way: as coordinator or replica, in a read, a write, a
// script or a streamed reply.
func TestACorruptPageIsRepairedFromTheOtherOwners(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory)
		const script = "redis.call('HSET', KEYS[1], 'partial', 1); return redis.pcall('HGET', KEYS[1], 'marked')"
		commands := [][]any{
			{"EVAL", script, 1, ""}, {"HGET", "", "marked"}, {"HSET", "", "marked", "new"}, {"HGETALL", ""},
		}
		each := func(f func(m *Machine, key, mark string, command []any)) {
			for i, m := range w.All {
				for j, command := range commands {
					f(m, fmt.Sprint("{h}", i, j), Opaque(-1-10*i-j), command)
				}
			}
		}
		each(func(_ *Machine, key, mark string, _ []any) {
			AddElements(t, n1, "HSET", key, HashField)
			Do(t, n1.Client(), "HSET", key, "marked", mark)
		})
		w.PageOut(n1, n2, n3)
		each(func(m *Machine, key, mark string, _ []any) {
			if !flipIn(m, mark[8:24]) {
				t.Fatalf("%s has no page with the mark of %s", m.Name, key)
			}
		})
		each(func(m *Machine, key, mark string, command []any) {
			command = append([]any(nil), command...)
			for i := range command {
				if command[i] == "" {
					command[i] = key
				}
			}
			answer, err := m.Client().Do(context.Background(), command...).Result()
			switch name := command[0]; {
			case name == "HGET" && answer != mark, name == "EVAL" && err == nil && answer != mark:
				t.Errorf("%s on %s answers %q, %v", name, m.Name, answer, err)
			case name == "EVAL" && err != nil && !strings.HasPrefix(err.Error(), "UNCERTAIN"):
				Want(t, m.Client(), 0, "HEXISTS", key, "partial")
			}
		})
		for _, m := range w.All {
			w.Eventually(2*time.Minute, m.Name+" has repaired its hashes", func() string {
				if st := m.Status(); st.Compare.Repaired < uint64(len(commands)) || st.Unreadable == 0 {
					return fmt.Sprintf("%d corrupt, %+v", st.Unreadable, st.Compare)
				}
				return ""
			})
		}
		each(func(m *Machine, key, _ string, _ []any) {
			if all, err := m.Client().HGetAll(context.Background(), key).Result(); len(all) <= PagedElements {
				t.Errorf("%s has %d fields: %v", key, len(all), err)
			}
			Want(t, m.Client(), 1, "HSET", key, "after", "v")
		})
	})
}
