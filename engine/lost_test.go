package engine

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"shoal/engine/files"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// consistent checks that the replica's rows match its clock: every dot of the clock is in its row, or a later dot of
// the same key is. wrote holds everything that was written.
func consistent(t *testing.T, s *Store, wrote map[causal.Dot]string) {
	t.Helper()
	r := s.Replica(0)
	rows := map[string]causal.Row{}
	must(t, s.Scan(0, 0, func(row Row) bool {
		must(t, row.Err)
		rows[string(row.Key)] = row.State
		for _, v := range row.State.Versions {
			if !r.Clock.Contains(v.Dot) {
				t.Fatalf("%q has %v, which the clock does not", row.Key, v.Dot)
			}
		}
		return true
	}))
	for d, key := range wrote {
		if row := rows[key]; r.Clock.Contains(d) && row.Find(d) == nil && !row.Vector.Covers(d) {
			t.Fatalf("the clock has %v, and %q does not", d, key)
		}
	}
	must(t, s.Log(0, nil, 0, func(e LogEntry) bool {
		if !r.Clock.Contains(e.Dot) {
			t.Fatalf("the log has %v, which the clock does not", e.Dot)
		}
		return true
	}))
}

// With corruption anywhere in the log, even where a checkpoint depends on it, Open succeeds and the clock, rows and log
// agree. They still agree after an immediate crash, after writes and after the next Open.
func TestCorruptionOfALogThatCheckpointsRelyOn(t *testing.T) {
	emptied, kept := 0, 0
	for seed := range uint64(repeats(30, 4)) {
		rng := rand.New(rand.NewPCG(seed, 41))
		fs := vfs.NewCrashableMem()
		o := testOptions(fs, 1, EverySec)
		o.Random = rng.Uint32
		tiny(&o)
		s := mustOpen(t, o)
		must(t, s.Create(0, 1))
		wrote := map[causal.Dot]string{}
		write := func(s *Store) {
			for range 1 + rng.IntN(10) {
				key := fmt.Sprint("key", rng.IntN(1500))
				wrote[set(t, s, 0, key, strings.Repeat("v", rng.IntN(500)), 0)] = key
			}
			must(t, s.EndTick())
		}
		for range 300 + rng.IntN(400) {
			write(s)
			if rng.IntN(8) == 0 {
				_, err := s.Maintain(64)
				must(t, err)
			}
		}
		for s.checkpoint != nil && rng.IntN(200) > 0 { // often wait until the checkpoint has ended, and a little more
			_, err := s.Maintain(64)
			must(t, err)
		}
		write(s)
		must(t, s.Sync())
		write(s)
		must(t, s.Sync())
		crashed := fs.CrashClone(vfs.CrashCloneCfg{})
		must(t, s.Close())
		nums, err := wal.List(crashed, "data/log")
		must(t, err)
		nums = slices.DeleteFunc(nums, func(n uint32) bool {
			info, err := crashed.Stat(s.wal.Path(n))
			must(t, err)
			return n <= s.rows.SpilledTo() || info.Size() == 0
		})
		if name := s.wal.Path(nums[0]); seed%2 == 0 { // a checkpoint depends on records near the beginning
			b := content(t, crashed, name)
			b[rng.IntN(min(len(b), 8000))] ^= 1 << rng.IntN(8)
			must(t, files.Replace(crashed, "data/log", wal.Name(nums[0]), b))
		} else {
			flip(t, crashed, s.wal.Path(nums[rng.IntN(len(nums))]), rng)
		}

		o.FS = crashed
		s = mustOpen(t, o)
		lost := s.Replica(0).Syncing
		if lost != s.Replica(1).Syncing || lost && (!s.Replica(0).Clock.IsZero() || s.Count(0, 0) != 0) {
			t.Fatalf("seed %d: %+v with %d rows", seed, s.Replica(0), s.Count(0, 0))
		}
		if lost {
			emptied++
		} else if _, aside := asideOf(t, crashed); aside {
			kept++
		}
		consistent(t, s, wrote)
		again := crashed.CrashClone(vfs.CrashCloneCfg{})
		must(t, s.Close())
		for _, disk := range []*vfs.MemFS{again, crashed} {
			o.FS = disk
			for range 3 {
				s = mustOpen(t, o)
				if s.Replica(0).Syncing != lost {
					t.Fatalf("seed %d: filling %v, was %v", seed, s.Replica(0).Syncing, lost)
				}
				consistent(t, s, wrote)
				for range 5 {
					write(s)
				}
				consistent(t, s, wrote)
				must(t, closeSpilled(s))
			}
		}
	}
	t.Logf("%d emptied, %d kept", emptied, kept)
	if !testing.Short() && (emptied == 0 || kept == 0) { // a few seeds need not have both
		t.Error("not every case was met")
	}
}

func asideOf(t *testing.T, fs *vfs.MemFS) (names []string, some bool) {
	t.Helper()
	names, err := fs.List("data/log")
	must(t, err)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, wal.CorruptSuffix) })
	slices.Sort(names)
	return names, len(names) > 0
}

// A replica whose snapshot is unreadable durably starts empty and needs a full sync. The others are unaffected.
func TestACorruptClock(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0, 1))
	for i := range 100 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		set(t, s, 1, fmt.Sprint("key", i), "v", 0)
	}
	must(t, closeSpilled(s))
	s = mustOpen(t, testOptions(fs, 2, EverySec))
	row := snapshotRow(0, s.replicas.of(0))
	row.value[len(row.value)-1] ^= 1
	must(t, s.sorted.DB.Set(row.name, row.value, pebble.NoSync))
	must(t, s.sorted.DB.Flush())
	d := set(t, s, 0, "key1", "w", 0) // and something in the log
	must(t, s.Close())

	s = mustOpen(t, testOptions(fs, 3, EverySec))
	check := func(rows int64) {
		t.Helper()
		r := s.Replica(0)
		if !r.Syncing || r.Clock.Contains(d) || s.Count(0, 0) != rows || s.Logged(0) != int(rows) ||
			s.Replica(1).Syncing || s.Count(1, 0) != 100 {
			t.Fatalf("%+v with %d rows, %d entries; the other has %d", r, s.Count(0, 0), s.Logged(0), s.Count(1, 0))
		}
		n := int64(0)
		must(t, s.Log(0, nil, 0, func(LogEntry) bool { n++; return true }))
		must(t, s.Scan(0, 0, func(Row) bool { n++; return true }))
		if n != 2*rows {
			t.Fatalf("%d rows and entries", n)
		}
	}
	check(0)
	crashed := fs.CrashClone(vfs.CrashCloneCfg{}) // right then
	set(t, s, 0, "new", "v", 0)
	check(1)
	must(t, s.Close())
	s = mustOpen(t, testOptions(fs, 4, EverySec))
	check(1)
	must(t, closeSpilled(s))
	s = mustOpen(t, testOptions(fs, 5, EverySec))
	check(1)
	must(t, s.Close())
	s = mustOpen(t, testOptions(crashed, 6, EverySec))
	check(0)
	must(t, s.Close())
}

// However many clocks are lost, one log line reports them.
func TestLostClocksAreLoggedOnce(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0, 1, 2))
	must(t, closeSpilled(s))
	s = mustOpen(t, testOptions(fs, 2, EverySec))
	for p := range ring.Partition(3) {
		row := snapshotRow(p, s.replicas.of(p))
		row.value[len(row.value)-1] ^= 1
		must(t, s.sorted.DB.Set(row.name, row.value, pebble.NoSync))
	}
	must(t, s.sorted.DB.Flush())
	must(t, s.Close())
	var out strings.Builder
	o := testOptions(fs, 3, EverySec)
	o.Log = slog.New(slog.NewTextHandler(&out, nil))
	s = mustOpen(t, o)
	must(t, s.Close())
	if strings.Count(out.String(), "replica metadata is lost") != 1 || !strings.Contains(out.String(), "replicas=3") {
		t.Fatal(out.String())
	}
}

// A snapshot in the log makes up for an unreadable one in the sorted store.
func TestACorruptClockThatTheLogHas(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0))
	for i := range 100 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
	}
	must(t, closeSpilled(s))
	s = mustOpen(t, testOptions(fs, 2, EverySec))
	row := snapshotRow(0, s.replicas.of(0))
	row.value[len(row.value)-1] ^= 1
	must(t, s.sorted.DB.Set(row.name, row.value, pebble.NoSync))
	must(t, s.sorted.DB.Flush())
	set(t, s, 0, "before", "v", 0)
	must(t, s.Renew(0))
	set(t, s, 0, "after", "v", 0)
	clock := s.Replica(0).Clock.Clone()
	must(t, s.Close())
	for i := range 2 {
		s = mustOpen(t, testOptions(fs, uint64(3+i), EverySec))
		if r := s.Replica(0); r.Syncing || !r.Clock.Equal(&clock) || s.Count(0, 0) != 102 || s.Logged(0) != 102 {
			t.Fatalf("%+v with %d rows and %d entries", r, s.Count(0, 0), s.Logged(0))
		}
		must(t, closeSpilled(s))
	}
}

// Corruption empties a store only once: later writes survive the next Open. If the record of the emptying is itself
// corrupt, the store is emptied again.
func TestAnEmptiedStoreStaysAsItIs(t *testing.T) {
	rng := rand.New(rand.NewPCG(0, 41))
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, EverySec)
	tiny(&o)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for range 600 {
		for range 5 {
			set(t, s, 0, fmt.Sprint("key", rng.IntN(1500)), strings.Repeat("v", rng.IntN(500)), 0)
		}
		must(t, s.EndTick())
		turned(t, s) // otherwise no checkpoint may depend on the log
	}
	settle(t, s, func() bool { return s.checkpoint == nil })
	set(t, s, 0, "key", "v", 0)
	must(t, s.EndTick())
	first, _ := s.wal.At(0)
	must(t, s.Close())
	corrupt := func(num uint32, at int) {
		t.Helper()
		b := content(t, fs, s.wal.Path(num))
		b[at] ^= 1
		must(t, files.Replace(fs, "data/log", wal.Name(num), b))
	}
	corrupt(first, 100)

	s = mustOpen(t, o)
	if r := s.Replica(0); !r.Syncing || !r.Clock.IsZero() {
		t.Fatalf("%+v", r)
	}
	emptied := s.wal.Segment()
	must(t, s.FullSync(0, false))
	for i := range 10 {
		set(t, s, 0, fmt.Sprint("filled", i), "v", 0)
		must(t, s.EndTick())
		must(t, s.Sync())
	}
	must(t, s.Close())
	for range 2 {
		s = mustOpen(t, o)
		if s.Replica(0).Syncing || s.Count(0, 0) != 10 || get(t, s, 0, "filled3", 0) != "v" {
			t.Fatalf("filling: %v, %d rows", s.Replica(0).Syncing, s.Count(0, 0))
		}
		must(t, s.Close())
	}

	corrupt(emptied, wal.HeaderSize)
	s = mustOpen(t, o)
	if r := s.Replica(0); !r.Syncing || !r.Clock.IsZero() || s.Count(0, 0) != 0 {
		t.Fatalf("%+v with %d rows", r, s.Count(0, 0))
	}
	must(t, s.Close())
}

// If the Open that finds corruption crashes at any point, the next Open reaches the same result. Here the only proof of
// the corruption is in segments that are then set aside, and a checkpoint had begun to preserve their dots.
func TestCrashesWhileOpenExaminesCorruption(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 43))
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, EverySec)
	tiny(&o)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	wrote := map[causal.Dot]string{}
	for i := 0; s.wal.Segments() < 3; i++ {
		key := fmt.Sprint("key", i)
		wrote[set(t, s, 0, key, strings.Repeat("v", 500), 0)] = key
		must(t, s.EndTick())
		must(t, s.Sync())
		turned(t, s)
	}
	_, end := s.wal.At(0)
	second, _ := s.wal.At(1)
	r := s.newCheckpoint(second)
	must(t, s.newSpiller().spill(&checkpoint{segments: r.segments, watermarks: r.watermarks, droppedAt: r.droppedAt}))
	corrupted := fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	b := content(t, corrupted, onlySegment)
	b[end-1] ^= 1
	must(t, files.Replace(corrupted, "data/log", wal.Name(1), b))

	var mu sync.Mutex
	var crashes []*vfs.MemFS
	o.FS = &hookFS{FS: corrupted, hook: func() {
		mu.Lock()
		defer mu.Unlock()
		crashes = append(crashes,
			corrupted.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100 * rng.IntN(2), RNG: rng}))
	}}
	s = mustOpen(t, o)
	clock := s.Replica(0).Clock.Clone()
	if !s.TailMayBeLost() || s.Replica(0).Syncing {
		t.Fatal("no corruption was found")
	}
	consistent(t, s, wrote)
	mu.Lock()
	all := crashes[:len(crashes):len(crashes)]
	mu.Unlock()
	must(t, s.Close())
	for _, crashed := range all {
		o.FS = crashed
		s := mustOpen(t, o)
		if !s.TailMayBeLost() || !s.Replica(0).Clock.Equal(&clock) {
			t.Fatalf("tail lost: %v, clock %v", s.TailMayBeLost(), slices.Collect(s.Replica(0).Clock.Entries()))
		}
		consistent(t, s, wrote)
		must(t, s.Close())
	}
}

// After a clean stop no record can be torn, so a last record that fails its checksum is corrupt, even without a later
// record to prove it.
func TestCorruptionOfTheLastRecordAfterACleanStop(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, Always)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for i := range 20 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		must(t, s.EndTick())
	}
	end := s.wal.End()
	must(t, s.Close())
	b := content(t, fs, onlySegment)
	b[end-1] ^= 1
	must(t, files.Replace(fs, "data/log", wal.Name(1), b))
	s = mustOpen(t, o)
	if s.Count(0, 0) != 19 || !s.TailMayBeLost() {
		t.Fatalf("%d keys, tail lost: %v", s.Count(0, 0), s.TailMayBeLost())
	}
	must(t, s.Close())
}

// After a clean stop, any intact record after a corrupt one proves that more was written. That holds whichever bit
// flipped, even one of the sequence number, and even if no record says that it was durable because none was fsynced
// before the stop.
func TestCorruptionInTheMiddleAfterACleanStop(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, No)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	must(t, s.EndTick())
	at := s.wal.End()
	for i := range 20 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		must(t, s.EndTick())
	}
	must(t, s.Close())
	b := content(t, fs, onlySegment)
	b[at+8] ^= 1 // the sequence
	must(t, files.Replace(fs, "data/log", wal.Name(1), b))
	s = mustOpen(t, o)
	if s.Count(0, 0) != 0 || !s.TailMayBeLost() {
		t.Fatalf("%d keys, tail lost: %v", s.Count(0, 0), s.TailMayBeLost())
	}
	must(t, s.Close())
}

// A torn tail is truncated once; the Open after a clean stop does not treat it as corruption.
func TestATornTailIsNotFoundAgain(t *testing.T) {
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, Always)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	set(t, s, 0, "key", "v", 0)
	must(t, s.EndTick())
	end := s.wal.End()
	set(t, s, 0, "torn", "v", 0)
	must(t, s.EndTick())
	o.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	torn := o.FS.(*vfs.MemFS)
	b := content(t, torn, onlySegment)
	b[end+wal.HeaderSize] ^= 1
	must(t, files.Replace(torn, "data/log", wal.Name(1), b))
	for range 3 {
		s = mustOpen(t, o)
		if _, aside := asideOf(t, torn); aside || s.TailMayBeLost() || s.Count(0, 0) != 1 {
			t.Fatalf("kept aside: %v, tail lost: %v, %d keys", aside, s.TailMayBeLost(), s.Count(0, 0))
		}
		must(t, s.Close())
	}
}

// If nothing was written after a checkpoint's own fsync, nothing proves the corruption. The log is truncated, and the
// dots that the checkpoint had already preserved are no longer entries.
func TestCorruptionThatOnlyACheckpointKnows(t *testing.T) {
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, EverySec)
	tiny(&o)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	wrote := map[causal.Dot]string{}
	for i := 0; s.wal.Segments() < 3; i++ {
		key := fmt.Sprint("key", i)
		wrote[set(t, s, 0, key, strings.Repeat("v", 500), 0)] = key
		must(t, s.EndTick())
		turned(t, s)
	}
	second, _ := s.wal.At(1)
	r := s.newCheckpoint(second)
	must(t, s.newSpiller().spill(&checkpoint{segments: r.segments, watermarks: r.watermarks, droppedAt: r.droppedAt}))
	corrupted := fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	b := content(t, corrupted, onlySegment)
	b[3000] ^= 1
	must(t, files.Replace(corrupted, "data/log", wal.Name(1), b))
	o.FS = corrupted
	s = mustOpen(t, o)
	if n := s.Count(0, 0); !s.TailMayBeLost() || n == 0 || n >= int64(len(wrote)) {
		t.Fatalf("tail lost: %v, %d rows", s.TailMayBeLost(), n)
	}
	consistent(t, s, wrote)
	must(t, s.Close())
}
