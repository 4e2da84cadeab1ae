package engine

import (
	"fmt"

	"shoal/engine/format"
	"shoal/engine/wal"
	"shoal/internal/causal"
)

// replayLog replays the log into memory. It changes nothing on disk.
func (s *opening) replayLog() error {
	m, err := readMark(s.sorted, s.id)
	if err != nil {
		return err
	}
	s.loadCounts(m)
	s.lacking = map[string]error{}
	s.recovery, err = s.wal.Recover(m, s.afterStop, func(segment uint32, rec *wal.Record) error {
		if segment != s.rows.Segment() {
			s.rows.BeginSegment(segment)
		}
		s.countFrom(rec.Seq - 1)
		return s.replay(segment, rec, rec.Seq > m.Seq)
	})
	s.scratch.entry = format.Entry{} // it points into the last segment's bytes
	if err == nil && s.recovery.Next <= s.stoppedAt {
		s.recovery.Corrupt = true
	}
	return err
}

// replay indexes the dots of a record. If apply is set, because Pebble lacks the record, it also applies its rows and
// clocks.
func (s *opening) replay(segment uint32, rec *wal.Record, apply bool) error {
	e := &s.scratch.entry
	for body := rec.Body; len(body) > 0; {
		off := rec.Offset(body)
		var err error
		if body, err = e.Decode(body, true); err != nil {
			return fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
		if err := s.checkOwned(e); err != nil {
			return err
		}
		if e.Kind == format.EntryReplica && apply {
			if err := s.replayReplica(e); err != nil {
				return err
			}
			continue
		}
		if e.Kind == format.EntryDrop && apply {
			if err := s.replayDrop(e, rec.Seq); err != nil {
				return err
			}
			continue
		}
		if e.Kind == format.EntryHint {
			if apply {
				s.hints.set(e.Name, e.Block, len(e.Block), segment)
			}
			continue
		}
		r := s.replicas.of(e.Partition)
		if r == nil {
			return fmt.Errorf("%w: log entry for a replica that does not exist", ErrUnreadable)
		}
		for _, d := range e.Dots {
			s.logDot(e.Partition, d, segment, uint32(off))
			r.logged.add(d)
		}
		if apply {
			if err := s.replayEntry(r, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkOwned fails if an entry is of another store's partition. That is a wrong Options.ThreadOf, not corruption.
func (s *opening) checkOwned(e *format.Entry) error {
	p := e.Partition
	if e.Kind == format.EntryHint {
		p = format.PartitionOf(e.Name)
	}
	if s.owns(p) {
		return nil
	}
	return fmt.Errorf("partition %d is in the log of store %d of %d, but is assigned to another",
		p, s.id.index, s.id.count)
}

func (s *opening) replayReplica(e *format.Entry) error {
	in, err := decodeReplica(e.Block)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	r := s.replicas.of(e.Partition)
	if r == nil {
		r = newReplica(causal.Replica{})
		s.place(e.Partition, r)
	}
	r.Replica, r.gone = in.Replica, in.gone
	r.lost = false // the entry restores the complete clock
	r.changed = true
	return nil
}

func (s *opening) replayEntry(r *replica, e *format.Entry) error {
	r.changed = true
	if s.counting && (e.Kind == format.EntryFlush || e.Kind == format.EntryJoin) {
		clock, flushed := r.Clock.Clone(), r.Flushed.Clone()
		err := s.applyEntry(r, e)
		if e.Kind == format.EntryFlush || !flushed.Covers(&r.Flushed) {
			s.countFlush(e.Partition, r, &clock)
		}
		return err
	}
	return s.applyEntry(r, e)
}

func (s *opening) applyEntry(r *replica, e *format.Entry) error {
	r.Replica.Mark(e.Dots)
	switch e.Kind {
	case format.EntryPut, format.EntryCollect:
		r.Watermark = r.Watermark.Join(e.Over)
		return s.replayRow(r, e)
	case format.EntryFlush, format.EntryAdopt:
		c, err := causal.DecodeClock(e.Block)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
		if e.Kind == format.EntryFlush {
			r.Replica.Flush(&c)
		} else {
			r.Clock.Union(&c)
		}
	case format.EntryClear:
		s.forgetLacking(r)
		s.discardRows(e.Partition, r)
	case format.EntryTrim, format.EntryJoin:
		if err := r.take(e); err != nil {
			return fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
	}
	return nil
}
