package engine

import (
	"errors"
	"io"
	"time"

	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// recounter counts the rows of partitions with stale counts again, one partition at a time, while the store serves.
//
// A goroutine reads a snapshot of the replica. Its rows are added to new counts (counts.next), which also get every
// write since the snapshot. Additions commute, so the new counts are exact once the snapshot has been read, and then
// replace the old ones.
type recounter struct {
	task    *recount // nil: none
	next    int      // the partition at which the search for stale counts goes on
	retryAt int64    // unix ms
	pause   int64    // ms after the next failure
}

// recount is the recount of one partition.
type recount struct {
	p       ring.Partition
	r       *replica
	counts  *counts
	batches chan []countedRow // closed by the goroutine when it ends
	stop    chan struct{}
	err     error // set before batches is closed
}

type countedRow struct {
	summary
	stored int64 // bytes, with the name
}

const (
	recountBatch      = 4096 // rows that one call of Maintain adds
	leastRecountPause = 1000 // ms
	mostRecountPause  = 600_000
	failureLogEvery   = time.Minute
)

// lostExpiries has the partitions counted again whose deadlines may have been in an unreadable file.
func (s *base) lostExpiries(err error) {
	s.sorted.Corruption.Count()
	s.log.Error("a file of expiry times is unreadable; counting the keys again", "error", err)
	for _, c := range s.stats.accounts {
		c.doubt()
	}
}

// rewind lets the counts follow a clock that was set back. Rows that they took for expired may be live again, so the
// partitions with such rows are counted again. Until then, their counts go on from the later time.
func (s *Store) rewind(now int64) {
	all := &s.stats
	if all.settled <= now+2*clockSlack {
		return
	}
	for _, r := range s.replicas.all() {
		c := &r.counts
		c.endRecount(all)
		if c.inert != c.rows {
			c.floor, c.stale = max(c.floor, all.settled), true
		}
	}
	all.settled = now
}

// tendRecount does a step of counting stale partitions again, and reports whether more steps are ready.
func (s *Store) tendRecount() (more bool) {
	x, now := &s.recounter, s.opt.Now()
	s.rewind(now)
	if x.task != nil && x.task.r.counts.next != x.task.counts { // a flush, a drop or rewind has ended it
		x.close()
	}
	if x.task == nil && (now >= x.retryAt || now < x.retryAt-mostRecountPause) {
		s.beginRecount()
	}
	if x.task == nil {
		return false
	}
	select {
	case batch, ok := <-x.task.batches:
		for _, row := range batch {
			x.task.counts.add(row.summary, &s.stats)
			x.task.counts.resize(1, row.stored, &s.stats)
		}
		if !ok {
			s.finishRecount(now)
		}
	default:
	}
	return true
}

// beginRecount begins with the next stale partition. One with a corrupt block waits until that is made up for.
func (s *Store) beginRecount() {
	x := &s.recounter
	for range s.replicas {
		x.next = (x.next + 1) % len(s.replicas)
		p, r := ring.Partition(x.next), s.replicas[x.next]
		if r == nil || !r.counts.stale || s.Holes.has(p) || r.counts.wrong && !s.sorted.Repaired() {
			continue
		}
		// A row in memory counts even if its copy on disk is corrupt.
		snapshot, err := s.takeSnapshot(p, true)
		if err != nil { // the store has failed
			return
		}
		r.counts.next = &counts{hidden: true}
		x.task = &recount{
			p: p, r: r, counts: r.counts.next, batches: make(chan []countedRow, 2), stop: make(chan struct{}),
		}
		go x.task.run(snapshot, s.opt.largeLeast)
		return
	}
}

func (s *Store) finishRecount(now int64) {
	x, task := &s.recounter, s.recounter.task
	c := &task.r.counts
	x.task = nil
	if task.err != nil {
		s.log.Warn("cannot count the keys of a partition again; will retry", "partition", task.p, "error", task.err)
		c.endRecount(&s.stats)
	} else {
		task.counts.expired = c.expired
		c.replace(*task.counts, &s.stats)
		s.saving.wanted = true
	}
	x.pause = min(max(2*x.pause, leastRecountPause), mostRecountPause)
	if task.err == nil {
		x.pause = 0
	}
	x.retryAt = now + x.pause
}

// close ends the goroutine.
func (x *recounter) close() {
	if x.task == nil {
		return
	}
	close(x.task.stop)
	for range x.task.batches {
	}
	x.task = nil
}

// run is the goroutine. It uses only the channels and err.
func (task *recount) run(snapshot *Snapshot, largeLeast int) {
	defer close(task.batches)
	defer snapshot.Close()
	snapshot.skipsCorruptRows = true
	view := &replica{Replica: snapshot.replica}
	for {
		var batch []countedRow
		var err error
		if fault := causal.Try(func() { batch, err = countSome(snapshot, view, largeLeast) }); fault != nil {
			err = fault
		}
		select {
		case task.batches <- batch:
		case <-task.stop:
			return
		}
		if err != nil {
			if !errors.Is(err, io.EOF) {
				task.err = err
			}
			return
		}
	}
}

// countSome summarizes the next rows of a snapshot. The error is io.EOF after the last.
func countSome(snapshot *Snapshot, view *replica, largeLeast int) (batch []countedRow, _ error) {
	for len(batch) < recountBatch {
		snapshot.arena.Reset()
		stored, row, err := snapshot.nextStored()
		if err != nil {
			return batch, err
		}
		if !row.HasTrees() {
			row = row.ToLarge(largeLeast)
		}
		size := rows.StoredSize(row, stored.Value)
		batch = append(batch, countedRow{view.summarize(stored.Name, row, size), int64(len(stored.Name) + size)})
	}
	return batch, nil
}
