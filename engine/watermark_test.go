package engine

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"shoal/engine/format"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// loggedSeqs are the seqs that the log of partition 0 shows.
func loggedSeqs(t *testing.T, s *Store) (seqs []uint64) {
	t.Helper()
	must(t, s.Log(0, nil, 0, func(e LogEntry) bool { seqs = append(seqs, e.Dot.Seq); return true }))
	if len(seqs) != s.Logged(0) {
		t.Fatalf("%d entries, counted %d", len(seqs), s.Logged(0))
	}
	return seqs
}

// A trim removes entries at once, whether they are in the tick, in live segments or in the sorted store. Their rows
// stay, and neither a clean stop nor a crash restores the entries.
func TestATrimmedLog(t *testing.T) {
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, EverySec)
	s := mustOpen(t, o)
	must(t, s.Create(0, 1))
	for i := range 100 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		set(t, s, 1, fmt.Sprint("key", i), "v", 0)
	}
	must(t, closeSpilled(s))
	s = mustOpen(t, o)
	if n := len(loggedSeqs(t, s)); n != 100 {
		t.Fatalf("%d entries in the sorted store", n)
	}
	first := slices.Collect(s.Replica(0).Clock.Entries())[0].Actor
	for i := range 50 {
		set(t, s, 0, fmt.Sprint("new", i), "v", 0)
		if i == 25 {
			must(t, s.EndTick())
		}
	}
	written := s.wal.Seq()
	s.Trim(0, causal.Vector{{Actor: first, Seq: 60}})
	if n := len(loggedSeqs(t, s)); n != 90 {
		t.Fatalf("%d entries after a trim", n)
	}
	s.Trim(0, causal.Vector{{Actor: s.Replica(0).ActorID, Seq: 40}})
	if seqs := loggedSeqs(t, s); len(seqs) != 50 || s.Logged(1) != 100 || s.Stats().LogEntries != 150 {
		t.Fatalf("entries %v after two trims; partition 1 has %d, all %d", seqs, s.Logged(1), s.Stats().LogEntries)
	}
	must(t, s.EndTick())
	if s.wal.Seq() == written {
		t.Fatal("a trim is not logged")
	}
	at := s.wal.Seq()
	s.Trim(0, causal.Vector{{Actor: first, Seq: 60}})
	must(t, s.EndTick())
	if s.wal.Seq() != at {
		t.Error("a trim of nothing is logged")
	}
	must(t, s.Sync())
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, closeSpilled(s))
	for i, disk := range []*vfs.MemFS{fs, crashed} {
		s = mustOpen(t, testOptions(disk, 5, EverySec))
		if n := len(loggedSeqs(t, s)); n != 50 || s.Count(0, 0) != 150 || s.Replica(0).Watermark.Of(first) != 60 {
			t.Fatalf("disk %d: %d entries, %d rows, GC watermark %v", i, n, s.Count(0, 0), s.Replica(0).Watermark)
		}
		must(t, closeSpilled(s))
		if n := sortedRows(t, disk, format.SpaceLog, 0); n != 50 {
			t.Errorf("disk %d: the sorted store still has %d entries", i, n)
		}
	}
}

// sortedRows counts what the sorted store of a closed store holds of a partition in a keyspace.
func sortedRows(t *testing.T, fs vfs.FS, space byte, p ring.Partition) (n int) {
	t.Helper()
	s := mustOpen(t, testOptions(fs, 99, EverySec))
	prefix := format.AppendSpace(nil, space, p)
	it, err := s.sorted.Iter(prefix, format.After(prefix))
	must(t, err)
	for ok := it.First(); ok; ok = it.Next() {
		n++
	}
	must(t, it.Close())
	must(t, s.Close())
	return n
}

// Trimmed entries are deleted with their segment, which is not read again, so trimming costs nothing per entry. Entries
// of a partition that an owner still lacks are kept, and segments without such entries are not read either.
func TestTrimmedEntriesLeaveWithTheirSegment(t *testing.T) {
	disk := &readsFS{FS: vfs.NewMem()}
	o := testOptions(disk, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 1<<20, 8<<20
	s := mustOpen(t, o)
	must(t, s.Create(0, 1))
	for i := range 20_000 {
		set(t, s, 0, fmt.Sprint("key", i), strings.Repeat("v", 100), 0)
		if i%100 == 99 {
			s.Trim(0, s.Replica(0).Clock.Bases())
			must(t, s.EndTick())
			turned(t, s)
		}
	}
	settle(t, s, func() bool { return s.checkpoint == nil && s.Stats().Spills > 3 })
	if n := len(loggedSeqs(t, s)); n != 0 || s.indexed != 0 {
		t.Fatalf("%d entries, %d indexed", n, s.indexed)
	}
	if n := disk.segments.Load(); n != 0 {
		t.Fatalf("%d segments were read", n)
	}
	set(t, s, 1, "kept", "v", 0)
	for spills := s.Stats().Spills; s.Stats().Spills < spills+3; {
		for i := range 100 {
			set(t, s, 0, fmt.Sprint("key", i), strings.Repeat("v", 100), 0)
		}
		s.Trim(0, s.Replica(0).Clock.Bases())
		must(t, s.EndTick())
	}
	if n := disk.segments.Load(); n != 1 || s.Logged(1) != 1 {
		t.Fatalf("%d segments were read for one entry, %d are left", n, s.Logged(1))
	}
	must(t, s.Log(1, nil, 0, func(e LogEntry) bool {
		if string(e.Key) != "kept" {
			t.Errorf("kept %+v", e)
		}
		return true
	}))
	must(t, s.Close())
	if n := sortedRows(t, o.FS, format.SpaceLog, 0); n != 0 {
		t.Fatalf("%d entries in the sorted store", n)
	}
}

// readsFS counts how often a segment of the log is opened to be read.
type readsFS struct {
	vfs.FS
	segments atomic.Int64
}

func (fs *readsFS) Unwrap() vfs.FS { return fs.FS }

func (fs *readsFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	if _, ok := wal.ParseName(fs.PathBase(name)); ok {
		fs.segments.Add(1)
	}
	return fs.FS.Open(name, o...)
}

// The index of the log's entries counts against the memory budget of rows, and frees its share with the entries.
func TestTheIndexOfTheLogCountsAsMemory(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	for i := range 1000 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
	}
	must(t, s.EndTick())
	s.indexDots()
	before := s.rows.Used()
	s.Trim(0, s.Replica(0).Clock.Bases())
	if n := before - s.rows.Used(); n != 1000*dotAtSize {
		t.Fatalf("%d bytes are free after a trim of 1000 entries", n)
	}
}

// The set of logged dots is rebuilt if no snapshot has it, as in stores of earlier releases.
func TestLoggedWithoutItsSnapshot(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0))
	for i := range 30 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
	}
	must(t, closeSpilled(s))
	s = mustOpen(t, testOptions(fs, 2, EverySec))
	row := snapshotRow(0, s.replicas.of(0))
	old := appendReplica(make([]byte, format.SealSize), s.replicas.of(0), nil)
	old = old[:len(old)-1] // no flags
	format.Seal(row.name, old)
	must(t, s.sorted.DB.Set(row.name, old, pebble.NoSync))
	must(t, s.sorted.DB.Flush())
	must(t, s.Close())
	s = mustOpen(t, testOptions(fs, 3, EverySec))
	defer func() { must(t, s.Close()) }()
	if n := len(loggedSeqs(t, s)); n != 30 {
		t.Fatalf("%d entries", n)
	}
}

// A garbage-collected row leaves the counters, along with the log entries below the GC watermark. A late copy of its
// dots is caught by the clock, although the row is gone.
func TestGarbageCollection(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	set(t, s, 0, "value", "v", 0)
	row, err := s.Row(Ref{Slot: 4, Key: []byte("gone")})
	must(t, err)
	d := s.Replica(0).Next()
	row = row.Discard(row.Context()).Add(causal.Version{Dot: d, Kind: causal.KindTombstone})
	s.Put(Ref{Slot: 4, Key: []byte("gone")}, row, []causal.Dot{d})
	if st := s.Stats(); st.Tombstones != 1 || st.Rows != 2 {
		t.Fatalf("%+v", st)
	}
	s.Collect(Ref{Slot: 4, Key: []byte("gone")}, causal.Row{}, row.Vector)
	st := s.Stats()
	if st.Tombstones != 0 || st.Rows != 1 || st.Collected != 1 || st.LogEntries != 0 || s.Logged(0) != 0 {
		t.Fatalf("%+v, logged %d", st, s.Logged(0)) // the other entry is below the same GC watermark
	}
	left, err := s.Row(Ref{Slot: 4, Key: []byte("gone")})
	if err != nil || !left.Empty() || !s.Replica(0).Clock.Contains(d) {
		t.Fatalf("%+v %v", left, err)
	}
	s.Collect(Ref{Slot: 4, Key: []byte("gone")}, causal.Row{}, row.Vector)
	s.Collect(Ref{Slot: 5, Key: []byte("value")}, causal.Row{Vector: causal.Vector{d}}, row.Vector)
	if st := s.Stats(); st.Collected != 2 || st.Rows != 1 || s.Count(0, 0) != 0 {
		t.Fatalf("%+v", st)
	}
}

// Adopted state survives a reopen, and an adopted flush drops rows and their counts.
func TestAnAdoptedClockSurvivesReopening(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0))
	d := set(t, s, 0, "dropped", "v", 0)
	set(t, s, 0, "kept", "v", 0)
	var clock, flushed causal.Clock
	clock.Add(causal.Dot{Actor: 3, Seq: 9})
	flushed.Add(d)
	s.Adopt(0, &clock, &flushed, causal.Vector{{Actor: 3, Seq: 5}})
	if s.Count(0, 0) != 1 || get(t, s, 0, "dropped", 0) != "" {
		t.Fatalf("%d keys", s.Count(0, 0))
	}
	must(t, s.EndTick())
	crashed := fs.CrashClone(vfs.CrashCloneCfg{}) // it was fsynced, as a flush is
	at := s.wal.Seq()
	s.Adopt(0, &clock, &flushed, causal.Vector{{Actor: 3, Seq: 5}})
	s.Adopt(0, nil, nil, nil)
	must(t, s.EndTick())
	if s.wal.Seq() != at {
		t.Error("nothing new was logged")
	}
	must(t, s.Close())
	s = mustOpen(t, testOptions(crashed, 2, EverySec))
	defer func() { must(t, s.Close()) }()
	r := s.Replica(0)
	if !r.Clock.Covers(&clock) || !r.Flushed.Equal(&flushed) || r.Watermark.Of(3) != 5 || s.Count(0, 0) != 1 {
		t.Fatalf("%+v", r)
	}
}

// The full sync flag is durable, each change of it takes a new actor ID, and Open preserves it.
func TestTheFullSyncFlagIsDurable(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, testOptions(fs, 1, No))
	must(t, s.Create(0, 1))
	for i, on := range []bool{true, false, true} {
		actorID := s.Replica(0).ActorID
		must(t, s.FullSync(0, on))
		if s.Replica(0).ActorID == actorID || s.Replica(0).Syncing != on {
			t.Fatalf("%+v", s.Replica(0))
		}
		crashed := fs.CrashClone(vfs.CrashCloneCfg{})
		again := mustOpen(t, testOptions(crashed, uint64(i+2), No))
		if again.Replica(0).Syncing != on || again.Replica(1).Syncing {
			t.Fatalf("after a power cut filling is %v", again.Replica(0).Syncing)
		}
		must(t, closeSpilled(again))
		again = mustOpen(t, testOptions(crashed, uint64(i+20), No))
		if again.Replica(0).Syncing != on {
			t.Fatalf("from the sorted store filling is %v", again.Replica(0).Syncing)
		}
		must(t, again.Close())
	}
	if s.FullSync(9, true) == nil {
		t.Error("a replica that is not here is filled")
	}
	must(t, s.Close())
}

// Under load, the owners' durable clocks arrive late. When a checkpoint is due, the newest of its segments still has
// untrimmed entries. That segment is left to the next checkpoint, and no segment is read.
func TestASegmentThatIsStillNeededIsLeftToTheNextCheckpoint(t *testing.T) { trimsLate(t, 4) }

// If even the oldest segment has untrimmed entries, the checkpoint waits until one more segment is written.
func TestACheckpointWaitsForLateDurableClocks(t *testing.T) { trimsLate(t, 5) }

// trimsLate trims the entries from a given number of segments ago, and fails if a checkpoint reads any segment.
func trimsLate(t *testing.T, segments uint32) {
	disk := &readsFS{FS: vfs.NewMem()}
	o := testOptions(disk, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 1<<20, 8<<20
	s := mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	must(t, s.Create(1))
	written := map[uint32]causal.Vector{} // by the end of a segment
	for i := 0; s.Stats().Spills < 5; i++ {
		set(t, s, 0, fmt.Sprint("key", i), strings.Repeat("v", 100), 0)
		written[s.wal.Segment()] = s.Replica(0).Clock.Bases()
		s.Trim(0, written[s.wal.Segment()-segments])
		set(t, s, 1, "early", "v", 0) // the other partitions can be trimmed already
		s.Trim(1, s.Replica(1).Clock.Bases())
		must(t, s.EndTick())
		turned(t, s)
		settle(t, s, func() bool { return s.checkpoint == nil })
	}
	if n := disk.segments.Load(); n != 0 {
		t.Fatalf("%d segments were read", n)
	}
}
