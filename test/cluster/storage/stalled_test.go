package storage

import (
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"shoal/engine"
	. "shoal/test/cluster"
	"shoal/test/simnet"
)

// stallingDisk can hold the fsyncs of a machine's log.
type stallingDisk struct{ held atomic.Pointer[chan struct{}] }

func (s *stallingDisk) wrap(disk vfs.FS) vfs.FS {
	return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		held := s.held.Load()
		if held != nil && op.Kind == errorfs.OpFileSyncData && strings.HasPrefix(op.Path, "/data/log/") {
			<-*held
		}
		return nil
	}))
}

// stall holds the fsyncs until release is called.
func (s *stallingDisk) stall(t *testing.T) (release func()) {
	held := make(chan struct{})
	s.held.Store(&held)
	release = sync.OnceFunc(func() { close(held) })
	t.Cleanup(release)
	return release
}

// threeWithStallingDisks is world.three.
func threeWithStallingDisks(w *World, changes ...Change) (all []*Machine, disks map[*Machine]*stallingDisk) {
	names, disks := []string{"n1", "n2", "n3"}, map[*Machine]*stallingDisk{}
	for _, name := range names {
		m := w.Machine(name, append(changes, Bootstrapping(names...))...)
		disks[m] = new(stallingDisk)
		m.WrapDisk = disks[m].wrap
		if err := m.Start(); err != nil {
			w.T.Fatal(err)
		}
		all = append(all, m)
	}
	for _, m := range all {
		m.Ready(20 * time.Second)
	}
	w.Together(20*time.Second, all...)
	return all, disks
}

func TestAStalledDiskFailsNoCommandAndShowsInInfo(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all, disks := threeWithStallingDisks(w)
		leader := w.Machines[w.MakeStrong(1, all...).Leader]
		other := Without(all, leader)[0]
		strong, merging := StartTickets(t, 1, all...), StartTickets(t, 0, all...)
		release := disks[leader].stall(t)
		time.Sleep(4 * time.Second)
		if line := InfoField(t, other.Client(), "strong", "strong_db1"); strings.Contains(line, "leader="+leader.Name) {
			t.Errorf("the leader has not changed: %s", line)
		}
		for m, stalled := range map[*Machine]string{leader: "1", other: "0"} {
			if got := InfoField(t, m.Client(), "persistence", "disk_stalled"); got != stalled {
				t.Errorf("%s has disk_stalled:%s", m.Name, got)
			}
		}
		if said := Do(t, other.Client(), "RING", "OVERVIEW").(string); !strings.Contains(said,
			leader.Name+" has a disk that does not finish") {
			t.Error(said)
		}
		release()
		time.Sleep(6 * time.Second)
		if got := InfoField(t, leader.Client(), "persistence", "disk_stalled"); got != "0" {
			t.Errorf("after the stall, disk_stalled is %s", got)
		}
		strong.EndWithoutFailure(leader)
		merging.EndWithoutFailure(leader)
	})
}

// With appendfsync always, a node waits for its disk while it holds its lock. That would stop virtual time, so this
// test runs in real time.
func TestOtherOwnersTakeOverFromACoordinatorThatWaitsForItsDisk(t *testing.T) {
	runtime.GC() // the pools must not keep the channels of a bubble
	runtime.GC()
	Reseed(t)
	w := &World{T: t, Net: simnet.New(), Machines: map[string]*Machine{}}
	w.Logs.Began = time.Now()
	t.Cleanup(func() {
		for _, closeClient := range w.Calls {
			closeClient()
		}
		for _, m := range w.All {
			if m.Life != nil {
				m.Stop()
			}
		}
	})
	all, disks := threeWithStallingDisks(w, Durability(engine.Always))
	owners := w.OwnersOf(1, all[0])
	c := owners[1].Client(Database(1))
	Want(t, c, "OK", "SET", "k", "before")
	release := disks[owners[0]].stall(t)
	w.Eventually(20*time.Second, "a write succeeds", func() string {
		if err := c.Set(Background, "k", "during", 0).Err(); err != nil {
			return err.Error()
		}
		return ""
	})
	for range 15 {
		time.Sleep(100 * time.Millisecond)
		if owners[1].Status().Live == len(all) {
			t.Fatal("the stalled node is taken for up again")
		}
	}
	release()
	w.Together(20*time.Second, all...)
	Want(t, owners[0].Client(Database(1)), "during", "GET", "k")
}
