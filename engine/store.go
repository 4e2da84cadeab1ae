package engine

import (
	"cmp"
	"errors"
	"slices"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/rowfiles"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/wire"
)

// newStore returns a store that has not read anything yet.
func newStore(o Options, id storeID, common *shared, tables *sorted.Store) *Store {
	s := &Store{}
	s.shared, s.id, s.opt, s.sorted, s.hints.j = common, id, o, tables, &s.journal
	dir := id.logPath(o.FS, o.Dir)
	s.wal = wal.New(s.fs, dir, o.LogBytes/int64(id.count), o.ReserveBytes, s.fatal)
	s.rowFiles = rowfiles.New(rowfiles.Config{
		FS: s.fs, Dir: dir, MinBytes: cmp.Or(o.filedLeast, rowfiles.MinBytes), Now: o.Now, CheckSpace: s.wal.CheckSpace,
	})
	s.rows = rows.New(s.sorted, o.Now, o.MemoryBytes, o.largeLeast, cmp.Or(o.pagedLeast, pages.MinPaged))
	s.Usage = s.rows.Usage()
	s.Prewriter = Prewriter{s.rowFiles, o.Log}
	s.Holes.s = &s.checkpoints
	s.tick.reset()
	s.stats.now, s.stats.accounts, s.stats.timeline = o.Now, map[uint64]*counts{}, s.newTimeline()
	s.space = space{opt: &s.opt, id: id, wal: s.wal, rows: s.rows, stats: &s.stats}
	return s
}

// start begins the background work of a store that has been opened.
func (s *Store) start() {
	s.spiller = s.newSpiller()
	go s.spiller.run()
	if last, any := s.wal.LastFull(); any {
		s.noteEnd(last)
	}
	s.beginCheckpoint()
}

// Abandon is for a caller that cannot complete the current tick. The store writes nothing more, neither of that tick
// nor of the memory that it has changed. Close then only fsyncs, and the next start proceeds as after a crash.
func (s *Store) Abandon() { s.abandoned = true }

// Close ends the tick and fsyncs. The last store of a directory to close releases it. Close writes no checkpoint, so it
// is fast: the next Open reads the remaining rows from the log, at about the cost of reading them from the sorted
// store.
func (s *Store) Close() error {
	if s.closed {
		return nil
	}
	s.loader.Close()
	s.recounter.close()
	var err error
	if !s.abandoned {
		err = s.EndTick()
	}
	s.spiller.close()
	err = errors.Join(err, s.Sync())
	if err == nil {
		err = s.failure()
	}
	clean := err == nil && !s.abandoned
	if clean {
		if cerr := s.saveCounts(); cerr != nil {
			s.log.Warn("cannot save the key counts", "error", cerr)
		}
	}
	s.closeFiles()
	return errors.Join(err, s.leave(clean))
}

// closeFiles ends the store's use of the disk.
func (s *Store) closeFiles() {
	s.closed = true
	s.stats.timeline.Close()
	s.rowFiles.Close()
	s.wal.Close()
	s.disk.noteFull(s.id, false)
}

// lowSweepFactor speeds up the removal of flushed rows while writers wait for their space.
const lowSweepFactor = 8

// measureCandidatesEvery is the number of calls of Maintain that share one walk over all partitions.
const measureCandidatesEvery = 8

// Maintain does a slice of background work in the current tick. It examines up to limit rows of flushed partitions,
// removes their flushed data, and advances a checkpoint. It reports whether rows remain to be swept, gathered or moved.
// Checkpoints also advance without it, as long as there are ticks, but Options.LogKeepBytes is applied only here.
func (s *Store) Maintain(limit int) (more bool, err error) {
	if s.maintained%measureCandidatesEvery == 0 {
		// Every partition may have a minimum of candidates, which must not displace all rows of a small budget.
		s.candidateBytes = min(candidateBytes(s.replicas), s.opt.MemoryBytes/4)
	}
	s.maintained++
	s.countIndexed(0)
	tidying := s.rows.Tend()
	s.sorted.Tend()
	s.rowFiles.Expire()
	if err := s.writable(); err != nil {
		return len(s.sweeps) > 0, err
	}
	s.tendShares()
	if s.tick.Len() == 0 {
		s.background(max(limit, 0))
		// A checkpoint pins memory until it ends, so it must not be left half gathered when a load stops.
		if s.checkpoint != nil && !s.handed {
			s.advance(4 * gatherPerWork * max(limit, 0))
			tidying = true
		}
	}
	if s.tick.Len() == 0 && !slices.ContainsFunc(s.sweeps, sweep.mayClear) {
		s.beginErasure()
	}
	tidying = tidying || s.checkpoint != nil && s.checkpoint.onlyErases
	if s.tick.Len() == 0 && s.tendSpace() {
		tidying = true
	}
	s.tendLogCap() // after the checkpoint's work, which must not see a trim that the log lacks
	if s.disk.space() > wire.SpaceAmple {
		limit *= lowSweepFactor
	}
	relogging, err := s.Holes.tend(limit)
	if err != nil {
		return len(s.sweeps) > 0, err
	}
	tidying = s.tendRecount() || tidying || relogging
	s.stats.memory.Store(s.rows.Used())
	if len(s.sweeps) == 0 || limit <= 0 || s.Full() != nil {
		return len(s.sweeps) > 0 || tidying, s.failure()
	}
	if s.sorted.Hidden.Enabled() && s.clearSome(limit) {
		return true, nil
	}
	w := &s.sweeps[0]
	done, err := s.sweepSome(w, s.replicas.of(w.partition), limit)
	if done { // even after an error: unreadable rows cannot be removed
		s.sweeps = append(s.sweeps[:0], s.sweeps[1:]...)
		s.measure()
	}
	s.pushLarge()
	return len(s.sweeps) > 0, err
}

// Empty reports whether the store holds no row, no log entry and no hint at all.
func (s *Store) Empty() bool {
	for _, r := range s.replicas.all() {
		if r.rows.Len() > 0 || r.logged.n > 0 {
			return false
		}
	}
	if s.writable() != nil || s.tick.Len() > 0 || s.hints.count > 0 {
		return false
	}
	for p := range s.replicas.all() {
		if names := namesOf(format.SpaceData, p); s.sorted.MayHave(names.From, names.To) {
			return false
		}
	}
	return true
}
