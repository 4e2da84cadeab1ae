package engine

import (
	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

func (s *opening) open() error {
	in := func(name string) string { return s.fs.PathJoin(s.opt.Dir, name) }
	if err := files.MakeDirs(s.fs, s.opt.Dir, in("rows"), in("log"), in("meta"), in("spill"),
		in("ballast"), in(countsDir)); err != nil {
		return err
	}
	if err := s.sorted.Lock(s.opt.Dir); err != nil {
		return err
	}
	s.workspace = files.NewWorkspace(s.opt.FS, in("workspace"), s.opt.ReserveBytes/2)
	if err := s.beginRun(); err != nil {
		return err
	}
	var err error
	if s.meta, err = openMeta(s.fs, in("meta")); err != nil {
		return err
	}
	if err := s.sorted.Open(s.opt.CacheBytes, s.opt.OpenTables); err != nil {
		return err
	}
	if err := s.rows.Pages.Open(); err != nil {
		return err
	}
	s.run.allowForms(s.rows.Pages, s.rowFiles, s.sorted)
	return s.recover()
}

// beginRun reads the previous run's state and records the start of this run.
func (s *opening) beginRun() error {
	last, found, err := readRun(s.fs, s.opt.Dir)
	if err != nil {
		return err
	}
	if !found {
		last = run{clean: true}
		if begun, err := s.wal.Begun(); err != nil {
			return err
		} else if begun { // data without a run file: assume an unclean stop
			last = run{deferred: true, tailLost: true}
		}
	}
	s.last, s.afterStop = last, found && last.clean
	if err := s.forgetForeignCounts(); err != nil {
		return err
	}
	s.run = last.next(s.opt.MachineBoot, s.opt.Durability != Always)
	s.run.tailLost = s.run.tailLost || s.opt.Restored || s.opt.Behind
	s.run.stateLost = s.run.stateLost || s.opt.Restored
	s.run.incarnation = s.newActor(func(a causal.Actor) bool { return a == last.incarnation })
	return writeRun(s.fs, s.opt.Dir, s.run)
}

func (s *opening) recover() error {
	if err := s.loadReplicas(); err != nil {
		return err
	}
	if err := s.loadHints(); err != nil {
		return err
	}
	s.lacking = map[string]error{}
	r, err := s.recoverLog()
	if err != nil {
		return err
	}
	s.scratch.entry = format.Entry{} // it points into the last segment's bytes
	if err := s.refuseLoss(r); err != nil {
		return err
	}
	if err := s.endReplayCounting(r.Next - 1); err != nil {
		return err
	}
	if r.Cut && !r.Corrupt {
		s.log.Warn("discarded an incomplete record at the end of the write-ahead log", "last", r.Next-1)
		if err := s.wal.EndTail(r); err != nil { // or an Open after a clean stop would see corruption
			return err
		}
		if s.run.deferred { // the record may have been acknowledged, even without a reboot
			s.run.tailLost = true
		}
	}
	if r.Corrupt || !s.afterStop {
		// Do this while the next Open would still detect the corruption. Do it also if none is proven: records that a
		// checkpoint saw as durable may be gone, with no later record to reveal it.
		if err := s.dropUnprocessed(r.Corrupt); err != nil {
			return err
		}
	}
	if r.Corrupt {
		if err := s.setAside(r); err != nil {
			return err
		}
	}
	if err := s.wal.Settle(r); err != nil {
		return err
	}
	if err := s.rowFiles.RemoveUnused(); err != nil {
		return err
	}
	s.wal.ChargeFile(s.rowFiles.Bytes()) // what earlier runs charged is not stored
	s.rows.Spilled(r.Through)
	s.rows.BeginSegment(s.wal.Segment())
	if r.Unsound() {
		for _, rep := range s.replicas.all() {
			rep.lost = true
		}
	}
	if err := s.dropLost(); err != nil {
		return err
	}
	if err := s.eraseCleared(); err != nil {
		return err
	}
	if err := s.spoilLacking(); err != nil {
		return err
	}
	if err := s.settleRun(); err != nil {
		return err
	}
	s.countHints()
	s.settleLogCap()
	s.settleDurable()
	if err := s.settleWatermarks(); err != nil {
		return err
	}
	return s.countRows()
}

// settleRun updates the run file, once everything from the previous run is durable and all clocks are known.
func (s *opening) settleRun() error {
	s.run.deferred = s.opt.Durability != Always
	if s.knownActor(s.run.incarnation) {
		s.run.incarnation = s.newActor(s.knownActor)
	}
	for _, r := range s.replicas.all() {
		r.ActorID, r.Seq = s.run.incarnation, 0
	}
	return writeRun(s.fs, s.opt.Dir, s.run)
}

// settleDurable records that everything recovered is on disk.
func (s *opening) settleDurable() {
	for p, r := range s.replicas.all() {
		r.touched = s.wal.Seq()
		s.Durable(p)
	}
}

// settleWatermarks rebuilds the sets of logged dots after replay and trims them to the GC watermarks.
func (s *opening) settleWatermarks() error {
	for p, r := range s.replicas.all() {
		if !r.loggedKnown {
			if err := s.findLogged(p, r); err != nil {
				return err
			}
		}
		s.stats.logEntries.Add(int64(r.logged.n))
		for _, d := range r.Watermark {
			s.cutLog(r, d)
		}
	}
	return nil
}

// findLogged reads which dots have entries in Pebble, for a replica whose snapshot does not list them.
func (s *opening) findLogged(p ring.Partition, r *replica) error {
	r.loggedKnown = true
	prefix := format.AppendSpace(nil, format.SpaceLog, p)
	it, err := s.sorted.Iter(prefix, format.After(prefix))
	if err != nil {
		return err
	}
	for ok := it.First(); ok; ok = it.Next() {
		if d, ok := format.ParseDot(it.Key()); ok {
			r.logged.add(d)
		}
	}
	err = it.Error()
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	if sorted.IsCorrupt(err) {
		s.sorted.Corruption.Count()
		s.log.Error("stored replication log entries are corrupt", "partition", p, "error", err)
		return nil
	}
	if err != nil {
		return sorted.Unreadable(err)
	}
	return nil
}
