package cluster

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"
)

const blockKeys = 4000

func blockKey(i int) string { return fmt.Sprint("{b}", i) }

// fillBlocks writes keys that fill many blocks of one partition.
func fillBlocks(t *testing.T, c *redis.Client) {
	args := []any{"MSET"}
	for i := range blockKeys {
		args = append(args, blockKey(i), opaque(i))
	}
	do(t, c, args...)
}

// restartWithFlips restarts a node with a corrupt block around each of some keys of fillBlocks.
func (m *machine) restartWithFlips(keys ...int) {
	m.w.t.Helper()
	m.stop()
	for _, i := range keys {
		if !m.flipIn(opaque(i)[8:24]) {
			m.w.t.Fatalf("%s has no block with key %d", m.name, i)
		}
	}
	m.up()
}

func (w *world) awaitLog(within time.Duration, m *machine, text string) {
	w.t.Helper()
	w.eventually(within, m.name+" logs "+text, func() string {
		for line := range strings.Lines(w.logs.String()) {
			if strings.Contains(line, text) && strings.Contains(line, " "+m.name+" ") {
				return ""
			}
		}
		return "it has not"
	})
}

const holesClosed = "no keys are unreadable"

// wantBlocks checks all keys of fillBlocks, of which those that deleted names must be absent.
func wantBlocks(t *testing.T, c *redis.Client, deleted func(i int) bool) {
	t.Helper()
	var keys []string
	present := 0
	for i := range blockKeys {
		keys = append(keys, blockKey(i))
	}
	values, err := c.MGet(background, keys...).Result()
	check(t, err)
	for i, value := range values {
		if deleted(i) && value != nil || !deleted(i) && value != opaque(i) {
			t.Fatalf("%s is %q", keys[i], value)
		}
		if value != nil {
			present++
		}
	}
	if listed, err := c.Keys(background, "{b}*").Result(); len(listed) != present {
		t.Fatalf("KEYS lists %d of %d keys: %v", len(listed), present, err)
	}
	want(t, c, present+1, "DBSIZE") // with the filler of pageOut
}

func none(int) bool { return false }

// G6. Every owner has a corrupt block in the same partition, and two of them the same one.
func TestCorruptBlocksGoWithoutAnOperator(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory, strict)
		fillBlocks(t, n1.client())
		w.pageOut(n1, n2, n3)
		for _, m := range w.all {
			m.stop()
		}
		for i, m := range w.all {
			if !m.flipIn(opaque(100 * (i / 2))[8:24]) {
				t.Fatalf("%s has no such block", m.name)
			}
			check(t, m.start())
		}
		for _, m := range w.all {
			w.awaitLog(time.Minute, m, holesClosed)
		}
		for _, down := range w.all {
			down.stop()
			time.Sleep(3 * time.Second)
			wantBlocks(t, without(w.all, down)[0].client(), none)
			found := down.up().status().Unreadable
			w.together(10*time.Second, n1, n2, n3)
			if found > 0 {
				t.Errorf("%s still has a corrupt block", down.name)
			}
		}
	})
}

// G4. A node counts its keys again after a crash, and cannot count those of a corrupt block.
func TestDBSizeOmitsNoKeyOfACorruptBlock(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory, strict)
		fillBlocks(t, n1.client())
		w.pageOut(n1, n2, n3)
		keys := do(t, n1.client(), "DBSIZE")
		for _, m := range w.all {
			m.kill()
			if !m.flipIn(opaque(100)[8:24]) {
				t.Fatalf("%s has no such block", m.name)
			}
			c := m.up().client(noRetries)
			for range 500 {
				if got, err := c.DBSize(background).Result(); err == nil && got != keys {
					t.Fatalf("after the start of %s, DBSIZE is %d instead of %d", m.name, got, keys)
				}
				time.Sleep(20 * time.Millisecond)
			}
			want(t, c, keys, "DBSIZE")
		}
	})
}

// G2, G6. The block held tombstones for an owner that is down, and one other owner is enough to restore them.
func TestACorruptBlockLosesNoDeletion(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory, strict)
		fillBlocks(t, n1.client())
		w.pageOut(n1, n2, n3)
		n3.stop()
		time.Sleep(3 * time.Second)
		odd := func(i int) bool { return i%2 == 1 }
		c, deletions := n1.client(), []any{"DEL"}
		for i := 1; i < blockKeys; i += 2 {
			deletions = append(deletions, blockKey(i))
		}
		do(t, c, deletions...)
		do(t, c, "SET", blockKey(100), opaque(100))
		for range 80 {
			do(t, c, "SET", "filler", strings.Repeat("x", 256<<10))
			time.Sleep(50 * time.Millisecond)
		}
		n1.restartWithFlips(100)
		w.awaitLog(time.Minute, n1, holesClosed)
		wantBlocks(t, n1.client(), odd)
		w.eventually(2*time.Second, "n1 has counted its rows again", func() string {
			if one, two := n1.status().Tombstones, n2.status().Tombstones; one != two || one == 0 {
				return fmt.Sprintf("n1 has %d tombstones and n2 has %d", one, two)
			}
			return ""
		})
		w.together(time.Minute, n1, n2, n3.up())
		n2.stop()
		time.Sleep(3 * time.Second)
		wantBlocks(t, n3.client(), odd)
	})
}

// G1. A node without other owners does not pass off lost keys as absent, until its operator gives them up.
func TestTheOnlyOwnerKeepsLostKeysUnreadable(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", leastMemory).up()
		fillBlocks(t, n1.client())
		w.pageOut(n1)
		n1.restartWithFlips(100)
		w.awaitLog(time.Minute, n1, "CLUSTER REPAIR gives them up")
		n1.restartWithFlips()
		c := n1.client(noRetries)
		time.Sleep(3 * time.Second)
		if value, err := c.Get(background, blockKey(100)).Result(); err == nil || err == redis.Nil {
			t.Fatalf("a lost key reads as %q, %v", value, err)
		}
		wantError(t, c, "TRYAGAIN", "DBSIZE")
		do(t, c, "CLUSTER", "REPAIR")
		w.awaitLog(time.Second, n1, "DATA LOSS")
		lost := 0
		for i := range blockKeys {
			if do(t, c, "EXISTS", blockKey(i)) == int64(0) {
				lost++
				want(t, c, "OK", "SET", blockKey(i), opaque(i))
			}
		}
		if lost == 0 || lost > 100 {
			t.Errorf("%d keys were lost with one block", lost)
		}
		wantBlocks(t, c, none)
	})
}

// S2, S3. Each replica in turn has a corrupt block, and none leaves its group, which two voters could not survive.
func TestAStrongReplicaRefreshesItsCorruptRows(t *testing.T) {
	for _, names := range [][]string{{"n1", "n2"}, {"n1", "n2", "n3"}} {
		t.Run(fmt.Sprint(len(names), " voters"), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				for _, name := range names {
					check(t, w.machine(name, leastMemory, standalone, bootstrapping(names...)).start())
				}
				w.awaitReadiness(w.all...)
				w.awaitStrongLeader(0, len(names), w.all...)
				fillBlocks(t, w.all[0].client())
				w.pageOut(w.all...)
				for i, m := range w.all {
					m.restartWithFlips(100 * i)
					w.awaitLog(time.Minute, m, "replaced this node's corrupt rows")
					w.awaitStrongLeader(0, len(names), w.all...)
					wantBlocks(t, m.client(), none)
					if one, other := digestOf(t, m, 0), digestOf(t, w.all[(i+1)%len(names)], 0); one != other {
						t.Errorf("%s has the digest %s, and another replica %s", m.name, one, other)
					}
				}
			})
		})
	}
}

// S2. A database of one replica goes on without the keys of a corrupt block, and says so.
func TestTheOnlyStrongReplicaGivesUpACorruptBlock(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", leastMemory, standalone).up()
		fillBlocks(t, n1.client())
		w.pageOut(n1)
		n1.restartWithFlips(100)
		w.awaitStrongLeader(0, 1, n1)
		w.awaitLog(time.Minute, n1, "has made keys unreadable")
		_ = n1.client(noRetries).Get(background, blockKey(100)).Err() // it meets the hole
		w.awaitLog(time.Minute, n1, "DATA LOSS")
		w.awaitStrongLeader(0, 1, n1)
		if keys, err := n1.client().Keys(background, "{b}*").Result(); len(keys) < blockKeys-100 {
			t.Errorf("%d keys are left: %v", len(keys), err)
		}
	})
}

// G1. A node without peers does not serve an earlier state as if it were the latest.
func TestTheOnlyCopyDoesNotStartWithACorruptLog(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1 := w.machine("n1", mode).up()
		want(t, n1.client(), "OK", "SET", "earlier", "v")
		time.Sleep(2 * time.Second)
		want(t, n1.client(), "OK", "SET", "later", opaque(1))
		n1.stop()
		for _, name := range n1.filesIn("/data/log") {
			n1.flipInFile(name, opaque(1))
		}
		for range 2 {
			if err := n1.start(); err == nil || !strings.Contains(err.Error(), "--restored to accept the loss") {
				t.Fatalf("the node starts with: %v", err)
			}
		}
		n1.opts.Restored = true
		check(t, n1.start())
		w.awaitLog(time.Second, n1, "the write-ahead log is corrupt")
	})
}

// filesIn returns the paths of the files in a directory and below it.
func (m *machine) filesIn(dir string) (paths []string) {
	names, err := m.disk.List(dir)
	check(m.w.t, err)
	for _, name := range names {
		info, err := m.disk.Stat(dir + "/" + name)
		check(m.w.t, err)
		if info.IsDir() {
			paths = append(paths, m.filesIn(dir+"/"+name)...)
		} else {
			paths = append(paths, dir+"/"+name)
		}
	}
	return paths
}

// flipInFile flips a bit where a file has some bytes.
func (m *machine) flipInFile(name, text string) {
	t := m.w.t
	f, err := m.disk.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	check(t, err)
	b, err := io.ReadAll(f)
	check(t, err)
	if at := bytes.Index(b, []byte(text)); at >= 0 {
		_, err = f.WriteAt([]byte{b[at] ^ 1}, int64(at))
		check(t, err)
	}
	check(t, f.Close())
}
