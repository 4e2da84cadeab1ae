package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"shoal/engine/format"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// settle gives background work turns until a checkpoint has ended, or none is under way.
func settle(t *testing.T, s *Store, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); runtime.Gosched() {
		_, err := s.Maintain(1000)
		must(t, err)
		must(t, s.EndTick())
		if done() {
			return
		}
	}
	t.Fatalf("background work does not come to an end: %+v", s.Stats())
}

// turned waits for the next segment if the current one is full. A segment keeps growing while the goroutine that
// prepares the next one gets no CPU.
func turned(t *testing.T, s *Store) {
	t.Helper()
	if s.wal.Full() {
		settle(t, s, func() bool { s.turn(); return !s.wal.Full() })
	}
}

// turnedOrRefuses is turned for a full disk, which the goroutine that prepares the next segment detects.
func turnedOrRefuses(t *testing.T, s *Store) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); s.wal.Full() && s.Full() == nil; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatal("there is no next segment, and writes are not refused")
		}
		s.turn()
	}
}

// Rows, log, counts and clock are right while most rows are out of memory and the log has rotated many times.
func TestDataLargerThanMemory(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 1<<20, 1<<20
	s := mustOpen(t, o)
	must(t, s.Create(0))
	rng := rand.New(rand.NewPCG(1, 5))
	m := &model{states: []state{{newest: map[string]causal.Dot{}, logged: map[causal.Dot]bool{}}}}
	const keys = 6000
	want := map[string]string{}
	for range repeats(1500, 500) {
		for range 20 {
			k := fmt.Sprint("key", rng.IntN(keys))
			v := strings.Repeat(k, 40+rng.IntN(20))
			d := set(t, s, 0, k, v, 0)
			want[k] = v
			if before, ok := m.last().newest[k]; ok {
				m.followed = append(m.followed, before)
			}
			m.last().write(k, d) // in place, because copying all keys is expensive
		}
		must(t, s.EndTick())
		turned(t, s)
		k := fmt.Sprint("key", rng.IntN(keys))
		if got := get(t, s, 0, k, 0); got != want[k] {
			t.Fatalf("%s reads %.20q, want %.20q", k, got, want[k])
		}
	}
	settle(t, s, func() bool { return s.checkpoint == nil })
	st := s.Stats()
	if st.Evicted == 0 || st.Spills < 5 || st.LogBytes > 2<<20 || st.MemoryBytes > 3<<20 {
		t.Errorf("%+v", st)
	}
	m.agrees(t, s, m.last())
	must(t, s.Close())
	s = mustOpen(t, o)
	m.agrees(t, s, m.last())
	if s.rows.Complete() {
		t.Error("everything is in memory")
	}
	must(t, s.Close())
}

// A row that is rewritten before its checkpoint never reaches the sorted store, however often the log rotates.
func TestFrequentlyWrittenRowsStayInTheLog(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, EverySec)
	o.LogBytes = 13 << 17
	s := mustOpen(t, o)
	must(t, s.Create(0))
	const keys = 100 // all of them are written within a quarter of the log
	want := map[string]string{}
	for i := range 20_000 {
		k := fmt.Sprint("key", i%keys)
		want[k] = strings.Repeat("v", 900) + fmt.Sprint(i)
		set(t, s, 0, k, want[k], 0)
		must(t, s.EndTick())
		turned(t, s)
	}
	settle(t, s, func() bool { return s.checkpoint == nil })
	if st := s.Stats(); st.Spills < 10 || st.SpilledRows > 2*keys || st.LogBytes > 2<<20 {
		t.Errorf("%+v", st)
	}
	for range 2 {
		for k, v := range want {
			if got := get(t, s, 0, k, 0); got != v {
				t.Fatalf("%s reads %.20q", k, got)
			}
		}
		must(t, s.Close())
		s = mustOpen(t, o)
	}
	must(t, s.Close())
}

// A flush of a partition that is mostly out of memory is swept too.
func TestAFlushOfRowsOutOfMemory(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.LogBytes, o.MemoryBytes = 512<<10, 256<<10
	s := mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	for i := range 3000 {
		set(t, s, 0, fmt.Sprint("key", i), strings.Repeat("v", 500), 0)
		if i%10 == 0 {
			must(t, s.EndTick())
		}
	}
	must(t, s.EndTick())
	dropped := s.Replica(0).Clock.Clone()
	set(t, s, 0, "kept", "v", 0)
	s.Flush(0, s.Replica(0).Next(), &dropped)
	for more := true; more; {
		var err error
		more, err = s.Maintain(100)
		must(t, err)
		must(t, s.EndTick())
	}
	if st := s.Stats(); st.Rows != 1 || s.Count(0, 0) != 1 || get(t, s, 0, "key5", 0) != "" ||
		get(t, s, 0, "kept", 0) != "v" {
		t.Fatalf("%+v", st)
	}
	n := 0
	must(t, s.Scan(0, 0, func(Row) bool { n++; return true }))
	if n != 1 {
		t.Fatalf("%d rows", n)
	}
}

// On a full disk, writes are refused before they have any effect, reads continue, and nothing is lost. The store
// recovers when space is freed.
func TestAFullDiskRefusesWritesAndRecovers(t *testing.T) {
	var full atomic.Bool
	mem := vfs.NewMem()
	disk := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() &&
			(op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpFilePreallocate) {
			return syscall.ENOSPC
		}
		return nil
	}))
	o := testOptions(disk, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 512<<10, 4<<20
	s := mustOpen(t, o)
	must(t, s.Create(0))
	value := strings.Repeat("v", 1000)
	write := func(i int) bool {
		if err := s.Full(); err != nil {
			if !errors.Is(err, ErrFull) {
				t.Fatal(err)
			}
			return false
		}
		set(t, s, 0, fmt.Sprint("key", i), value, 0)
		if err := s.EndTick(); err != nil && !errors.Is(err, ErrFull) { // it filled since the check; the tick is kept
			t.Fatal(err)
		}
		return true
	}
	full.Store(true)
	n := 0
	for write(n) {
		n++
		if n > 5000 {
			t.Fatal("a full disk takes everything")
		}
		turnedOrRefuses(t, s)
	}
	if n == 0 {
		t.Error("room in the segment was not used")
	}
	for i := range n {
		if get(t, s, 0, fmt.Sprint("key", i), 0) != value {
			t.Fatalf("key%d cannot be read", i)
		}
	}
	full.Store(false)
	deadline := time.Now().Add(20 * time.Second)
	for !write(n) {
		if time.Now().After(deadline) {
			t.Fatalf("writes are still refused: %v", s.Full())
		}
		_, err := s.Maintain(100)
		must(t, err)
		runtime.Gosched()
	}
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if got := s.Count(0, 0); got != int64(n+1) {
		t.Fatalf("%d keys of %d", got, n+1)
	}
}

// littleLeft is a disk that reports a given amount of free space.
type littleLeft struct {
	vfs.FS
	left atomic.Uint64
}

// Files that are created while space is low are not preallocated.
func (x *littleLeft) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := x.FS.OpenReadWrite(name, c, o...)
	return roomless{f, x}, err
}

type roomless struct {
	vfs.File
	disk *littleLeft
}

func (f roomless) Preallocate(at, n int64) error {
	if int64(f.disk.left.Load()) < n+(64<<20) {
		return syscall.ENOSPC
	}
	return f.File.Preallocate(at, n)
}

func (x *littleLeft) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: x.left.Load(), TotalBytes: 1 << 30, UsedBytes: 1<<30 - x.left.Load()}, nil
}

// Each time that a node starts on a full disk, it serves reads and refuses writes at once. It accepts writes again when
// there is space, and can still use the segments that it had prepared.
func TestAStartOnAFullDisk(t *testing.T) {
	disk := &littleLeft{FS: vfs.NewMem()}
	disk.left.Store(1 << 30)
	o := testOptions(disk, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 512<<10, 4<<20
	s := mustOpen(t, o)
	must(t, s.Create(0))
	set(t, s, 0, "k", "v", 0)
	must(t, s.EndTick())
	must(t, s.Close())
	disk.left.Store(uint64(o.ReserveBytes) + 100)
	await := func(full bool) {
		t.Helper()
		for deadline := time.Now().Add(20 * time.Second); errors.Is(s.Full(), ErrFull) != full; runtime.Gosched() {
			if time.Now().After(deadline) {
				t.Fatalf("full: %v", s.Full())
			}
			_, err := s.Maintain(1) // the next segment may be waiting for the checkpoint that Open began
			must(t, err)
		}
	}
	s = mustOpen(t, o)
	for i := 0; !errors.Is(s.Full(), ErrFull); i++ {
		if i == 10_000 {
			t.Fatal("room without end")
		}
		set(t, s, 0, "large", strings.Repeat("x", 1000), 0)
		must(t, s.EndTick())
		turnedOrRefuses(t, s)
	}
	must(t, s.Close())
	for range 5 {
		s = mustOpen(t, o)
		if s.Full() == nil {
			t.Fatal("a write would be taken")
		}
		if get(t, s, 0, "k", 0) != "v" {
			t.Fatal("cannot be read")
		}
		must(t, s.Close())
	}
	s = mustOpen(t, o)
	await(true)
	disk.left.Store(1 << 30)
	await(false)
	set(t, s, 0, "k", "w", 0)
	must(t, s.EndTick())
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if get(t, s, 0, "k", 0) != "w" {
		t.Fatal("lost")
	}
}

// A tick that met a full disk in spite of Full stays, and a later EndTick writes it.
func TestATickThatMetAFullDiskIsTriedAgain(t *testing.T) {
	var full atomic.Bool
	mem := vfs.NewMem()
	disk := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() && op.Kind == errorfs.OpFileWriteAt {
			return syscall.ENOSPC
		}
		return nil
	}))
	s := mustOpen(t, testOptions(disk, 1, EverySec))
	must(t, s.Create(0))
	full.Store(true)
	set(t, s, 0, "k", "v", 0)
	if err := s.EndTick(); !errors.Is(err, ErrFull) {
		t.Fatal(err)
	}
	full.Store(false)
	must(t, s.EndTick())
	must(t, s.Close())
	s = mustOpen(t, testOptions(mem, 2, EverySec))
	defer func() { must(t, s.Close()) }()
	if get(t, s, 0, "k", 0) != "v" {
		t.Fatal("lost")
	}
}

// While no more files can be opened, the log continues in its current segment. That does not count as a full disk.
func TestWritesGoOnWithoutFiles(t *testing.T) {
	var none atomic.Bool
	disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if none.Load() &&
			(op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpOpen || op.Kind == errorfs.OpOpenDir ||
				op.Kind == errorfs.OpReuseForWrite) {
			return syscall.EMFILE
		}
		return nil
	}))
	o := testOptions(disk, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 512<<10, 4<<20
	s := mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	none.Store(true)
	value := strings.Repeat("v", 1000)
	for i := range 1000 {
		must(t, s.Full())
		set(t, s, 0, fmt.Sprint("key", i), value, 0)
		must(t, s.EndTick())
	}
	none.Store(false)
}

// closeSpilled closes the store with everything in the sorted store and nothing left to the log.
func closeSpilled(s *Store) error {
	err := s.EndTick()
	s.spiller.close()
	err = errors.Join(err, s.Sync())
	s.checkpoint, s.handed = nil, false
	for _, r := range s.replicas.all() {
		r.changed = true
	}
	s.noteEnd(s.rows.Segment())
	r := s.newCheckpoint(s.rows.Segment())
	s.gather(r, 1<<62)
	s.stageCounts()
	w := s.newSpiller()
	w.hurry.Store(true)
	err = errors.Join(err, w.spill(r), s.failure())
	s.closeFiles()
	return errors.Join(err, s.leave(err == nil))
}

// A flush counts the remaining rows even while the log refuses writes.
func TestCountsOfAFlushThatMeetsAFullDisk(t *testing.T) {
	var full atomic.Bool
	disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() && op.Kind == errorfs.OpFileWriteAt {
			return syscall.ENOSPC
		}
		return nil
	}))
	s := mustOpen(t, testOptions(disk, 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	set(t, s, 0, "k", "v", 0)
	must(t, s.EndTick())
	dropped := s.Replica(0).Clock.Clone()
	set(t, s, 0, "kept", "v", 0)
	full.Store(true)
	s.Flush(0, s.Replica(0).Next(), &dropped)
	if err := s.EndTick(); !errors.Is(err, ErrFull) {
		t.Fatal(err)
	}
	full.Store(false)
	must(t, s.EndTick())
	if s.Count(0, 0) != 1 {
		t.Fatalf("%d keys", s.Count(0, 0))
	}
	checkCounts(t, s, 0, 1)
}

// The replication log gets a layer of tables for each segment. Those must not count as layers of the rows, which Pebble
// would then rewrite several times as often.
func TestCheckpointsKeepRowsApartFromTheReplicationLog(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.LogBytes = 1 << 20
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for i := 0; s.Stats().Spills < 3; i++ {
		set(t, s, 0, fmt.Sprint("key", i), strings.Repeat("v", 2000), 0)
		must(t, s.EndTick())
		turned(t, s)
	}
	levels, err := s.sorted.DB.SSTables()
	must(t, err)
	withRows := 0
	for _, table := range levels[0] {
		first, last := table.Smallest.UserKey[0], table.Largest.UserKey[0]
		if last != format.SpaceData {
			continue
		}
		withRows++
		if first != format.SpaceData {
			t.Errorf("a table with rows begins in the keyspace %d", first)
		}
	}
	if withRows == 0 {
		t.Error("no layer has rows")
	}
	must(t, s.Close())
}
