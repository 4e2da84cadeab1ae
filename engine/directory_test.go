package engine

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/quotafs"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestStoresShareTheRun(t *testing.T) {
	x := newThreaded(t, vfs.NewMem())
	var draws atomic.Uint32
	x.opt.Random = func() uint32 { return draws.Add(1) / 4 } // each number comes several times
	x.create(4)
	issued := map[causal.Actor]bool{x.Incarnation(): true}
	for i, s := range x.Stores() {
		actor := s.Replica(x.partitionsOf(i)[0]).ActorID
		if issued[actor] || s.Incarnation() != x.Incarnation() {
			t.Errorf("store %d has the actor %d, and the incarnation %d", i, actor, s.Incarnation())
		}
		issued[actor] = true
	}
	x.close()
	x.opt.Restored = true
	x.open(4)
	for i, s := range x.Stores() {
		stored, _, err := readRun(x.opt.FS, "data")
		if err != nil || !stored.tailLost || !stored.stateLost || !s.TailMayBeLost() || !s.StateLost() {
			t.Fatalf("after %d stores have recovered, the run is %+v: %v", i, stored, err)
		}
		must(t, errors.Join(s.TailRestored(), s.ForgetStateLost()))
		if s.TailMayBeLost() || s.StateLost() {
			t.Errorf("store %d still has doubts", i)
		}
	}
	if stored, _, err := readRun(x.opt.FS, "data"); err != nil || stored.tailLost || stored.stateLost {
		t.Errorf("after all stores have recovered, the run is %+v: %v", stored, err)
	}
	x.close()
}

func TestTheDurabilityCoversAllLogs(t *testing.T) {
	disk := vfs.NewCrashableMem()
	x := newThreaded(t, disk)
	x.opt.Durability = Always
	x.create(4)
	afterPowerFailure := func() *threaded {
		y := x.on(disk.CrashClone(vfs.CrashCloneCfg{}))
		y.opt.MachineBoot = "boot-2"
		return y.open(4)
	}
	write := func(p ring.Partition) {
		x.set(p, "key", "value")
		must(t, x.storeOf(p).EndTick())
	}
	must(t, x.Stores()[0].SetDurability(No))
	write(15)
	if y := afterPowerFailure(); !y.TailMayBeLost() || get(t, y.storeOf(15), 15, "key", 0) != "" {
		t.Error("the last store does not defer its fsyncs, or the run file does not say so")
	}
	must(t, x.SetDurability(Always))
	write(4)
	afterPowerFailure().check()
}

func TestAFailedFsyncStopsAllStores(t *testing.T) {
	var broken atomic.Bool
	x := newThreaded(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if broken.Load() && op.Kind == errorfs.OpFileSyncData && strings.Contains(op.Path, "4-2") {
			return syscall.EIO
		}
		return nil
	})))
	var reports atomic.Int32
	x.opt.OnFatal = func(error) { reports.Add(1) }
	x.create(4)
	broken.Store(true)
	x.set(8, "key", "value")
	must(t, x.storeOf(8).EndTick())
	if err := x.Sync(); !errors.Is(err, syscall.EIO) || reports.Load() != 1 {
		t.Fatalf("%d reports of %v", reports.Load(), err)
	}
	for i, s := range x.Stores() {
		if err := s.EndTick(); !errors.Is(err, syscall.EIO) {
			t.Errorf("store %d ends a tick with %v", i, err)
		}
	}
	if x.Close() == nil {
		t.Error("the directory has closed without an error")
	}
	if stored, _, err := readRun(x.opt.FS, "data"); err != nil || stored.clean {
		t.Errorf("the run is %+v: %v", stored, err)
	}
}

func TestStatsAndEmptyAreThoseOfOneStore(t *testing.T) {
	if summed, all := len(new(Stats).sums()), reflect.TypeFor[Stats]().NumField(); summed != all-2 {
		t.Errorf("%d of %d fields are summed; only SiblingsMax and LogKeepBytes are not", summed, all)
	}
	x := newThreaded(t, vfs.NewMem()).create(1)
	x.set(0, "key", "value")
	x.set(4, "key", "value")
	x.hint(8, "key", "hint")
	x.close()
	x.open(4)
	all := x.Stats()
	var logs int64
	for i, s := range x.Stores() {
		st := s.Stats()
		if st.Rows != []int64{1, 1, 0, 0}[i] || st.Hints != []int64{0, 0, 1, 0}[i] || s.Empty() != (i == 3) {
			t.Errorf("store %d, empty: %v, has %+v", i, s.Empty(), st)
		}
		logs += s.wal.OnDisk()
	}
	if all.Rows != 2 || all.Hints != 1 || all.DiskBytes != logs+x.disk.tables.Load() || all.LogKeepBytes == 0 {
		t.Errorf("%+v", all)
	}
	x.close()
}

// Deletions in one store free the disk for all.
func TestStoresShareOneDisk(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := quotafs.New(vfs.NewMem(), smallDisk)
		x := newThreaded(t, disk)
		x.opt.MemoryBytes, x.opt.LogBytes, x.opt.ReserveBytes = 4<<20, 4<<20, smallReserve
		x.create(4)
		wantSpace := func(want func(wire.DiskSpace) bool) {
			t.Helper()
			for i, s := range x.Stores() {
				if !want(s.Space()) || s.Space() != x.Space() {
					t.Fatalf("store %d has the level %d, and the directory %d", i, s.Space(), x.Space())
				}
			}
		}
		keys := make([]int, 4)
		for x.Space() == wire.SpaceAmple {
			var filled atomic.Bool // the level may return to ample before the store that writes nothing has seen it
			x.each(func(i int, s *Store) {
				defer filled.Store(true)
				for p := x.partitionsOf(i)[0]; s.Space() == wire.SpaceAmple && !filled.Load(); x.maintain(s) {
					for range []int{20, 2, 2, 0}[i] {
						x.set(p, fmt.Sprint(keys[i]), noise(keys[i]*4+i, smallValue))
						keys[i]++
					}
					s.Trim(p, s.Replica(p).Clock.Bases())
				}
			})
			x.idle(80)
		}
		wantSpace(func(level wire.DiskSpace) bool { return level == wire.SpaceLow })
		if free := smallDisk - disk.Used(); keys[0]*smallValue < 6<<20 || free < smallReserve/2 {
			t.Fatalf("space is low with %v keys, and %d bytes free", keys, free)
		}
		x.each(func(i int, s *Store) {
			for n := range keys[0] {
				if i == 0 {
					must(t, s.Full())
					x.remove(0, fmt.Sprint(n))
				}
				if n%100 == 0 {
					x.maintain(s)
				}
			}
		})
		x.idle(400)
		wantSpace(func(level wire.DiskSpace) bool { return level == wire.SpaceAmple })
		x.check()
		x.close()
	})
}

func TestOneLogThatCannotGrowMakesAllStoresFull(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var full atomic.Bool
		x := newThreaded(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if full.Load() && op.Kind == errorfs.OpCreate && strings.Contains(op.Path, "log/") {
				return syscall.ENOSPC
			}
			return nil
		}))).create(2)
		full.Store(true)
		for s := x.storeOf(0); s.Full() == nil; x.maintain(s) {
			x.set(0, "key", noise(1, 10_000))
		}
		x.idle(1)
		if other := x.storeOf(15); !errors.Is(other.Full(), ErrFull) || x.Space() != wire.SpaceExhausted {
			t.Errorf("the other store reports %v, and the directory the level %d", other.Full(), x.Space())
		}
		full.Store(false)
		x.idle(300)
		for _, s := range x.Stores() {
			must(t, s.Full())
		}
		x.check()
		x.close()
	})
}

func TestAHoleAcrossStoresIsClosedByEach(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := vfs.NewCrashableMem()
		x := newThreaded(t, disk).create(1)
		for p := range ring.Partition(16) {
			x.set(p, "key", "value")
			x.stores[0].Trim(p, x.parts[p].clock.Bases())
		}
		x.close()
		x.open(4) // all rows are in one block now
		var rowTables []string
		for _, table := range liveTables(t, x.stores[0]) {
			if table.Smallest.UserKey[0] == format.SpaceData {
				rowTables = append(rowTables, tablePath(table))
			}
		}
		x.close()
		if len(rowTables) != 1 {
			t.Fatalf("the rows are in %v", rowTables)
		}
		flipBit(t, disk, rowTables[0], 10, rand.New(rand.NewPCG(1, 1)))
		x.open(4).idle(5)
		wantHoles := func(closed ...ring.Partition) {
			t.Helper()
			for p := range ring.Partition(16) {
				s := x.storeOf(p)
				open, _ := s.Holes.Open()
				_, err := s.Row(refOf(p, "key"))
				if want := !slices.Contains(closed, p); slices.Contains(open, p) != want || (err != nil) != want {
					t.Fatalf("store %v has holes in %v, and partition %d reads with %v", s.id, open, p, err)
				}
				if slices.ContainsFunc(open, func(p ring.Partition) bool { return x.storeOf(p) != s }) {
					t.Fatalf("store %v has holes in %v", s.id, open)
				}
			}
		}
		closeHole := func(p ring.Partition) {
			_, generation := x.storeOf(p).Holes.Open()
			must(t, x.storeOf(p).Holes.Close(p, generation))
		}
		wantHoles()
		x.close()

		// A hole closes durably even if the other stores have not looked at it yet.
		x.open(4)
		x.maintain(x.storeOf(5))
		closeHole(5)
		x.close()
		x.open(2).idle(20)
		wantHoles(5)
		for p := range ring.Partition(16) {
			closeHole(p)
		}
		x.idle(50)
		x.close()
		if spans := x.open(1).stores[0].sorted.Holes.Spans(); len(spans) > 0 {
			t.Errorf("the holes %x remain", spans)
		}
		must(t, x.database.DB.Compact(context.Background(), []byte{0}, []byte{0xFF}, false))
		x.close()
	})
}

// Otherwise Pebble would count the layers of all stores for each of them.
func TestTheTablesOfAStoreAvoidTheRowsOfOthers(t *testing.T) {
	x := newThreaded(t, vfs.NewMem()).create(4)
	x.database.SetTight(false, true)
	tables := x.stores[1].sorted.NewTables(func(int64) error { return nil }, nil)
	for _, space := range []byte{format.SpaceData, format.SpaceHint} {
		for _, p := range x.partitionsOf(1) {
			tables.Set(format.AppendSpace(nil, space, p), []byte{1})
		}
	}
	must(t, tables.Ingest())
	var got []string
	for _, table := range liveTables(t, x.stores[1]) {
		if table.Smallest.UserKey[0] >= format.SpaceData {
			got = append(got, fmt.Sprintf("%x-%x", table.Smallest.UserKey, table.Largest.UserKey))
		}
	}
	if want := "[040004-040007 040014-040017 050004-050007 050014-050017]"; fmt.Sprint(got) != want {
		t.Errorf("tables %v, want %v", got, want)
	}
	x.close()
}
