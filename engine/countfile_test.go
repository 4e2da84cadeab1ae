package engine

import (
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"shoal/engine/files"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/golden"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const savedCountsPath = "data/" + countsDir + "/saved" + files.CountsSuffix

// countingOptions makes even a small store save its counts, and write its deadlines to files.
func countingOptions(disk vfs.FS, clock *int64) Options {
	o := testOptions(disk, 1, EverySec)
	o.scanAtMost, o.heapChanges = -1, 8
	o.Now = func() int64 { return *clock }
	return o
}

// scanned reports whether Open has scanned a store whose rows fit into memory.
func scanned(s *Store) bool { return s.rows.Complete() }

// After any history of writes, deletions, expiries, flushes, drops, stops and crashes the counters are those that a
// reading of all rows gives, wherever Open had them from.
func TestCountsAreExactAfterStopsAndCrashes(t *testing.T) {
	stops, crashes := 0, 0
	for seed := range uint64(repeats(12, 3)) {
		rng := rand.New(rand.NewPCG(seed, 21))
		fs, now := vfs.NewCrashableMem(), int64(1000)
		o := countingOptions(fs, &now)
		o.Random = rng.Uint32
		if seed%2 == 0 {
			tiny(&o)
		}
		s := mustOpen(t, o)
		must(t, s.RaiseFormat([]ring.Level{ring.Level4, ring.Level4, ring.Level2}[seed%3]))
		must(t, s.Create(0))
		for range 12 {
			for range rng.IntN(150) {
				step(t, s, rng, now)
				now += int64(rng.IntN(3))
				stepAside(t, s, rng, now)
			}
			switch rng.IntN(4) {
			case 0, 1:
				crashed, _ := crashClone(fs, rng)
				must(t, s.Close())
				fs, o.FS = crashed, crashed
				if s = mustOpen(t, o); !scanned(s) {
					crashes++
				}
			case 2:
				must(t, closeSpilled(s))
				s = mustOpen(t, o)
			default:
				must(t, s.Close())
				if s = mustOpen(t, o); scanned(s) {
					t.Fatal("the counters of a clean stop were not used")
				}
				stops++
			}
			checkCounts(t, s, 0, now)
		}
		for range 100 {
			now += 10
			checkCounts(t, s, 0, now)
		}
		must(t, s.Close())
	}
	if stops < repeats(20, 5) || crashes < repeats(30, 5) {
		t.Fatalf("saved counts were used after %d stops and %d crashes", stops, crashes)
	}
}

// stepAside sometimes does one of the things that a node does between writes.
func stepAside(t *testing.T, s *Store, rng *rand.Rand, now int64) {
	switch rng.IntN(20) {
	case 0, 1:
		must(t, s.EndTick())
		s.Recycle()
	case 2:
		_, err := s.Maintain(1 + rng.IntN(5))
		must(t, err)
	case 3:
		s.Count(0, now)
	case 4: // so that the log goes round
		set(t, s, 0, fmt.Sprint("large", rng.IntN(3)), string(make([]byte, 30_000)), 0)
	case 5, 6:
		set(t, s, 0, fmt.Sprint("session", rng.IntN(40)), string(make([]byte, rng.IntN(9))), now+rng.Int64N(900))
	case 7:
		if rng.IntN(20) > 0 {
			return
		}
		dropped, err := s.Drop(0)
		must(t, err)
		if dropped {
			must(t, s.Create(0))
		}
	}
}

// After a power failure, Open reads the rows that the end of the log replaces, and no others.
func TestOpenAfterACrashDoesNotReadTheData(t *testing.T) {
	fs, now := vfs.NewCrashableMem(), int64(1000)
	o := countingOptions(fs, &now)
	o.LogBytes, o.heapChanges = 256<<10, 500
	s := mustOpen(t, o)
	must(t, s.Create(0))
	const keys = 30_000 // a full log holds about 7,000, however late the checkpoints are
	for i := range keys {
		set(t, s, 0, fmt.Sprint("key", i), "v", 5000+int64(i))
		if i%50 == 0 {
			must(t, s.EndTick())
		}
	}
	for i := range 20 {
		set(t, s, 0, fmt.Sprint("key", i), "lasts", 0)
	}
	must(t, s.EndDurably())
	o.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if loaded := s.replicas.of(0).rows.Len(); scanned(s) || loaded > keys/2 {
		t.Errorf("Open has loaded %d of %d rows", loaded, keys)
	}
	for now = 5019; now < 5000+keys; now++ {
		if got, want := s.Count(0, now), keys-(now-5019); got != want {
			t.Fatalf("at %d: %d keys, want %d", now, got, want)
		}
	}
}

// halfExpiring returns a closed store with 50 keys, of which 25 expire from 2000 on.
func halfExpiring(t *testing.T, now *int64) (*vfs.MemFS, Options) {
	disk := vfs.NewMem()
	o := countingOptions(disk, now)
	s := mustOpen(t, o)
	must(t, s.Create(0, 9))
	for i := range int64(50) {
		set(t, s, 0, fmt.Sprint("key", i), "v", i%2*(2000+i))
	}
	must(t, s.EndTick())
	for s.stats.timeline.Busy() {
		synctest.Wait()
		s.stats.timeline.Tend()
	}
	must(t, s.Close())
	return disk, o
}

// Open counts the rows if the saved counts are missing, corrupt, or not valid for its log.
func TestCountersThatCannotBeUsedCostAScan(t *testing.T) {
	replace := func(t *testing.T, disk vfs.FS, path string, b []byte) {
		must(t, files.Replace(disk, disk.PathDir(path), disk.PathBase(path), b))
	}
	flipIn := func(t *testing.T, disk *vfs.MemFS, path string) {
		b := content(t, disk, path)
		b[len(b)/2] ^= 0x10
		replace(t, disk, path, b)
	}
	aRun := func(t *testing.T, disk vfs.FS) string {
		names, err := disk.List("data/" + countsDir)
		must(t, err)
		for _, name := range names {
			if !strings.HasPrefix(name, "saved") {
				return "data/" + countsDir + "/" + name
			}
		}
		t.Fatal(fs.ErrNotExist)
		return ""
	}
	for name, spoil := range map[string]func(*testing.T, *vfs.MemFS, Options){
		"intact":        func(*testing.T, *vfs.MemFS, Options) {},
		"missing":       func(t *testing.T, disk *vfs.MemFS, _ Options) { must(t, disk.Remove(savedCountsPath)) },
		"corrupt":       func(t *testing.T, disk *vfs.MemFS, _ Options) { flipIn(t, disk, savedCountsPath) },
		"a missing run": func(t *testing.T, disk *vfs.MemFS, _ Options) { must(t, disk.Remove(aRun(t, disk))) },
		"a corrupt run": func(t *testing.T, disk *vfs.MemFS, _ Options) { flipIn(t, disk, aRun(t, disk)) },
		"older than a checkpoint": func(t *testing.T, disk *vfs.MemFS, o Options) {
			old := content(t, disk, savedCountsPath)
			s := mustOpen(t, o)
			set(t, s, 0, "key1", "v", 2500)
			must(t, closeSpilled(s))
			replace(t, disk, savedCountsPath, old)
		},
		"an earlier release has run": func(t *testing.T, disk *vfs.MemFS, o Options) {
			last, _, err := readRun(disk, o.Dir)
			must(t, err)
			last.counted = false
			must(t, writeRun(disk, o.Dir, last))
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				now := int64(1000)
				disk, o := halfExpiring(t, &now)
				spoil(t, disk, o)
				s := mustOpen(t, o)
				defer func() { must(t, s.Close()) }()
				if scanned(s) != (name != "intact") {
					t.Errorf("scanned: %v", scanned(s))
				}
				for ; now < 3000; now += 25 {
					checkCounts(t, s, 0, now)
				}
			})
		})
	}
}

// A checkpoint omits a row that is rewritten in a newer segment. The state of that row before the rewrite is then
// nowhere, so counts from between the checkpoint's mark and the rewrite cannot be continued.
func TestCountsOlderThanAnOmittedRowAreRefused(t *testing.T) {
	disk, now := vfs.NewMem(), int64(1000)
	o := countingOptions(disk, &now)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	set(t, s, 0, "key", "first", 0)
	must(t, s.Close())
	old := content(t, disk, savedCountsPath)

	s = mustOpen(t, o)
	set(t, s, 0, "key", "second", 0)
	must(t, s.EndTick())
	s.checkpoint = s.newCheckpoint(s.ends[0].segment)
	s.endCheckpoints()
	must(t, s.Close())
	must(t, files.Replace(disk, disk.PathDir(savedCountsPath), disk.PathBase(savedCountsPath), old))
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	checkCounts(t, s, 0, now)
}

// A log that lost records comes to the same sequence again by another way: the counters of the first are not used.
func TestCountersOfWhatTheLogLost(t *testing.T) {
	fs, now := vfs.NewCrashableMem(), int64(1)
	o := countingOptions(fs, &now)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for i := range 20 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		must(t, s.EndDurably())
	}
	must(t, s.Close())
	last := s.wal.Seq()
	b := content(t, fs, onlySegment)
	b[bytes.Index(b, []byte("key10"))] ^= 1
	must(t, files.Replace(fs, "data/log", wal.Name(1), b))
	s = mustOpen(t, o)
	if s.wal.Seq() >= last {
		t.Fatal("the log has lost no record")
	}
	for s.wal.Seq() < last {
		set(t, s, 0, "one", "v", 0)
		must(t, s.EndDurably())
	}
	o.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	checkCounts(t, s, 0, 1)
}

// Open makes garbage collection walk only the partitions that may have some.
func TestOpenAsksForNoWalkOfLastingRows(t *testing.T) {
	now := int64(1000)
	o := countingOptions(vfs.NewMem(), &now)
	s := mustOpen(t, o)
	must(t, s.Create(0, 1))
	set(t, s, 0, "key", "v", 0)
	set(t, s, 1, "key", "v", 2000)
	must(t, closeSpilled(s))
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	lasting, expiring := &s.replicas.of(0).dead, &s.replicas.of(1).dead
	if lasting.needsWalk(3000, causal.Frontier{}) || !expiring.needsWalk(3000, causal.Frontier{}) {
		t.Errorf("walks are due at %d and %d", lasting.walkAt, expiring.walkAt)
	}
}

func sampleCounts() *savedCounts {
	return &savedCounts{seq: 7, settled: 1_700_000_000_000, lastAccount: 3, partitions: []savedPartition{
		{p: 5, sweeps: true, counts: counts{
			rows: 20, bytes: 900, data: 800, inert: 4, tombstones: 2, account: 3, liveCounts: liveCounts{6, 12, -77},
			values: map[int]int64{2: 1}, fieldTTLs: byDatabase{2: 9}, conflicts: byDatabase{0: 1, 15: 3},
			databases: map[int]*liveCounts{2: {1, 9, 1 << 44}},
		}},
		{p: 300},
	}}
}

// Counts of this version are read, and those of any other are refused.
func TestSavedCountsRoundTrip(t *testing.T) {
	b := sampleCounts().append(nil)
	for _, form := range golden.Open(t, "testdata/counts.golden").Forms("counts", b) {
		got, err := decodeCounts(form)
		if current := form[0] == b[0]; current && !reflect.DeepEqual(got, sampleCounts()) || !current && err == nil {
			t.Errorf("got %+v, %v", got, err)
		}
	}
	for n := range b {
		if _, err := decodeCounts(b[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
	if _, err := decodeCounts(append(b, 6)); err == nil {
		t.Error("bytes after the last partition are accepted")
	}
}
