package engine

import "fmt"

// EndTick writes what came since the last one. When it returns nil the bytes are with the operating system, and on the
// disk when the durability is Always, or One and a dot of the tick was issued here. After an error nothing of the tick
// may be acknowledged. An error that wraps ErrFull keeps the tick: what was put stays readable here, and a later
// EndTick tries again to write it, together with what came since. After any other error the store is done.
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
	s.turn()
	s.background(s.tick.work)
	s.tick.work = 0
	return nil
}

// EndDurably ends the tick and fsyncs it whatever the durability.
func (s *checkpoints) EndDurably() error {
	if err := s.EndTick(); err != nil {
		return err
	}
	return s.Sync()
}

// turn goes on to the next segment when this one is full, and begins a checkpoint when much of the log is used.
func (s *checkpoints) turn() {
	if !s.wal.Full() {
		return
	}
	if !s.wal.Rotate() {
		s.waitForRoom()
		return
	}
	s.noteEnd(s.rows.Segment())
	s.rows.BeginSegment(s.wal.Segment())
	s.beginCheckpoint()
	s.spiller.hurry.Store(s.wal.Used(6))
}

// background does a slice of what is due, in proportion to the work of the tick.
func (s *checkpoints) background(work int) {
	if s.checkpoint != nil {
		s.advance(gatherPerWork*work + gatherLeast)
	}
	if len(s.forgetting) > 0 {
		s.countIndexed(-s.replicas.of(s.forgetting[0]).dots.forget(s.rows.SpilledTo()))
		if s.forgetting = s.forgetting[1:]; len(s.forgetting) == 0 {
			s.capLog()
		}
	}
	s.rows.Reclaim(work)
}
