package cluster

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
func (w *world) threeWithStallingDisks(changes ...change) (all []*machine, disks map[*machine]*stallingDisk) {
	names, disks := []string{"n1", "n2", "n3"}, map[*machine]*stallingDisk{}
	for _, name := range names {
		m := w.machine(name, append(changes, bootstrapping(names...))...)
		disks[m] = new(stallingDisk)
		m.wrapDisk = disks[m].wrap
		if err := m.start(); err != nil {
			w.t.Fatal(err)
		}
		all = append(all, m)
	}
	for _, m := range all {
		m.ready(20 * time.Second)
	}
	w.together(20*time.Second, all...)
	return all, disks
}

func TestAStalledDiskFailsNoCommandAndShowsInInfo(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all, disks := w.threeWithStallingDisks()
		leader := w.machines[w.makeStrong(1, all...).Leader]
		other := without(all, leader)[0]
		strong, merging := startTickets(t, 1, all...), startTickets(t, 0, all...)
		release := disks[leader].stall(t)
		time.Sleep(4 * time.Second)
		if line := infoField(t, other.client(), "strong", "strong_db1"); strings.Contains(line, "leader="+leader.name) {
			t.Errorf("the leader has not changed: %s", line)
		}
		for m, stalled := range map[*machine]string{leader: "1", other: "0"} {
			if got := infoField(t, m.client(), "persistence", "disk_stalled"); got != stalled {
				t.Errorf("%s has disk_stalled:%s", m.name, got)
			}
		}
		if said := do(t, other.client(), "RING", "OVERVIEW").(string); !strings.Contains(said,
			leader.name+" has a disk that does not finish") {
			t.Error(said)
		}
		release()
		time.Sleep(6 * time.Second)
		if got := infoField(t, leader.client(), "persistence", "disk_stalled"); got != "0" {
			t.Errorf("after the stall, disk_stalled is %s", got)
		}
		strong.endWithoutFailure(leader)
		merging.endWithoutFailure(leader)
	})
}

// With appendfsync always, a node waits for its disk while it holds its lock. That would stop virtual time, so this
// test runs in real time.
func TestOtherOwnersTakeOverFromACoordinatorThatWaitsForItsDisk(t *testing.T) {
	runtime.GC() // the pools must not keep the channels of a bubble
	runtime.GC()
	reseed(t)
	w := &world{t: t, net: simnet.New(), machines: map[string]*machine{}}
	w.logs.began = time.Now()
	t.Cleanup(func() {
		for _, closeClient := range w.calls {
			closeClient()
		}
		for _, m := range w.all {
			if m.life != nil {
				m.stop()
			}
		}
	})
	all, disks := w.threeWithStallingDisks(durability(engine.Always))
	owners := w.ownersOf(1, all[0])
	c := owners[1].client(database(1))
	want(t, c, "OK", "SET", "k", "before")
	release := disks[owners[0]].stall(t)
	w.eventually(20*time.Second, "a write succeeds", func() string {
		if err := c.Set(background, "k", "during", 0).Err(); err != nil {
			return err.Error()
		}
		return ""
	})
	for range 15 {
		time.Sleep(100 * time.Millisecond)
		if owners[1].status().Live == len(all) {
			t.Fatal("the stalled node is taken for up again")
		}
	}
	release()
	w.together(20*time.Second, all...)
	want(t, owners[0].client(database(1)), "during", "GET", "k")
}
