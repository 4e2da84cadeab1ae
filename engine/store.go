package engine

import (
	"cmp"
	"errors"
	"slices"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/rowfiles"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// checkpointsPerLog is about how many checkpoints of new rows amount to Options.LogBytes.
const checkpointsPerLog = 4

// Open opens the store in o.Dir, creating it if necessary, and gives every replica a new actor ID. On return, that ID
// and everything that the previous run left are fsynced.
//
// Open fails if another process has the directory open, or if the sorted store's position in the log is unknown.
// Unreadable rows are only counted, because other replicas can repair them. If the log is corrupt, the store starts
// from the records before the corruption and sets TailMayBeLost. A replica without a clock starts empty, with Syncing
// set.
func Open(o Options) (*Store, error) {
	o.defaults()
	s := &Store{}
	s.opt, s.log, s.hints.j = o, o.Log, &s.journal
	s.fs = files.New(o.FS, o.FS.PathJoin(o.Dir, "ballast"), s.fatal)
	s.wal = wal.New(s.fs, o.FS.PathJoin(o.Dir, "log"), o.LogBytes, o.ReserveBytes, s.fatal)
	s.rowFiles = rowfiles.New(rowfiles.Config{
		FS: s.fs, Dir: o.FS.PathJoin(o.Dir, "log"), MinBytes: cmp.Or(o.filedLeast, rowfiles.MinBytes), Now: o.Now,
		CheckSpace: s.wal.CheckSpace,
	})
	s.sorted = sorted.New(s.fs, o.FS.PathJoin(o.Dir, "rows"), o.FS.PathJoin(o.Dir, "spill"), o.Log, s.fatal)
	s.sorted.ExpectCheckpoints(o.LogBytes/checkpointsPerLog, o.ReserveBytes/4)
	s.rows = rows.New(s.sorted, o.Now, o.MemoryBytes, o.largeLeast, cmp.Or(o.pagedLeast, pages.MinPaged))
	s.Usage = s.rows.Usage()
	s.Prewriter = Prewriter{s.rowFiles, o.Log}
	s.Holes.s = &s.checkpoints
	s.tick.reset()
	s.stats.now, s.stats.accounts, s.stats.timeline = o.Now, map[uint64]*counts{}, s.newTimeline()
	var err error
	if fault := causal.Try(func() { err = (&opening{Store: s}).open() }); fault != nil {
		err = fault
	}
	if err != nil {
		return nil, errors.Join(err, s.release())
	}
	s.fs.TakeBallast()
	s.reclaimer = newReclaimer(&s.opt, s.sorted, s.rows.Pages, s.workspace)
	s.spiller = s.newSpiller()
	s.measure()
	s.space = space{opt: &s.opt, wal: s.wal, rows: s.rows, stats: &s.stats, reclaimer: s.reclaimer}
	s.space.measure()
	s.workspace.Hold(!s.space.tight)
	go s.spiller.run()
	if last, any := s.wal.LastFull(); any {
		s.noteEnd(last)
	}
	s.beginCheckpoint()
	return s, nil
}

// Close ends the tick, fsyncs and releases the directory. It writes no checkpoint, so it is fast: the next Open reads
// the remaining rows from the log, at about the cost of reading them from the sorted store.
func (s *Store) Close() error {
	if s.sorted.Closed() {
		return nil
	}
	s.loader.Close()
	s.recounter.close()
	err := s.EndTick()
	s.spiller.close()
	s.workspace.Hold(false)
	err = errors.Join(err, s.Sync())
	if err == nil {
		err = s.failure()
	}
	clean := err == nil
	if clean {
		if cerr := s.saveCounts(); cerr != nil {
			s.log.Warn("cannot save the key counts", "error", cerr)
		}
	}
	s.stats.timeline.Close()
	s.wal.Close()
	return errors.Join(err, s.releaseRun(clean))
}

func (s *Store) releaseRun(clean bool) error {
	err := s.sorted.Close()
	if clean && err == nil && s.failed.Load() == nil {
		s.run.clean = true
		err = writeRun(s.fs, s.opt.Dir, s.run)
	}
	return errors.Join(err, s.release())
}

func (s *Store) release() error {
	s.stats.timeline.Close()
	s.rowFiles.Close()
	s.wal.Close()
	return errors.Join(s.sorted.Close(), s.sorted.Unlock())
}

// lowSweepFactor speeds up the removal of flushed rows while writers wait for their space.
const lowSweepFactor = 8

// measureCandidatesEvery is the number of calls of Maintain that share one walk over all partitions.
const measureCandidatesEvery = 8

// Maintain does a slice of background work in the current tick. It examines up to limit rows of flushed partitions,
// removes their flushed data, and advances a checkpoint. It reports whether rows remain to be swept, gathered or moved.
// Checkpoints also advance without it, as long as there are ticks.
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
	if s.space.level > wire.SpaceAmple {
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
	it, err := s.sorted.Iter([]byte{format.SpaceData}, []byte{format.SpaceData + 1})
	if err != nil {
		return false
	}
	found := it.First()
	err = errors.Join(it.Error(), it.Close())
	return !found && err == nil
}
