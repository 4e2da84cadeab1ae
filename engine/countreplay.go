package engine

import (
	"errors"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// This file gets the counts during Open: from the saved ones and the log after them (countfile.go), or by a scan.

// countFrom begins to count if the replay has just passed the record of the saved counts.
func (s *opening) countFrom(replayed uint64) {
	if s.saved == nil || s.saved.seq != replayed {
		return
	}
	s.stats.settled, s.stats.lastAccount = s.saved.settled, s.saved.lastAccount
	for _, r := range s.replicas.all() {
		r.counts.stale = !r.gone
	}
	for _, p := range s.saved.partitions {
		r := s.replicas.of(p.p)
		if r == nil || r.lost {
			continue
		}
		r.counts.replace(p.counts, &s.stats)
		if p.sweeps {
			s.sweep(p.p)
		}
	}
	s.saved, s.counting = nil, true
	s.doubtLacking()
}

// doubtLacking makes the counts of a partition stale if one of its rows could not be rebuilt.
func (s *opening) doubtLacking() {
	for name := range s.lacking {
		s.replicas.of(format.PartitionOf([]byte(name))).counts.doubt()
	}
}

// endReplayCounting durably removes the saved counts unless the log has reached their record. It must run before the
// log is continued.
func (s *opening) endReplayCounting(last uint64) error {
	s.countFrom(last)
	s.doubtLacking()
	if s.counting {
		return nil
	}
	return s.stats.timeline.Forget()
}

// countReplayed counts a replayed row in the place of the one that it replaces. A nil value without trees is a
// deletion. It returns the row, which it may have to decode again.
func (s *opening) countReplayed(r *replica, e *format.Entry, row causal.Row, value []byte) causal.Row {
	if !s.counting || r.counts.stale {
		return row
	}
	sum, size := summary{}, 0
	if value != nil || row.HasTrees() {
		stored := rows.StoredSize(row, value)
		sum, size = r.summarize(e.Name, row, stored), stored+format.SealSize
	}
	was, _ := s.forgetRow(r, e.Partition, e.Name)
	r.counts.add(sum, &s.stats)
	s.resize(r, len(e.Name), was, size)
	if value != nil && !row.HasTrees() { // forgetRow has reused its memory
		row, _ = s.rows.ScratchDecode(value)
	}
	return row
}

// countFlush counts a replayed flush. before is the replica's clock without the flush. The rows that survive one can
// only be found by a scan.
func (s *opening) countFlush(p ring.Partition, r *replica, before *causal.Clock) {
	s.sweep(p)
	r.counts.clear(&s.stats)
	if !r.Flushed.Covers(before) {
		r.counts.doubt()
	}
}

// countRows scans the partitions that have no exact counts. In a small directory it scans all of them.
func (s *opening) countRows(small bool) error {
	defer s.sorted.LimitCache()()
	all := !s.counting || small
	if all {
		s.sweeps = nil
		s.stats.timeline.Clear()
	}
	s.rows.SetComplete(all)
	holes := s.sorted.Holes.Spans()
	for _, p := range s.Partitions() {
		r := s.replicas.of(p)
		if all || r.counts.stale || hasHole(holes, p) {
			if err := s.scanPartition(p, r); err != nil {
				return err
			}
		} else if r.counts.inert != r.counts.rows {
			r.dead.forget()
		}
	}
	s.saving.wanted = true
	s.measure()
	return nil
}

// rowsOnDisk estimates the number of rows that a scan would read from the sorted store.
func (s *opening) rowsOnDisk() int64 {
	n := s.stats.rows.Load()
	for _, r := range s.replicas.all() {
		n -= int64(r.rows.Present())
	}
	return max(n, 0)
}

func (s *opening) scanPartition(p ring.Partition, r *replica) error {
	r.counts.replace(counts{}, &s.stats)
	err := s.countPartition(p, r)
	if !errors.Is(err, ErrUnreadable) {
		return err
	}
	s.rows.SetComplete(false)
	s.log.Error("data blocks are corrupt, and their keys are not counted", "partition", p, "error", err)
	if s.run.get().format >= ring.Level4 { // otherwise the blocks stay
		r.counts.stale, r.counts.wrong = true, true
	}
	return nil
}
