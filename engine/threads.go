package engine

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/ring"
)

// This file changes the number of stores. Pebble's names begin with the partition, so only the logs depend on it, and
// the marks in Pebble say which logs there are:
//
//  1. The old stores are recovered, and checkpoint their whole logs. A crash leaves an ordinary directory.
//  2. One ingestion replaces their marks with those of the new stores.
//  3. The old logs are removed and the new ones created (arrangeLogs), as at every start.

// ThreadChangeError is the failure to give a directory another number of stores. If the cause is ErrFull, the directory
// can be opened with the old number, which needs no checkpoint.
type ThreadChangeError struct {
	From, To int
	Cause    error
}

func (e *ThreadChangeError) Error() string {
	return fmt.Sprintf("engine: change the number of threads from %d to %d: %v", e.From, e.To, e.Cause)
}

func (e *ThreadChangeError) Unwrap() error { return e.Cause }

// storedCount returns the number of stores that a directory has. Without any mark, as when Pebble is lost, the logs
// decide, and recovery then finds what they lack.
func storedCount(database *sorted.Store, logs []storeID) (int, error) {
	for count := 1; count <= ring.MaxSpans; count *= 2 {
		for _, id := range storeIDs(count) {
			if mark, err := database.Header(id.markName()); mark != nil || err != nil {
				return count, err
			}
		}
	}
	return mostStores(logs), nil
}

// requireLatestCount fails if the log of another number of stores continues beyond the marks. Pebble has then lost step
// 2, because it takes a corrupt record for the end of its manifest, and step 3 would remove the later writes.
func (x *startup) requireLatestCount(count int, logs []storeID) error {
	var through uint32
	for _, id := range storeIDs(count) {
		m, err := readMark(x.database, id)
		if err != nil {
			return err
		}
		through = max(through, m.Through)
	}
	for _, id := range append(slices.Clone(logs), soleStore) {
		if id.count == count {
			continue
		}
		switch later, err := wal.HasRecordsAfter(x.fs, id.logPath(x.fs, x.opt.Dir), through); {
		case err != nil:
			return err
		case later:
			return fmt.Errorf("engine: %w: the manifest lacks the change from %d to %d threads",
				ErrUnreadable, count, id.count)
		}
	}
	return nil
}

// changeCount replaces the recovered stores with as many as the options ask for.
func (x *startup) changeCount() error {
	from := len(x.stores)
	if x.logPosition() > 0 {
		x.log.Info("changing the number of threads: moving the write-ahead logs to the sorted store",
			"from", from, "to", x.opt.Threads)
	}
	segment := uint32(0)
	for _, s := range x.stores {
		if err := s.checkpointAll(); err != nil {
			return err
		}
		segment = max(segment, s.wal.Segment())
	}
	x.closeStores()
	if err := x.RaiseFormat(ring.Level4); err != nil {
		return err
	}
	if err := x.replaceMarks(from, segment); err != nil {
		return err
	}
	x.afterStop, x.ends = true, logEnds{}
	return x.recoverStores(x.opt.Threads)
}

// maxSalvages bounds how often one checkpoint may find more corruption in its segments.
const maxSalvages = 4

// checkpointAll moves the whole log to Pebble, including the current segment. Nothing may be written afterwards.
func (s *opening) checkpointAll() error {
	s.noteEnd(s.rows.Segment())
	r := s.newCheckpoint(s.rows.Segment())
	s.gather(r, math.MaxInt)
	w := s.newSpiller()
	w.hurry.Store(true)
	for range maxSalvages {
		if err := w.attempt(r); err != nil {
			return err
		}
		if !r.needsSalvage {
			return s.failure()
		}
		s.salvage(r)
	}
	return errors.New("the write-ahead log keeps changing while it is read")
}

// replaceMarks atomically makes the directory one of the new number of stores. Their logs begin after segment, and
// divide the position of the old logs among them.
func (x *startup) replaceMarks(from int, segment uint32) error {
	values := map[string][]byte{}
	for _, id := range storeIDs(from) {
		values[string(id.markName())] = nil
		values[string(id.counterName())] = nil
	}
	position := x.logPosition()
	for _, id := range storeIDs(x.opt.Threads) {
		seq := (position + uint64(id.index)) / uint64(id.count)
		mark := markRow(id, wal.Mark{Through: segment, Seq: seq, Needs: seq})
		values[string(mark.name)] = mark.value
		values[string(id.counterName())] = x.pageCounter.Sealed(id.counterName())
	}
	t := x.database.NewTables(func(int64) error { return nil }, nil) // small enough to use the disk reserve
	for _, name := range slices.Sorted(maps.Keys(values)) {
		t.Set([]byte(name), values[name])
	}
	if err := t.Ingest(); err != nil {
		return err
	}
	return x.failure()
}
