package storage

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

const blockKeys = 4000

func blockKey(i int) string { return fmt.Sprint("{b}", i) }

// fillBlocks writes keys that fill many blocks of one partition.
func fillBlocks(t *testing.T, c *redis.Client) {
	args := []any{"MSET"}
	for i := range blockKeys {
		args = append(args, blockKey(i), Opaque(i))
	}
	Do(t, c, args...)
}

// restartWithFlips restarts a node with a corrupt block around each of some keys of fillBlocks.
func restartWithFlips(m *Machine, keys ...int) {
	m.W.T.Helper()
	m.Stop()
	for _, i := range keys {
		if !flipIn(m, Opaque(i)[8:24]) {
			m.W.T.Fatalf("%s has no block with key %d", m.Name, i)
		}
	}
	m.Up()
}

func awaitLog(w *World, within time.Duration, m *Machine, text string) {
	w.T.Helper()
	w.Eventually(within, m.Name+" logs "+text, func() string {
		for line := range strings.Lines(w.Logs.String()) {
			if strings.Contains(line, text) && strings.Contains(line, " "+m.Name+" ") {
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
	values, err := c.MGet(Background, keys...).Result()
	Check(t, err)
	for i, value := range values {
		if deleted(i) && value != nil || !deleted(i) && value != Opaque(i) {
			t.Fatalf("%s is %q", keys[i], value)
		}
		if value != nil {
			present++
		}
	}
	if listed, err := c.Keys(Background, "{b}*").Result(); len(listed) != present {
		t.Fatalf("KEYS lists %d of %d keys: %v", len(listed), present, err)
	}
	Want(t, c, present+1, "DBSIZE") // with the filler of PageOut
}

func none(int) bool { return false }

// G6. Every owner has a corrupt block in the same partition, and two of them the same one.
func TestCorruptBlocksGoWithoutAnOperator(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory, Strict)
		fillBlocks(t, n1.Client())
		w.PageOut(n1, n2, n3)
		for _, m := range w.All {
			m.Stop()
		}
		for i, m := range w.All {
			if !flipIn(m, Opaque(100 * (i / 2))[8:24]) {
				t.Fatalf("%s has no such block", m.Name)
			}
			Check(t, m.Start())
		}
		for _, m := range w.All {
			awaitLog(w, time.Minute, m, holesClosed)
		}
		for _, down := range w.All {
			down.Stop()
			time.Sleep(3 * time.Second)
			wantBlocks(t, Without(w.All, down)[0].Client(), none)
			found := down.Up().Status().Unreadable
			w.Together(10*time.Second, n1, n2, n3)
			if found > 0 {
				t.Errorf("%s still has a corrupt block", down.Name)
			}
		}
	})
}

// G4. A node counts its keys again after a crash, and cannot count those of a corrupt block.
func TestDBSizeOmitsNoKeyOfACorruptBlock(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory, Strict)
		fillBlocks(t, n1.Client())
		w.PageOut(n1, n2, n3)
		keys := Do(t, n1.Client(), "DBSIZE")
		for _, m := range w.All {
			m.Kill()
			if !flipIn(m, Opaque(100)[8:24]) {
				t.Fatalf("%s has no such block", m.Name)
			}
			c := m.Up().Client(NoRetries)
			for range 500 {
				if got, err := c.DBSize(Background).Result(); err == nil && got != keys {
					t.Fatalf("after the start of %s, DBSIZE is %d instead of %d", m.Name, got, keys)
				}
				time.Sleep(20 * time.Millisecond)
			}
			Want(t, c, keys, "DBSIZE")
		}
	})
}

// G2, G6. The block held tombstones for an owner that is down, and one other owner is enough to restore them.
func TestACorruptBlockLosesNoDeletion(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory, Strict)
		fillBlocks(t, n1.Client())
		w.PageOut(n1, n2, n3)
		n3.Stop()
		time.Sleep(3 * time.Second)
		c, deletions := n1.Client(), []any{"DEL"}
		for i := 1; i < blockKeys; i += 2 {
			deletions = append(deletions, blockKey(i))
		}
		Do(t, c, deletions...)
		Do(t, c, "SET", blockKey(100), Opaque(100))
		for range 80 {
			Do(t, c, "SET", "filler", strings.Repeat("x", 256<<10))
			time.Sleep(50 * time.Millisecond)
		}
		restartWithFlips(n1, 100)
		awaitLog(w, time.Minute, n1, holesClosed)
		wantBlocks(t, n1.Client(), odd)
		w.Eventually(2*time.Second, "n1 has counted its rows again", func() string {
			if one, two := n1.Status().Tombstones, n2.Status().Tombstones; one != two || one == 0 {
				return fmt.Sprintf("n1 has %d tombstones and n2 has %d", one, two)
			}
			return ""
		})
		w.Together(time.Minute, n1, n2, n3.Up())
		n2.Stop()
		time.Sleep(3 * time.Second)
		wantBlocks(t, n3.Client(), odd)
	})
}

// G1. A node without other owners does not pass off lost keys as absent, until its operator gives them up.
func TestTheOnlyOwnerKeepsLostKeysUnreadable(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", LeastMemory).Up()
		fillBlocks(t, n1.Client())
		w.PageOut(n1)
		restartWithFlips(n1, 100)
		awaitLog(w, time.Minute, n1, "CLUSTER REPAIR gives them up")
		restartWithFlips(n1)
		c := n1.Client(NoRetries)
		time.Sleep(3 * time.Second)
		if value, err := c.Get(Background, blockKey(100)).Result(); err == nil || err == redis.Nil {
			t.Fatalf("a lost key reads as %q, %v", value, err)
		}
		WantError(t, c, "TRYAGAIN", "DBSIZE")
		Do(t, c, "CLUSTER", "REPAIR")
		awaitLog(w, time.Second, n1, "DATA LOSS")
		lost := 0
		for i := range blockKeys {
			if Do(t, c, "EXISTS", blockKey(i)) == int64(0) {
				lost++
				Want(t, c, "OK", "SET", blockKey(i), Opaque(i))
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
			InBubble(t, func(t *testing.T, w *World) {
				for _, name := range names {
					Check(t, w.Machine(name, LeastMemory, Standalone, Bootstrapping(names...)).Start())
				}
				w.AwaitReadiness(w.All...)
				w.AwaitStrongLeader(0, len(names), w.All...)
				fillBlocks(t, w.All[0].Client())
				w.PageOut(w.All...)
				for i, m := range w.All {
					restartWithFlips(m, 100*i)
					awaitLog(w, time.Minute, m, "replaced this node's corrupt rows")
					w.AwaitStrongLeader(0, len(names), w.All...)
					wantBlocks(t, m.Client(), none)
					if one, other := DigestOf(t, m, 0), DigestOf(t, w.All[(i+1)%len(names)], 0); one != other {
						t.Errorf("%s has the digest %s, and another replica %s", m.Name, one, other)
					}
				}
			})
		})
	}
}

// S2. A database of one replica goes on without the keys of a corrupt block, and says so.
func TestTheOnlyStrongReplicaGivesUpACorruptBlock(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", LeastMemory, Standalone).Up()
		fillBlocks(t, n1.Client())
		w.PageOut(n1)
		restartWithFlips(n1, 100)
		w.AwaitStrongLeader(0, 1, n1)
		awaitLog(w, time.Minute, n1, "has made keys unreadable")
		_ = n1.Client(NoRetries).Get(Background, blockKey(100)).Err() // it meets the hole
		awaitLog(w, time.Minute, n1, `Restore them from a backup" database=0`)
		w.AwaitStrongLeader(0, 1, n1)
		if keys, err := n1.Client().Keys(Background, "{b}*").Result(); len(keys) < blockKeys-100 {
			t.Errorf("%d keys are left: %v", len(keys), err)
		}
	})
}

// G1. A node without peers does not serve an earlier state as if it were the latest.
func TestTheOnlyCopyDoesNotStartWithACorruptLog(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1 := w.Machine("n1", mode).Up()
		Want(t, n1.Client(), "OK", "SET", "earlier", "v")
		time.Sleep(2 * time.Second)
		Want(t, n1.Client(), "OK", "SET", "later", Opaque(1))
		n1.Stop()
		for _, name := range filesIn(n1, "/data/log") {
			flipInFile(n1, name, Opaque(1))
		}
		for range 2 {
			if err := n1.Start(); err == nil || !strings.Contains(err.Error(), "--restored to accept the loss") {
				t.Fatalf("the node starts with: %v", err)
			}
		}
		n1.Opts.Restored = true
		Check(t, n1.Start())
		awaitLog(w, time.Second, n1, "the write-ahead log is corrupt")
	})
}

// filesIn returns the paths of the files in a directory and below it.
func filesIn(m *Machine, dir string) (paths []string) {
	names, err := m.Disk.List(dir)
	Check(m.W.T, err)
	for _, name := range names {
		info, err := m.Disk.Stat(dir + "/" + name)
		Check(m.W.T, err)
		if info.IsDir() {
			paths = append(paths, filesIn(m, dir+"/"+name)...)
		} else {
			paths = append(paths, dir+"/"+name)
		}
	}
	return paths
}

// flipInFile flips a bit where a file has some bytes.
func flipInFile(m *Machine, name, text string) {
	t := m.W.T
	f, err := m.Disk.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	Check(t, err)
	b, err := io.ReadAll(f)
	Check(t, err)
	if at := bytes.Index(b, []byte(text)); at >= 0 {
		_, err = f.WriteAt([]byte{b[at] ^ 1}, int64(at))
		Check(t, err)
	}
	Check(t, f.Close())
}
