package engine

import (
	"slices"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// A flush that covers all rows of a replica in Pebble need not be swept. Instead the replica is cleared:
//
//  1. One log entry discards all its rows. The few in memory that the flush does not cover are logged again, in the
//     same record.
//  2. Its rows in Pebble are hidden (sorted.Hidden). No row can leave memory before a checkpoint has covered it, so
//     memory has them all.
//  3. The next checkpoint begins by erasing the hidden ranges (erasure.go), and shows them again when it ends. A
//     checkpoint that was in progress can only have added to what is erased.
//
// A row may vanish only if the flush covers its whole vector, which the replica's clock does not show: a vector may
// name dots that have not arrived. So each checkpoint records a bound on the vectors that it stores (bounds.go).

const (
	// maxClearedRows bounds the rows in memory of a replica that is cleared, because one tick examines them all.
	maxClearedRows = 4 << 20
	// maxSurvivorBytes bounds the rows that a clear logs again.
	maxSurvivorBytes = 8 << 20
	// clearedPerSwept is how many rows can be cleared in the time that it takes to sweep one.
	clearedPerSwept = 64
)

func (w sweep) mayClear() bool { return !w.mustSweep }

// clearSome tries to clear the flushed partitions that have not been tried, for about the work of sweeping limit rows.
// It reports whether it has tried any.
func (s *sweeper) clearSome(limit int) (tried bool) {
	for budget := limit * clearedPerSwept; budget > 0; tried = true {
		i := slices.IndexFunc(s.sweeps, sweep.mayClear)
		if i < 0 {
			break
		}
		p := s.sweeps[i].partition
		r := s.replicas.of(p)
		budget -= clearedPerSwept + r.rows.Len()
		s.sweeps[i].mustSweep = true
		s.clear(p, r)
	}
	return tried
}

// clear removes the flushed data of a replica at once and ends its sweep, if that is possible.
func (s *sweeper) clear(p ring.Partition, r *replica) (ok bool) {
	if !s.sorted.Hidden.Enabled() || r.rows.Len() > maxClearedRows || !s.flushedOnDisk(p, r) {
		return false
	}
	kept, ok := s.survivors(r)
	if !ok {
		return false
	}
	s.sweeps = slices.DeleteFunc(s.sweeps, func(w sweep) bool { return w.partition == p })
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryClear, p, nil, nil)
	s.collector.forgetDead(p, r)
	s.discardRows(p, r)
	report := s.onConflict
	s.onConflict = nil // the survivors' conflicts are not new
	for _, x := range kept {
		s.put(r, p, x.name, x.row, nil)
	}
	s.onConflict = report
	s.noteLogged(r, 0)
	return true
}

// discardRows is the effect of format.EntryClear on the rows and their counts.
func (s *sweeper) discardRows(p ring.Partition, r *replica) {
	s.rows.Drop(r.rows)
	r.counts.replace(counts{}, &s.stats)
	s.loader.rowsDropped()
	r.coldDead.names = nil
	s.sorted.Hidden.Set(p, true)
	if !slices.Contains(s.cleared, p) {
		s.cleared = append(s.cleared, p)
	}
}

// flushedOnDisk reports whether the replica's flushes cover every row that is not in memory.
func (s *sweeper) flushedOnDisk(p ring.Partition, r *replica) bool {
	names := namesOf(format.SpaceData, p)
	if s.sorted.Holes.Spans().Overlaps(names) {
		return false
	}
	if s.rows.Complete() || s.sorted.Hidden.Has(p) {
		return true
	}
	bound, known := readBound(s.sorted, p)
	return known && r.Flushed.CoversVector(bound)
}

// survivor is what a flush leaves of a row.
type survivor struct {
	name []byte
	row  causal.Row
}

// survivors returns what the flushes leave of a replica's rows in memory. ok is false if that is too much to log again,
// or depends on pages.
func (s *sweeper) survivors(r *replica) (kept []survivor, ok bool) {
	room := min(maxSurvivorBytes, r.counts.bytes/2)
	for next := (rows.Position{}); !next.Done(); {
		var some []rows.Record
		some, next = s.rows.Slice(r.rows, next, maxClearedRows)
		for _, rec := range some {
			if !rec.Present() {
				continue
			}
			row, err := s.rows.ScratchDecode(rec.Value())
			if err == nil && r.Flushed.CoversVector(row.Vector) {
				continue
			}
			room -= int64(len(rec.Name()) + s.rows.Size(rec.Value()))
			row, err = s.rows.Decode(nil, rec.Value())
			if err != nil || row.Paged() || room < 0 {
				return nil, false
			}
			kept = append(kept, survivor{rec.Name(), r.roughView(row)})
		}
	}
	return kept, true
}
