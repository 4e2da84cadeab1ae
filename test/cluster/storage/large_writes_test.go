package storage

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	. "shoal/test/cluster"
	"shoal/test/quotafs"
)

// A write that the coordinator's disk cannot hold is refused, and everything else goes on.
func TestAWriteThatIsLargerThanTheFreeSpaceIsRefused(t *testing.T) {
	for _, strong := range []bool{false, true} {
		t.Run(fmt.Sprint("strong=", strong), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				x := newSmallDisks(w, strong, 4, 4, 4)
				c := x.nodes[0].Client(Database(x.db), NoRetries)
				Do(t, c, "SET", "k", "v")
				for _, command := range [][]any{
					{"SETRANGE", "k", 60 << 20, "x"},
					{"EVAL", "redis.call('SETRANGE', KEYS[1], ARGV[1], 'x')", 1, "k", 60 << 20},
				} {
					err := c.Do(Background, command...).Err()
					if err == nil || !strings.HasPrefix(err.Error(), "MISCONF the write is too large") {
						t.Fatalf("%s: %v", command[0], err)
					}
					Want(t, c, "v", "GET", "k")
					Want(t, c, "OK", "SET", "k", "v")
				}
			})
		})
	}
}

// An owner whose disk cannot hold a value refuses it as its coordinator. Otherwise it abstains, keeps answering, and
// catches up when it has room.
func TestACopyThatIsLargerThanTheFreeSpaceIsLeftToTheOtherOwners(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		x := newSmallDisks(w, strong, 500, 500, 500)
		value := strings.Repeat("x", 40<<20)
		for i, m := range x.coordinatorFirst("k")[:2] {
			c, disk := m.Client(Database(x.db), NoRetries), x.diskOf(m)
			disk.LeaveFree(diskReserve/2 + 4<<20)
			time.Sleep(2 * time.Second)
			if err := c.Set(Background, "k", value, 0).Err(); i == 0 {
				WantPrefix(t, fmt.Sprint(err), "MISCONF the write is too large")
				Want(t, c, int64(0), "EXISTS", "k")
			} else {
				Check(t, err)
				time.Sleep(5 * time.Second)
				Want(t, c, int64(len(value)), "STRLEN", "k")
			}
			Want(t, c, "OK", "SET", "other", "v")
			disk.LeaveFree(1 << 30)
			time.Sleep(2 * time.Second)
		}
		if strings.Contains(w.Logs.String(), "no room for writes that have begun") {
			t.Error("a node has waited for space")
		}
		x.Together(30*time.Second, x.nodes...)
	})
}

// The other owners would abstain, and take no deletions any more.
func TestAWriteThatFitsOnlyItsCoordinatorIsRefused(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		x := newSmallDisks(w, strong, 500, 500, 500)
		owners := x.coordinatorFirst("k")
		for _, m := range owners[1:] {
			x.diskOf(m).LeaveFree(diskReserve/2 + 4<<20)
		}
		c := owners[0].Client(Database(x.db), NoRetries)
		time.Sleep(2 * time.Second)
		Do(t, c, "SET", "k", "v")
		WantError(t, c, "MISCONF the write is too large", "SETRANGE", "k", 40<<20, "x")
		Want(t, c, int64(2<<20+1), "SETRANGE", "k", 2<<20, "x")
		Want(t, c, int64(1), "DEL", "k")
	})
}

// Each of these writes fits the followers, but not all of them together.
func TestALeaderCountsItsEntriesInFlight(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := newSmallDisks(w, true, 500, 500, 500)
		owners := x.coordinatorFirst("k")
		for _, m := range owners[1:] {
			x.diskOf(m).LeaveFree(diskReserve/2 + 20<<20)
		}
		c := owners[0].Client(Database(x.db), NoRetries)
		time.Sleep(2 * time.Second)
		w.Net.SetLatency(func(from, to string) time.Duration {
			if from == owners[1].IP || from == owners[2].IP { // the first entry stays uncommitted
				return 50 * time.Millisecond
			}
			return 0
		})
		var first sync.WaitGroup
		first.Go(func() { Want(t, c, int64(15<<20+1), "SETRANGE", "a", 15<<20, "x") })
		time.Sleep(20 * time.Millisecond)
		WantError(t, c, "MISCONF the write is too large", "SETRANGE", "b", 15<<20, "x")
		first.Wait()
		Want(t, c, int64(1), "DEL", "a", "b")

		for _, m := range owners[1:] { // room for one such write, but not for two
			time.Sleep(10 * time.Second)
			x.diskOf(m).LeaveFree(diskReserve/2 + 45<<20)
		}
		time.Sleep(5 * time.Second)
		Want(t, c, int64(15<<20+1), "SETRANGE", "b", 15<<20, "x") // the applied entry no longer counts
	})
}

func TestLargeWritesOnSeveralThreadsShareTheFreeSpace(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		m := w.Machine("n1", SmallLog, Bootstrapping("n1"), WithThreads(4))
		disk := quotafs.New(m.Disk, 1<<30)
		m.WrapDisk = func(vfs.FS) vfs.FS { return disk }
		c := m.Up().Client(NoRetries)
		disk.LeaveFree(diskReserve/2 + 12<<20)
		time.Sleep(2 * time.Second)
		var writers sync.WaitGroup
		for _, key := range KeyOfEachThread("k") {
			writers.Go(func() {
				if err := c.SetRange(Background, key, 20<<20, "x").Err(); err != nil {
					WantPrefix(t, err.Error(), "MISCONF")
				}
			})
		}
		writers.Wait()
		time.Sleep(2 * time.Second)
		if c.DBSize(Background).Val() == 0 || strings.Contains(w.Logs.String(), "no room for writes that have begun") {
			t.Error("no write has succeeded, or the node has waited for space")
		}
		for _, key := range KeyOfEachThread("k") {
			Do(t, c, "DEL", key)
		}
	})
}

// coordinatorFirst returns the nodes, beginning with the one that coordinates a key or leads its database.
func (x *smallDisks) coordinatorFirst(key string) []*Machine {
	if x.db == 0 {
		return CoordinatorFirst(x.T, key, slices.Clone(x.nodes)...)
	}
	leader, followers := x.StrongLeader(x.db, x.nodes...)
	return append([]*Machine{leader}, followers...)
}

func (x *smallDisks) diskOf(m *Machine) *quotafs.FS { return x.disks[slices.Index(x.nodes, m)] }
