package storage

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
	"shoal/test/quotafs"
)

// smallDisks is a cluster of three whose disks count what their files take.
type smallDisks struct {
	*World
	nodes []*Machine
	disks []*quotafs.FS
	db    int
	keys  int // written by fill
	paged bool
}

const (
	diskReserve = 65 << 20 // with SmallLog
	fillValue   = 8 << 10
)

// noise returns a value that cannot be compressed.
func noise(i int) string {
	b := make([]byte, fillValue)
	_, _ = rand.NewChaCha8([32]byte{byte(i), byte(i >> 8)}).Read(b) // never fails
	return string(b)
}

// newSmallDisks starts a cluster whose disks are full after about that many MiB each. It uses database 1 if that is
// strong, and otherwise database 0.
func newSmallDisks(w *World, strong bool, room ...int64) *smallDisks {
	x := &smallDisks{World: w}
	for i := range room {
		m := w.Machine(fmt.Sprint("n", i+1), SmallLog, Bootstrapping("n1", "n2", "n3"))
		disk := quotafs.New(m.Disk, 1<<30)
		m.WrapDisk = func(vfs.FS) vfs.FS { return disk }
		x.nodes, x.disks = append(x.nodes, m), append(x.disks, disk)
	}
	x.start()
	if strong {
		x.db = 1
		w.MakeStrong(1, x.nodes...)
	}
	for i, disk := range x.disks {
		disk.LeaveFree(diskReserve/2 + room[i]<<20) // the workspace is the other half
	}
	time.Sleep(2 * time.Second)
	return x
}

func (x *smallDisks) start() {
	for _, m := range x.nodes {
		if err := m.Start(); err != nil {
			x.T.Fatalf("%s does not start: %v", m.Name, err)
		}
	}
	for _, m := range x.nodes {
		m.Ready(20 * time.Second)
	}
	x.Together(30*time.Second, x.nodes...)
}

func (x *smallDisks) client(i int) *redis.Client { return x.nodes[i].Client(Database(x.db)) }

func (x *smallDisks) key(i int) string {
	if x.paged {
		return fmt.Sprint("hash", i/40)
	}
	return fmt.Sprint("key", i)
}

func (x *smallDisks) write(c *redis.Client, i int) error {
	if x.paged {
		return c.HSet(context.Background(), x.key(i), fmt.Sprint(i), noise(i)).Err()
	}
	return c.Set(context.Background(), x.key(i), noise(i), 0).Err()
}

// fill writes until the cluster keeps refusing, or until enough says so.
func (x *smallDisks) fill(enough func() bool) {
	x.T.Helper()
	c := x.client(1)
	for refused := 0; refused < 3 && (enough == nil || !enough()); {
		switch err := x.write(c, x.keys); {
		case err == nil:
			refused, x.keys = 0, x.keys+1
			time.Sleep(time.Millisecond)
		case strings.HasPrefix(err.Error(), "MISCONF"):
			refused++
			time.Sleep(2 * time.Second)
		default:
			x.T.Fatalf("write %d: %v", x.keys, err)
		}
	}
}

func (x *smallDisks) eachKey(f func(key string)) {
	for i := range x.keys {
		if i == 0 || x.key(i) != x.key(i-1) {
			f(x.key(i))
		}
	}
}

// withoutWorkspace returns the bytes of a disk's files, apart from the one that only reserves space.
func withoutWorkspace(d *quotafs.FS) int64 { return d.Used() - d.UsedBy("workspace") }

func (x *smallDisks) used() (bytes []int64) {
	for _, d := range x.disks {
		bytes = append(bytes, withoutWorkspace(d))
	}
	return bytes
}

// wantFreed waits until every disk has lost at least that many bytes, and every node accepts writes.
func (x *smallDisks) wantFreed(before []int64, bytes int) {
	x.T.Helper()
	x.Eventually(90*time.Second, "the space is free", func() string {
		for i, m := range x.nodes {
			if freed := before[i] - withoutWorkspace(x.disks[i]); m.Status().DiskFull || freed < int64(bytes) {
				return fmt.Sprintf("%s has freed %d of %d bytes; full: %v", m.Name, freed, bytes, m.Status().DiskFull)
			}
		}
		return ""
	})
	for i := range x.nodes {
		Want(x.T, x.client(i), "OK", "SET", "resumed", i)
	}
}

func TestAFullClusterCanBeEmptied(t *testing.T) {
	for _, way := range []struct {
		name  string
		paged bool
		empty func(x *smallDisks, c *redis.Client)
	}{
		{"DEL", false, func(x *smallDisks, c *redis.Client) {
			x.eachKey(func(key string) { Want(x.T, c, int64(1), "DEL", key) })
		}},
		{"expiry", true, func(x *smallDisks, c *redis.Client) {
			x.eachKey(func(key string) { Want(x.T, c, int64(1), "EXPIRE", key, 1) })
		}},
		{"HDEL", true, func(x *smallDisks, c *redis.Client) {
			for i := range x.keys {
				if i%40 > 3 {
					Want(x.T, c, int64(1), "HDEL", x.key(i), i)
				}
			}
		}},
		{"FLUSHALL after a restart", true, func(x *smallDisks, _ *redis.Client) {
			for _, m := range x.nodes {
				m.Stop()
			}
			x.start()
			Want(x.T, x.client(0), noise(0), "HGET", x.key(0), 0)
			Want(x.T, x.client(0), "OK", "FLUSHALL")
		}},
		{"eviction", false, func(x *smallDisks, c *redis.Client) {
			Do(x.T, c, "CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", 256<<10)
		}},
	} {
		t.Run(way.name, func(t *testing.T) {
			MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
				x := newSmallDisks(w, strong, 4, 4, 4)
				x.paged = way.paged
				x.fill(nil)
				before := x.used()
				way.empty(x, x.client(2))
				x.wantFreed(before, x.keys*fillValue/2)
			})
		})
	}
}

// On full disks, the commands work that Redis allows beyond maxmemory.
func TestWhatAFullClusterServes(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		x := newSmallDisks(w, strong, 3, 3, 3)
		c := x.client(0)
		Do(t, c, "RPUSH", "list", 1, 2, 3, 4)
		Do(t, c, "SADD", "set", "a", "b")
		Do(t, c, "ZADD", "zset", 1, "a", 2, "b")
		Do(t, c, "XADD", "stream", "1-1", "f", "v")
		x.fill(nil)

		Want(t, c, noise(0), "GET", "key0")
		WantError(t, c, "MISCONF", "RPUSH", "list", 5)
		Want(t, c, "1", "LPOP", "list")
		Want(t, c, []any{"list", "2"}, "BLPOP", "list", 1)
		Want(t, c, "OK", "LTRIM", "list", 0, 0)
		Want(t, c, int64(1), "SREM", "set", "a")
		Want(t, c, int64(1), "ZREMRANGEBYRANK", "zset", 0, 0)
		Want(t, c, int64(1), "XTRIM", "stream", "MAXLEN", 0)
		Want(t, c, noise(1), "GETDEL", "key1")
		Want(t, c, int64(2), "UNLINK", "key2", "key3")

		Want(t, c, int64(1), "EVAL", "return redis.call('DEL', KEYS[1])", 1, "key4")
		WantError(t, c, "MISCONF", "EVAL", "return redis.call('SET', KEYS[1], 'v')", 1, "key5")
		WantError(t, c, "MISCONF", "EVAL", "#!lua\nreturn 1", 1, "key5")
		Want(t, c, "OK", "EVAL", "redis.call('DEL', KEYS[1]) return redis.call('SET', KEYS[1], 'v')", 1, "key5")

		ctx := context.Background()
		if _, err := c.TxPipelined(ctx, func(p redis.Pipeliner) error {
			p.Del(ctx, "key6")
			p.Del(ctx, "key7")
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.TxPipelined(ctx, func(p redis.Pipeliner) error {
			p.Del(ctx, "key8")
			p.Set(ctx, "key9", "v", 0)
			return nil
		}); err == nil {
			t.Fatal("a transaction has added data")
		}
		Want(t, c, int64(1), "EXISTS", "key6", "key7", "key8")
		if status := Do(t, c, "RING", "STATUS").(string); !strings.Contains(status, "disks of n") {
			t.Errorf("the status names no full disk:\n%s", status)
		}
	})
}

// One disk is smaller. Its node has missed writes and has no room for them, and must still get the deletions.
func TestANodeThatFilledAloneIsEmptied(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		x := newSmallDisks(w, strong, 2, 1000, 1000)
		x.fill(func() bool { return x.keys*fillValue > 22<<20 })
		if stored := x.nodes[0].Status().DataBytes; stored > 21<<20 {
			t.Fatalf("the full node holds %d bytes", stored)
		}
		before, c := x.used(), x.client(0)
		before[1], before[2] = 1<<40, 1<<40
		x.eachKey(func(key string) {
			if key != "key0" {
				Want(t, c, int64(1), "DEL", key)
			}
		})
		x.wantFreed(before, 8<<20)
		w.Together(60*time.Second, x.nodes...)
		if strong { // its replica was deleted, and votes again once it has been copied
			w.AwaitStrongLeader(x.db, 3, x.nodes...)
		}
		x.nodes[1].Stop()
		w.Eventually(10*time.Second, "the node is part of a quorum", func() string {
			if err := c.Set(context.Background(), "after", "v", 0).Err(); err != nil {
				return err.Error()
			}
			return ""
		})
		Want(t, c, noise(0), "GET", "key0")
	})
}

func TestReadinessNamesAFullDisk(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := newSmallDisks(w, false, 1000, 1000, 1000)
		full := x.nodes[0]
		full.Stop()
		x.fill(func() bool { return x.keys == 200 })
		x.disks[0].LeaveFree(1<<20 - x.disks[0].UsedBy("workspace")) // another program takes that space too
		if err := full.Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if why := full.Life.Node.NotReady(); !strings.Contains(why, "this node's disk is full") {
			t.Fatalf("the reason is %q", why)
		}
		x.disks[0].LeaveFree(1 << 30)
		full.Ready(30 * time.Second)
	})
}

func TestAddingNodesFreesAFullCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := newSmallDisks(w, false, 6, 6, 6)
		x.fill(nil)
		before := x.used()
		for _, name := range []string{"n4", "n5", "n6"} {
			w.Machine(name, SmallLog, Joining("n1")).Up()
		}
		x.wantFreed(before, x.keys*fillValue/4)
		c := x.client(0)
		for i := range x.keys {
			Want(t, c, noise(i), "GET", x.key(i))
		}
	})
}

// A strong database is not spread over more nodes, so its full owners have to be replaced.
func TestReplacingNodesFreesAFullStrongDatabase(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := newSmallDisks(w, true, 6, 6, 6)
		x.fill(nil)
		if status := Do(t, x.client(0), "RING", "STATUS").(string); !strings.Contains(status, "shoal ring leave") {
			t.Errorf("the status does not give the remedy:\n%s", status)
		}
		var larger []*Machine
		for _, name := range []string{"n4", "n5", "n6"} {
			m := w.Machine(name, SmallLog, Joining("n1"))
			m.Up()
			larger = append(larger, m)
		}
		c := larger[0].Client(Database(x.db))
		for _, m := range x.nodes {
			Want(t, c, "OK", "RING", "LEAVE", m.Name)
			select {
			case <-m.Life.Node.Failed():
			case <-time.After(2 * time.Minute):
				t.Fatalf("%s has not left:\n%s", m.Name, Do(t, c, "RING", "STATUS"))
			}
			m.Stop()
		}
		w.AwaitStrongLeader(x.db, 3, larger...)
		Want(t, c, "OK", "SET", "resumed", 1)
		for i := range x.keys {
			Want(t, c, noise(i), "GET", x.key(i))
		}
	})
}
