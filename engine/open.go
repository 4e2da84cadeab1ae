package engine

import (
	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/ring"
)

// read restores the store's state from Pebble and its log. It changes neither.
func (s *opening) read() error {
	if err := s.rows.Pages.Open(s.pageCounter, s.id.counterName()); err != nil {
		return err
	}
	if err := s.loadReplicas(); err != nil {
		return err
	}
	if err := s.loadHints(); err != nil {
		return err
	}
	return s.replayLog()
}

// settle makes what read has found durable, and the log ready for this run.
func (s *opening) settle() error {
	r := s.recovery
	if err := s.endReplayCounting(r.Next - 1); err != nil {
		return err
	}
	if r.Cut && !r.Corrupt {
		if err := s.cutTail(); err != nil {
			return err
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
	s.countHints()
	s.settleDurable()
	return s.settleWatermarks()
}

// cutTail discards a torn record, which an Open after a clean stop would take for corruption. If fsyncs were deferred,
// it may have been acknowledged, even without a reboot.
func (s *opening) cutTail() error {
	s.log.Warn("discarded an incomplete record at the end of the write-ahead log",
		"dir", s.wal.Dir(), "last", s.recovery.Next-1)
	if s.run.get().deferred {
		if err := s.run.update(func(r *runState) { r.tailLostIn = allStores }); err != nil {
			return err
		}
	}
	return s.wal.EndTail(s.recovery)
}

// joinRun gives the store the run's actor ID and doubts, once all stores have settled.
func (s *opening) joinRun() {
	state := s.run.get()
	s.tailLost, s.stateLost = state.tailLostIn != 0, state.stateLostIn != 0
	for _, r := range s.replicas.all() {
		r.ActorID, r.Seq = s.incarnation, 0
	}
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
