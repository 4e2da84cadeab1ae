package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"
	"runtime"
	"slices"
	"strings"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const layeredKeys = 1500

// layered is a closed store whose keys were overwritten and deleted over three checkpoints, so that old versions lie
// below the current ones. It also returns the current values. Partition 1 has the odd keys.
func layered(t *testing.T) (*vfs.MemFS, map[int]string) {
	fs, want := vfs.NewCrashableMem(), map[int]string{}
	for round, every := range []int{1, 3, 7} {
		s := mustOpen(t, testOptions(fs, uint64(round+1), EverySec))
		if round == 0 {
			must(t, errors.Join(s.RaiseFormat(ring.Level4), s.Create(0, 1)))
		}
		for i := 0; i < layeredKeys; i += every {
			p, key := layeredKey(i)
			want[i] = fmt.Sprint(round, valueOf(i))
			set(t, s, p, key, want[i], 0)
			if round > 0 && i%5 == 0 {
				s.Collect(refOf(p, key), causal.Row{}, nil)
				delete(want, i)
			}
		}
		must(t, closeSpilled(s))
	}
	return fs, want
}

func layeredKey(i int) (ring.Partition, string) { return ring.Partition(i % 2), fmt.Sprint("key", i) }

func tablesIn(t *testing.T, fs vfs.FS) (paths []string) {
	names, err := fs.List("data/rows")
	must(t, err)
	slices.Sort(names)
	for _, name := range names {
		if path.Ext(name) == ".sst" {
			paths = append(paths, "data/rows/"+name)
		}
	}
	return paths
}

// largeTablesIn omits the table of the clocks, without which the store does not open.
func largeTablesIn(t *testing.T, fs vfs.FS) []string {
	return slices.DeleteFunc(tablesIn(t, fs), func(name string) bool {
		info, err := fs.Stat(name)
		must(t, err)
		return info.Size() <= 8<<10
	})
}

// liveTables stops compactions until the store's next tick, and returns its tables.
func liveTables(t *testing.T, s *Store) []pebble.SSTableInfo {
	s.sorted.SetTight(false, true)
	for s.sorted.DB.Metrics().Compact.NumInProgress > 0 {
		runtime.Gosched()
	}
	levels, err := s.sorted.DB.SSTables()
	must(t, err)
	return slices.Concat(levels...)
}

func tablePath(table pebble.SSTableInfo) string {
	return fmt.Sprintf("data/rows/%s.sst", table.BackingSSTNum)
}

// readLayered reads all keys, of which each must be current or unreadable, and returns the unreadable ones.
func readLayered(t *testing.T, s *Store, want map[int]string) (unreadable []int) {
	t.Helper()
	for i := range layeredKeys {
		p, key := layeredKey(i)
		if _, err := s.Row(refOf(p, key)); errors.Is(err, ErrUnreadable) {
			unreadable = append(unreadable, i)
		} else if got := get(t, s, p, key, 0); got != want[i] && (want[i] != "" || strings.Contains(got, "value")) {
			t.Fatalf("%s is %.20q, want %.20q", key, got, want[i])
		}
	}
	return unreadable
}

// repair reads the whole sorted store, removes the corrupt blocks, and makes up for the holes as far as the store can.
func repair(t *testing.T, s *Store) {
	t.Helper()
	for range 4 {
		_ = s.sorted.DB.Compact(context.Background(), []byte{0}, []byte{0xFF}, false) // it meets one block at a time
		must(t, s.sorted.Repair(s.wal.CheckSpace, nil))
	}
	for range 3 {
		for more := true; more; {
			var err error
			more, err = s.Maintain(256)
			must(t, errors.Join(err, s.EndTick()))
		}
	}
	if err := s.sorted.DB.Compact(context.Background(), []byte{0}, []byte{0xFF}, false); err != nil {
		t.Fatalf("a compaction still fails: %v", err)
	}
}

// Wherever bits flip in the tables, the corrupt blocks go. No key that was readable is lost, no older version comes
// back, and a lost key is unreadable, across restarts, until its hole is closed.
func TestCorruptBlocksAreRemoved(t *testing.T) {
	clean, want := layered(t)
	withHoles := 0
	for seed := range uint64(repeats(100, 20)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 5))
			fs := clean.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
			for range 1 + seed%3 {
				paths := tablesIn(t, fs)
				flip(t, fs, paths[rng.IntN(len(paths))], rng)
			}
			o := testOptions(fs, 9, EverySec)
			s, err := Open(o)
			if errors.Is(err, ErrUnreadable) {
				return // the clocks are lost
			}
			must(t, err)
			before := readLayered(t, s, want)
			repair(t, s)
			must(t, s.Close())

			s = mustOpen(t, o)
			repair(t, s)
			lost := readLayered(t, s, want)
			for _, i := range lost {
				if _, found := slices.BinarySearch(before, i); !found && want[i] != "" {
					t.Fatalf("key %d was readable before the block was removed", i)
				}
				if p, key := layeredKey(i); want[i] != "" {
					s.Put(refOf(p, key), stringRow(s, p, want[i]), nil)
				}
			}
			open, generation := s.Holes.Open()
			withHoles += min(1, len(open))
			for _, p := range open {
				if err := s.Scan(p, 0, func(Row) bool { return true }); !errors.Is(err, causal.ErrHole) {
					t.Fatalf("a scan over a hole: %v", err)
				}
				must(t, s.Holes.Close(p, generation))
			}
			awaitRecounts(t, s)
			if lost := readLayered(t, s, want); len(lost) > 0 || s.Count(0, 0)+s.Count(1, 0) != int64(len(want)) {
				t.Fatalf("unreadable: %v; %d and %d keys of %d", lost, s.Count(0, 0), s.Count(1, 0), len(want))
			}
			must(t, s.Close())
		})
	}
	if withHoles == 0 {
		t.Error("no flip hit a block of rows")
	}
}

func stringRow(s *Store, p ring.Partition, value string) causal.Row {
	dot := causal.Dot{Actor: slices.Collect(s.Replica(p).Clock.Entries())[0].Actor, Seq: 1}
	return causal.Row{
		Versions: []causal.Version{{Dot: dot, Kind: causal.KindString, Payload: []byte(value)}},
		Vector:   causal.Vector{dot},
	}
}

// A store that has all its rows in memory needs no other node, even if a whole table with the clocks is lost.
func TestRowsInMemoryReplaceCorruptBlocks(t *testing.T) {
	clean, want := layered(t)
	for seed := range uint64(repeats(30, 9)) {
		rng := rand.New(rand.NewPCG(seed, 6))
		fs := clean.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
		o := testOptions(fs, 9, EverySec)
		o.CacheBytes = 1
		s := mustOpen(t, o)
		tables := liveTables(t, s)
		name := tablePath(tables[rng.IntN(len(tables))])
		info, err := fs.Stat(name)
		must(t, err)
		flipBit(t, fs, name, []int64{0, rng.Int64N(info.Size()), info.Size() - 1 - rng.Int64N(900)}[seed%3], rng)
		s.sorted.Suspect(name)
		s.sorted.SetTight(false, false)
		repair(t, s)
		settle(t, s, func() bool { return len(s.sorted.Holes.Spans()) == 0 })
		must(t, s.Close())
		s = mustOpen(t, o)
		if lost := readLayered(t, s, want); len(lost) > 0 {
			t.Fatalf("seed %d: unreadable: %v", seed, lost)
		}
		must(t, s.Close())
	}
}

// holed opens a store with a corrupt block among the rows of partition 0. Until RaiseFormat, the block stays.
func holed(t *testing.T) *Store {
	fs := filled(t)
	for _, name := range largeTablesIn(t, fs) {
		info, err := fs.Stat(name)
		must(t, err)
		flipBit(t, fs, name, info.Size()/2, rand.New(rand.NewPCG(1, 1)))
	}
	return mustOpen(t, testOptions(fs, 2, EverySec))
}

// An earlier release would take the rows in a hole for absent.
func TestCorruptBlocksStayInAnEarlierFormat(t *testing.T) {
	s := holed(t)
	must(t, s.sorted.Repair(s.wal.CheckSpace, nil))
	if s.Holes.Intact(0) || len(s.sorted.Holes.Spans()) > 0 {
		t.Error("the block was removed")
	}
	must(t, s.Close())
}

// Neither a peer nor a backup may mistake the remaining rows for a complete replica.
func TestHolesAreNotPassedOn(t *testing.T) {
	s := holed(t)
	early, err := s.TakeSnapshot(0)
	must(t, err)
	must(t, s.RaiseFormat(ring.Level4))
	if err := s.Log(0, nil, 0, func(LogEntry) bool { return true }); !errors.Is(err, ErrUnreadable) {
		t.Fatalf("reading the corrupt log: %v", err)
	}
	repair(t, s)
	late, err := s.TakeSnapshot(0)
	must(t, err)
	for _, snapshot := range []*Snapshot{early, late} {
		for err = nil; err == nil; {
			_, _, err = snapshot.Next()
		}
		if err == io.EOF {
			t.Error("a snapshot omits the lost rows")
		}
		snapshot.Close()
	}
	entries := 0
	must(t, s.Log(0, nil, 0, func(LogEntry) bool { entries++; return true }))
	trimmed := s.Replica(0).Watermark
	if len(trimmed) != 1 || trimmed[0].Seq == 2000 || int(trimmed[0].Seq)+entries != 2000 {
		t.Errorf("%d log entries above the watermark %v, want all of 2000 that follow the block", entries, trimmed)
	}
	for done := false; !done; {
		done, err = s.Drop(0)
		must(t, err)
	}
	must(t, s.Create(0))
	if !s.Holes.Intact(0) {
		t.Error("a new replica has the holes of the dropped one")
	}
	must(t, s.Close())
}

// Pebble reports these failures as plain errors, which would keep a node from starting over.
func TestFlippedBitsInPebblesOwnFilesAreCorruption(t *testing.T) {
	clean, want := layered(t)
	s := mustOpen(t, testOptions(clean, 8, EverySec))
	must(t, errors.Join(s.sorted.DB.Compact(context.Background(), []byte{0}, []byte{0xFF}, false), s.Close()))
	rng := rand.New(rand.NewPCG(1, 7))
	for i := range repeats(80, 20) {
		fs := clean.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
		names, err := fs.List("data/rows")
		must(t, err)
		slices.Sort(names)
		for _, name := range names {
			if strings.HasPrefix(name, []string{"MANIFEST", "OPTIONS"}[i%2]) {
				flip(t, fs, "data/rows/"+name, rng)
			}
		}
		o := testOptions(fs, 9, EverySec)
		o.OnlyCopy = true
		s, err := Open(o)
		if i%2 == 0 && (errors.Is(err, ErrUnreadable) || errors.Is(err, ErrWouldLose)) {
			continue
		}
		must(t, err)
		if lost := readLayered(t, s, want); len(lost) > 0 {
			t.Fatalf("unreadable: %v", lost)
		}
		must(t, s.Close())
	}
}

func TestASweepGoesOnAfterAHole(t *testing.T) {
	fs, _ := layered(t)
	for _, name := range largeTablesIn(t, fs) {
		flipBit(t, fs, name, 5000, rand.New(rand.NewPCG(1, 1)))
	}
	o := testOptions(fs, 9, EverySec)
	s := mustOpen(t, o)
	repair(t, s)
	must(t, closeSpilled(s))
	s = mustOpen(t, o)
	if !s.Holes.has(0) {
		t.Fatal("no flip hit a block of rows")
	}
	s.Flush(0, s.Replica(0).Next(), new(s.Replica(0).Clock.Clone()))
	for i := 0; i < layeredKeys; i += 2 { // leave only the rows on disk
		s.rows.Forget(s.replicas.of(0).rows, format.AppendRow(nil, refOf(layeredKey(i))))
	}
	for len(s.sweeps) > 0 {
		if _, err := s.Maintain(16); !errors.Is(err, causal.ErrHole) {
			must(t, err)
		}
		must(t, s.EndTick())
	}
	left := 0
	_ = s.Scan(0, 0, func(Row) bool { left++; return true }) // it reports the hole
	if left > 0 {
		t.Errorf("%d flushed rows are left", left)
	}
	must(t, s.Close())
}
