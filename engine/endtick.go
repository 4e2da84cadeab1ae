package engine

import "fmt"

// EndTick writes the changes since the previous call. If it returns nil, the operating system has the bytes. They are
// also on disk if the durability is Always, or if it is One and this node issued a dot of the tick. After an error,
// nothing in the tick may be acknowledged. An error that wraps ErrFull keeps the tick: its rows stay readable, and a
// later EndTick retries it together with newer changes. Any other error stops the store.
func (s *checkpoints) EndTick() error {
	if err := s.writable(); err != nil {
		return err
	}
	if s.tick.Len() == 0 && !s.tick.pushed {
		s.background(0)
		return nil
	}
	err := s.push()
	if err == nil && s.syncsNow() {
		err = s.wal.Sync()
	}
	if err == nil {
		err = s.failure()
	}
	if err != nil {
		return fmt.Errorf("engine: commit a batch of writes: %w", err)
	}
	s.tick.pushed, s.tick.durably, s.tick.own = false, false, false
	s.stats.ticks.Add(1)
	s.space.watch()
	s.saving.work += s.tick.work
	s.turn()
	s.background(s.tick.work)
	s.tick.work = 0
	return nil
}

// EndDurably ends the tick and fsyncs it, regardless of the durability setting.
func (s *checkpoints) EndDurably() error {
	if err := s.EndTick(); err != nil {
		return err
	}
	return s.Sync()
}

// turn rotates to the next segment if the current one is full, and starts a checkpoint if much of the log is used.
func (s *checkpoints) turn() {
	s.wal.Charge(s.rows.TakeDirtied())
	if !s.wal.Full() && !s.space.endsSegment {
		return
	}
	if !s.wal.Rotate() {
		s.waitForRoom()
		return
	}
	s.noteEnd(s.rows.Segment())
	s.rows.BeginSegment(s.wal.Segment())
	s.beginCheckpoint()
	s.spiller.hurry.Store(s.wal.Used(6) || s.space.tight)
}

// background does a slice of pending work, in proportion to the work of the tick. It adds nothing to the tick.
func (s *checkpoints) background(work int) {
	if s.checkpoint != nil {
		s.advance(gatherPerWork*work + gatherLeast)
	}
	if len(s.forgetting) > 0 {
		s.countIndexed(-s.replicas.of(s.forgetting[0]).dots.forget(s.rows.SpilledTo()))
		s.forgetting = s.forgetting[1:]
	}
	s.tendCounts()
	s.rows.Reclaim(work)
}
