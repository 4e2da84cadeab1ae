package format1_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"shoal/engine"
	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/format1"
	"shoal/engine/wal"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// beforeWrite calls hook before each operation that changes the file system, and fails the operation with its error.
// Taking and releasing the lock does not count.
func beforeWrite(disk vfs.FS, hook func(errorfs.Op) error) vfs.FS {
	return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsRead || op.Kind == errorfs.OpLock || op.Kind == errorfs.OpFileClose {
			return nil
		}
		return hook(op)
	}))
}

func TestMigrationKeepsEverything(t *testing.T) {
	for _, batch := range []int{1 << 20, 1 << 10} { // the small batch holds a part of one slot
		disk := goldenTree(t).mount(t)
		must(t, format1.MigrateInBatches(disk, dir, batch))
		if needed, err := format1.Needed(disk, dir); needed || err != nil {
			t.Fatalf("Needed after the migration: %v, %v", needed, err)
		}
		if x := readTree(t, disk); !x.equal(x.original()) {
			t.Errorf("temporary files are left: %q", slices.Sorted(maps.Keys(x)))
		}
		wantGolden(t, disk)
		wantGolden(t, disk)
	}
}

// Every state that kill -9 or a power cut can leave opens with all data. Until the run file changes, the first release
// finds its files untouched.
func TestCrashAtEveryPoint(t *testing.T) {
	golden := goldenTree(t)
	disk := golden.mount(t)
	rng := rand.New(rand.NewPCG(1, 1))
	var mu sync.Mutex
	var crashes []*vfs.MemFS
	crash := func(errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		for _, unsyncedKept := range []int{0, 50, 100} {
			crashes = append(crashes, disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsyncedKept, RNG: rng}))
		}
		return nil
	}
	must(t, migrate(beforeWrite(disk, crash)))
	must(t, crash(errorfs.Op{}))

	var seen []tree
	byFormat := map[byte]int{}
	for i, crashed := range crashes {
		x := readTree(t, crashed)
		if slices.ContainsFunc(seen, x.equal) {
			continue
		}
		seen = append(seen, x)
		byFormat[x["run"][0]]++
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			if x["run"][0] == 1 && !x.original().equal(golden) {
				t.Error("the files of the first release changed before the commit")
			}
			wantGolden(t, crashed)
		})
	}
	if len(byFormat) != 3 {
		t.Errorf("want crashes before, during and after the switch, got these by run format: %v", byFormat)
	}
}

// The first release may run again after a crash, so what was staged before is stale.
func TestStagedFilesOfAnEarlierAttemptAreDiscarded(t *testing.T) {
	disk := goldenTree(t).mount(t)
	must(t, disk.MkdirAll(dir+"/log.migrating", 0o700))
	must(t, files.Replace(disk, dir+"/log.migrating", wal.Name(99), []byte("stale")))
	must(t, migrate(disk))
	if _, kept := readTree(t, disk)["log/"+wal.Name(99)]; kept {
		t.Error("a stale segment became part of the log")
	}
}

func TestDiskFillsAtEveryPoint(t *testing.T) {
	golden := goldenTree(t)
	for limit := int64(0); ; limit++ {
		disk := golden.mount(t)
		var writes atomic.Int64
		err := migrate(beforeWrite(disk, func(op errorfs.Op) error {
			takesSpace := op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpMkdirAll
			if takesSpace && writes.Add(1) > limit {
				return syscall.ENOSPC
			}
			return nil
		}))
		if err == nil {
			return
		}
		x := readTree(t, disk)
		if !errors.Is(err, files.ErrFull) || x["run"][0] == 1 && !x.original().equal(golden) {
			t.Fatalf("after %d writes: %v; files: %q", limit, err, slices.Sorted(maps.Keys(x)))
		}
		wantGolden(t, disk)
	}
}

type nearlyFull struct{ vfs.FS }

func (nearlyFull) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 10 << 20}, nil
}

func TestTooLittleSpaceIsRefusedBeforeTheCopy(t *testing.T) {
	golden := goldenTree(t)
	disk := golden.mount(t)
	err := migrate(nearlyFull{disk})
	if !errors.Is(err, files.ErrFull) || !strings.Contains(err.Error(), "10 MiB are free and 33 MiB are needed") {
		t.Errorf("got %v", err)
	}
	if !readTree(t, disk).equal(golden) {
		t.Error("the directory changed")
	}
}

// wantRefused checks that a migration is needed, is refused as corrupt, and does not write.
func wantRefused(t *testing.T, disk vfs.FS, cause string) {
	t.Helper()
	watched := beforeWrite(disk, func(op errorfs.Op) error {
		t.Errorf("%s was written to", op.Path)
		return nil
	})
	if needed, err := format1.Needed(watched, dir); !needed || err != nil {
		t.Fatalf("Needed: %v, %v", needed, err)
	}
	err := migrate(watched)
	if !errors.Is(err, format1.ErrCorrupt) || errors.Is(err, engine.ErrUnreadable) ||
		!strings.Contains(err.Error(), cause) {
		t.Errorf("got %v, want an error about %s", err, cause)
	}
}

func TestCorruptDirectoryIsRefusedUntouched(t *testing.T) {
	golden := goldenTree(t)
	for _, c := range []struct {
		pattern, cause string
		remove         bool
	}{
		{"rows/*.sst", "", false},
		{"rows/*.sst", "the sorted store", true},
		{"rows/MANIFEST*", "the sorted store", true},
		{"log/*", "the log", false},
		{"meta/*", " file is corrupt", false},
	} {
		names := slices.DeleteFunc(golden.matching(c.pattern), func(name string) bool {
			_, live := firstRecord(golden, name)
			return path.Dir(name) == "log" && !live
		})
		if strings.Contains(c.pattern, "MANIFEST") {
			names = names[len(names)-1:] // the others are obsolete
		}
		if len(names) == 0 {
			t.Fatalf("no file matches %s", c.pattern)
		}
		for _, name := range names {
			t.Run(fmt.Sprint(name, " removed=", c.remove), func(t *testing.T) {
				x := maps.Clone(golden)
				x[name] = bytes.Clone(x[name])
				if c.remove {
					delete(x, name)
				} else {
					x[name][10] ^= 1
				}
				wantRefused(t, x.mount(t), c.cause)
			})
		}
	}
}

// firstRecord returns the first record of a segment. A recycled segment that was not written to has none.
func firstRecord(x tree, name string) (wal.Record, bool) {
	segment, _ := wal.ParseName(path.Base(name))
	return wal.RecordAt(x[name], 0, segment)
}

// appendRecord adds a record with this body to the log, without its last cut bytes.
func appendRecord(x tree, body []byte, cut int) {
	names := slices.DeleteFunc(x.matching("log/*"), func(name string) bool {
		_, live := firstRecord(x, name)
		return !live
	})
	name := names[len(names)-1]
	segment, _ := wal.ParseName(path.Base(name))
	var last wal.Record
	for rec, ok := firstRecord(x, name); ok; rec, ok = wal.RecordAt(x[name], rec.End(), segment) {
		last = rec
	}
	record := append(make([]byte, wal.HeaderSize), body...)
	wal.SealDurable(record, segment, last.Seq+1)
	x[name] = append(x[name][:last.End():last.End()], record[:len(record)-cut]...)
}

func TestTornRecordAfterKill(t *testing.T) {
	for _, torn := range []bool{false, true} {
		x := goldenTree(t)
		if torn {
			appendRecord(x, make([]byte, 100), 50)
		}
		disk := x.mount(t)
		must(t, format1.MarkKilled(disk, dir, boot))
		s := start(t, disk)
		if s.TailMayBeLost() != torn {
			t.Errorf("torn record: %v, but TailMayBeLost: %v", torn, s.TailMayBeLost())
		}
		must(t, s.Close())
		wantGolden(t, disk)
	}
}

func TestUnusableRunFile(t *testing.T) {
	x := goldenTree(t)
	x["run"][3] ^= 1
	wantGolden(t, x.mount(t))
	delete(x, "run")
	wantGolden(t, x.mount(t))
}

func TestRestampedDirectory(t *testing.T) {
	x := goldenTree(t)
	x["shoal"] = nil
	disk := x.mount(t)
	must(t, format1.Restamp(disk, dir))
	wantGolden(t, disk)

	emptySnapshot := append(make([]byte, 8), 2, 1, 0, 2, 1, 0, 0, 1)
	appendRecord(x, format.AppendBlocked(nil, format.EntryDrop, 0, nil, emptySnapshot), 0)
	disk = x.mount(t)
	must(t, format1.Restamp(disk, dir))
	wantRefused(t, disk, "erased 1 partitions")
}

func TestRunningNodeIsNotMigrated(t *testing.T) {
	golden := goldenTree(t)
	disk := golden.mount(t)
	lock, err := pebble.LockDirectory(dir+"/rows", disk)
	must(t, err)
	defer lock.Close()
	if err := migrate(disk); err == nil || !strings.Contains(err.Error(), "in use by another process") {
		t.Errorf("got %v", err)
	}
	if !readTree(t, disk).equal(golden) {
		t.Error("the directory changed")
	}
}

// The first release was killed during its first start, before it had created the sorted store or joined a cluster.
func TestDirectoryWithoutData(t *testing.T) {
	for _, x := range []tree{{}, {"run": goldenTree(t)["run"]}} {
		s := start(t, x.mount(t))
		if !s.Empty() {
			t.Error("the store is not empty")
		}
		must(t, s.Close())
	}
}
