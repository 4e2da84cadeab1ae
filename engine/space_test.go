package engine

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/quotafs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// smallStore is a store on a disk of 32 MiB, with one partition. It needs a bubble.
type smallStore struct {
	*pagedStore
	disk *quotafs.FS
	keys int
}

const smallDisk, smallReserve, smallValue = 32 << 20, 12 << 20, 2000

func newSmallStore(t *testing.T) *smallStore {
	x := &smallStore{pagedStore: &pagedStore{t: t}, disk: quotafs.New(vfs.NewMem(), smallDisk)}
	x.opt = testOptions(x.disk, 1, EverySec)
	x.opt.Now, x.opt.largeLeast, x.opt.pagedLeast, x.opt.filedLeast = nil, 0, 0, 0
	x.opt.MemoryBytes, x.opt.LogBytes, x.opt.ReserveBytes = 4<<20, 4<<20, smallReserve
	x.Store = mustOpen(t, x.opt)
	t.Cleanup(func() { must(t, x.Close()) })
	must(t, x.Create(0))
	must(t, x.Store.RaiseFormat(ring.Level3))
	return x
}

// noise returns a value that cannot be compressed.
func noise(i, size int) string {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(i), byte(i >> 8), byte(i >> 16)}).Read(b) // never fails
	return string(b)
}

func (x *smallStore) tick() {
	x.t.Helper()
	x.Trim(0, x.Replica(0).Clock.Bases())
	must(x.t, x.EndTick())
	time.Sleep(20 * time.Millisecond)
	_, err := x.Maintain(256)
	must(x.t, err)
	must(x.t, x.EndTick())
}

func (x *smallStore) wait(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		x.tick()
	}
}

// fill writes keys until the store stays at a level.
func (x *smallStore) fill(level wire.DiskSpace) {
	for x.Space() < level {
		for ; x.Space() < level; x.tick() {
			for range 20 {
				set(x.t, x.Store, 0, fmt.Sprint(x.keys), noise(x.keys, smallValue), 0)
				x.keys++
			}
		}
		x.wait(2 * time.Second)
	}
}

// deleteAllBut deletes all keys but every nth, and checks that the log has room for that.
func (x *smallStore) deleteAllBut(nth int) {
	for i := range x.keys {
		if i%nth != 0 {
			must(x.t, x.Full())
			del(x.t, x.Store, fmt.Sprint(i))
		}
		if i%100 == 0 {
			x.tick()
		}
	}
}

func (x *smallStore) wantFreed(atMost int64) {
	x.t.Helper()
	x.wait(20 * time.Second)
	if x.Space() != wire.SpaceAmple || x.sorted.DiskBytes() > atMost {
		x.t.Fatalf("the level is %d, and the tables take %d bytes", x.Space(), x.sorted.DiskBytes())
	}
}

func (x *smallStore) wantEvery(nth int) {
	x.t.Helper()
	for i := range x.keys {
		want := ""
		if i%nth == 0 {
			want = noise(i, smallValue)
		}
		if get(x.t, x.Store, 0, fmt.Sprint(i), 0) != want {
			x.t.Fatalf("key %d has the wrong value", i)
		}
	}
}

func (x *smallStore) reopen() {
	must(x.t, x.Close())
	x.Store = mustOpen(x.t, x.opt)
}

func TestDeletionsFreeAFullDisk(t *testing.T) {
	for name, prepare := range map[string]func(x *smallStore){
		"at the reserve":      func(x *smallStore) { x.fill(wire.SpaceLow) },
		"deep in the reserve": func(x *smallStore) { x.fill(wire.SpaceForRemovals) },
		"after a restart":     func(x *smallStore) { x.fill(wire.SpaceLow); x.reopen() },
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				x := newSmallStore(t)
				prepare(x)
				if x.Space() == wire.SpaceAmple || x.keys*smallValue < 8<<20 {
					t.Fatalf("the level is %d with %d keys", x.Space(), x.keys)
				}
				x.deleteAllBut(4)
				x.wantFreed(int64(x.keys) * smallValue / 3)
				x.reopen()
				x.wantEvery(4)
			})
		})
	}
}

func TestTheWorkspaceSurvivesAnotherProgram(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newSmallStore(t)
		x.disk.LeaveFree(1 << 30)
		x.wait(time.Second)
		for ; x.keys < 10_000; x.keys++ {
			set(t, x.Store, 0, fmt.Sprint(x.keys), noise(x.keys, smallValue), 0)
			if x.keys%50 == 0 {
				x.tick()
			}
		}
		x.wait(time.Second)
		x.disk.LeaveFree(0)
		x.wait(time.Second)
		if x.Space() != wire.SpaceLow {
			t.Fatalf("the level is %d", x.Space())
		}
		x.deleteAllBut(10)
		x.wantFreed(4 << 20)
		x.wantEvery(10)
	})
}

// The log can find the disk full before the store has measured it, and has begun the checkpoint that frees a segment.
func TestDeletionsAreAcceptedJustAfterAnotherProgramFillsTheDisk(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newSmallStore(t)
		x.disk.LeaveFree(1 << 30)
		x.wait(time.Second)
		write := func() {
			set(t, x.Store, 0, fmt.Sprint(x.keys), noise(x.keys, smallValue), 0)
			x.keys++
		}
		segment := x.wal.SegmentSpace() * 4 / 5
		for x.wal.End() < segment-2*smallValue {
			write()
			x.tick()
		}
		x.wait(time.Second)
		x.disk.LeaveFree(smallReserve / 2)
		for x.wal.Segments() == 1 {
			write()
			must(t, x.EndTick())
		}
		synctest.Wait() // for the attempt to create the next segment
		if x.checkpoint != nil {
			t.Fatal("a checkpoint has begun too early for this test")
		}
		for range segment / smallValue {
			write()
		}
		must(t, x.Full())

		last := x.wal.Segment()
		x.deleteAllBut(10)
		x.wait(time.Second)
		if x.wal.Segment() == last {
			t.Error("the log has got no further segment")
		}
		x.reopen()
		x.wantEvery(10)
	})
}

func TestFlushingOrDroppingAReplicaFreesAFullDisk(t *testing.T) {
	for name, remove := range map[string]func(x *smallStore){
		"flush": func(x *smallStore) {
			all := x.Replica(0).Clock.Clone()
			x.Flush(0, x.Replica(0).Next(), &all)
		},
		"clear": func(x *smallStore) { x.flushAll() },
		"drop": func(x *smallStore) {
			if done, err := x.Drop(0); !done || err != nil {
				x.t.Fatal(done, err)
			}
			must(x.t, x.Create(0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				x := newSmallStore(t)
				if name == "clear" {
					must(t, x.RaiseFormat(ring.Level4))
				}
				x.fill(wire.SpaceLow)
				remove(x)
				x.wantFreed(256 << 10)
			})
		})
	}
}

// The checkpoint of a value that fits on the disk only once must not block those of its deletion.
func TestACheckpointThatDoesNotFitLeavesOutDeletedRows(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newSmallStore(t)
		x.fill(wire.SpaceLow)
		set(t, x.Store, 0, "large", noise(0, smallReserve*3/4), 0)
		x.wait(3 * time.Second)
		if x.spiller.lastError() == nil {
			t.Fatal("the checkpoint fits")
		}
		del(t, x.Store, "large")
		x.deleteAllBut(4)
		x.wantFreed(int64(x.keys) * smallValue / 3)
		x.reopen()
		x.wantEvery(4)
		if get(t, x.Store, 0, "large", 0) != "" {
			t.Fatal("the deleted value is back")
		}
	})
}

// A reader of a deleted collection or of a snapshot keeps only what it can read.
func TestFreeingSpaceSparesWhatReadersHold(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newSmallStore(t)
		x.write(0, 5000, 1, 0)
		x.fill(wire.SpaceLow)
		x.reopen() // so that no page is cached
		held := x.look()
		if !held.Paged() {
			t.Fatal("the hash has no pages")
		}
		x.Collect(hashRef, causal.Row{}, nil)
		x.wait(2 * time.Second)
		snapshot, err := x.Store.TakeSnapshot(0)
		must(t, err)
		x.deleteAllBut(4)
		x.wait(5 * time.Second)
		rows := 0
		for _, row, err := snapshot.Next(); err == nil; _, row, err = snapshot.Next() {
			rows += row.Bytes() / smallValue
		}
		snapshot.Close()
		if rows != x.keys {
			t.Fatalf("the snapshot has %d of %d rows", rows, x.keys)
		}
		x.wantFreed(int64(x.keys) * smallValue / 2)
		for i := range 5000 {
			x.expect(held, i, 0)
		}
	})
}
