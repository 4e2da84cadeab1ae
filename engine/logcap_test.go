package engine

import (
	"bytes"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"

	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// When the entries of recycled segments exceed the cap, only the partitions with the most entries are trimmed, and that
// is logged. Rows stay.
func TestTheLogIsCapped(t *testing.T) {
	var said bytes.Buffer
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.LogBytes, o.MemoryBytes, o.LogKeepBytes = 512<<10, 32<<20, 300<<10
	o.Log = slog.New(slog.NewTextHandler(&said, nil))
	s := mustOpen(t, o)
	must(t, s.Create(0, 1))
	set(t, s, 1, "small", "v", 0)
	wrote := 0
	write := func() {
		turned(t, s)
		for range 20 {
			set(t, s, 0, fmt.Sprint("key", wrote), strings.Repeat("v", 100), 0)
			wrote++
		}
	}
	settle(t, s, func() bool { write(); return s.Stats().Spills > 2 })
	if wrote*30 > 300<<10 {
		t.Fatalf("%d writes", wrote) // the next check proves nothing
	}
	if st := s.Stats(); st.LogTrimmed != 0 || st.LogEntries != int64(wrote)+1 {
		t.Fatalf("trimmed below the cap: %+v", st)
	}
	settle(t, s, func() bool { write(); return s.Stats().LogTrimmed > 0 })
	st := s.Stats()
	if got := int64(s.Logged(0) + s.Logged(1)); st.LogEntries != got || st.LogTrimmed+got != int64(wrote)+1 ||
		s.Logged(1) != 1 {
		t.Fatalf("%+v after %d writes; partition 1 has %d", st, wrote, s.Logged(1))
	}
	if st.LogTrimmed*120 < 300<<10 {
		t.Fatalf("trimmed at %d entries", st.LogTrimmed)
	}
	if len(s.Replica(0).Watermark) == 0 || !strings.Contains(said.String(), "trimmed") {
		t.Fatalf("GC watermark %v, said %q", s.Replica(0).Watermark, said.String())
	}
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if s.Count(0, 0) != int64(wrote) || len(s.Replica(0).Watermark) == 0 {
		t.Fatalf("%d rows of %d", s.Count(0, 0), wrote)
	}
}

// A checkpoint may omit the entries that are trimmed only if its log has the trim.
func TestACheckpointDoesNotRelyOnATrimThatIsNotLogged(t *testing.T) {
	x := newPagedStore(t, ring.Level4, 32<<20)
	write := func(from, to int) {
		for i := from; i < to; i++ {
			set(t, x.Store, 0, fmt.Sprint("key", i), "v", 0)
		}
	}
	write(0, 100)
	x.checkpointAll()
	write(100, 1100)
	must(t, x.push())
	for !x.wal.Rotate() {
		runtime.Gosched()
	}
	x.noteEnd(x.rows.Segment())
	x.checkpoint = x.newCheckpoint(x.rows.Segment())
	x.rows.BeginSegment(x.wal.Segment())
	x.logKeepBytes = 1
	_, err := x.Maintain(150) // it trims the log, and gathers the last rows
	must(t, err)
	if !x.handed || x.Stats().LogTrimmed == 0 {
		t.Fatalf("gathered: %v, %+v", x.handed, x.Stats())
	}
	x.endCheckpoints()

	o := x.opt
	o.FS = x.fs.CrashClone(vfs.CrashCloneCfg{})
	s := mustOpen(t, o)
	entries := 0
	must(t, s.Log(0, nil, 0, func(LogEntry) bool { entries++; return true }))
	if entries != s.Logged(0) {
		t.Errorf("the replication log has %d of its %d entries", entries, s.Logged(0))
	}
	must(t, s.Close())
}
