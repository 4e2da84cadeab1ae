package engine

import (
	"runtime"
	"slices"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/sorted"
	"shoal/ring"
)

// erasure deletes the rows and pages of cleared replicas from Pebble; see clear.go. It must not run beside a
// checkpoint.
type erasure struct {
	partitions []ring.Partition // in order
	needs      uint64           // the log must be durable up to this sequence, which includes their clears
	done       bool
}

// takeErasure returns the erasure of the replicas that have been cleared since the last call. No tick may be in
// progress.
func (s *sweeper) takeErasure() erasure {
	e := erasure{partitions: s.cleared, needs: s.wal.Seq()}
	slices.Sort(e.partitions)
	s.cleared = nil
	return e
}

// endErasure shows the erased partitions again, except those that have been cleared once more.
func (s *sweeper) endErasure(e *erasure) {
	for _, p := range e.partitions {
		s.sorted.Hidden.Set(p, slices.Contains(s.cleared, p))
	}
}

// beginErasure starts a checkpoint that only erases, if there are cleared replicas and no other checkpoint is in
// progress. No tick may be in progress.
func (s *checkpoints) beginErasure() {
	if s.checkpoint == nil && len(s.cleared) > 0 && !s.dropsWait {
		s.checkpoint = &checkpoint{erasure: s.takeErasure(), onlyErases: true}
		s.hand()
	}
}

// run erases atomically, unless it has done so before, and returns the ranges that had any names. Afterwards Pebble
// depends on the log up to the clears: without them, the clocks would claim rows that are gone.
func (e *erasure) run(store *sorted.Store, paged *pages.Store, id storeID) (erased sorted.Spans, _ error) {
	if e.done {
		return nil, nil
	}
	erased = e.spans(store)
	if len(erased) == 0 { // write nothing: Open runs this even on a full disk
		return nil, nil
	}
	mark, err := readMark(store, id)
	if err != nil {
		return nil, err
	}
	if erased.Overlaps(sorted.Span{From: []byte{format.SpacePage}, To: []byte{format.SpacePage + 1}}) {
		runtime.GC() // a flushed tree that is not collected yet would keep its pages on the disk
	}
	paged.Release(func(p ring.Partition) bool { return slices.Contains(e.partitions, p) })
	t := store.NewTables(func(int64) error { return nil }, nil) // small enough to use the disk reserve
	for _, p := range e.partitions {
		t.Set(boundName(p), nil)
	}
	mark.Needs = max(mark.Needs, e.needs)
	row := markRow(id, mark)
	t.Set(row.name, row.value)
	for _, span := range erased {
		t.Erase(span.From, span.To)
	}
	if err := t.Ingest(); err != nil {
		return nil, err
	}
	e.done = true
	return erased, nil
}

// spans returns the ranges of the partitions in which Pebble has a name. Those of adjacent partitions are joined.
func (e *erasure) spans(store *sorted.Store) (spans sorted.Spans) {
	for _, space := range []byte{format.SpaceData, format.SpacePaged, format.SpacePage} {
		var all sorted.Spans
		for _, p := range e.partitions {
			all = all.With(namesOf(space, p))
		}
		for _, span := range all {
			if store.MayHave(span.From, span.To) {
				spans = append(spans, span)
			}
		}
	}
	return spans
}

// eraseCleared finishes the clears that were replayed, before anything else is written to their ranges.
func (s *opening) eraseCleared() error {
	e := s.takeErasure()
	_, err := e.run(s.sorted, s.rows.Pages, s.id)
	s.endErasure(&e)
	return err
}
