package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// A replica's GC watermark covers everything that it has garbage-collected or trimmed. Raising it discards the log
// entries at or below it in the same step: immediately for readers, and in Pebble at the next checkpoint.

// Logged returns the number of distinct dots of the partition that were logged and not trimmed, including compacted
// ones.
func (s *dotLog) Logged(p ring.Partition) int {
	if r := s.replicas.of(p); r != nil {
		return r.logged.n
	}
	return 0
}

// raise raises the GC watermark and discards the log entries that it covers.
func (s *dotLog) raise(r *replica, to causal.Vector) {
	if r.Watermark.CoversAll(to) {
		return
	}
	r.Watermark = r.Watermark.Join(to) // a new slice: the spiller reads the old one
	for _, d := range to {
		s.cutLog(r, d)
	}
}

func (s *dotLog) cutLog(r *replica, d causal.Dot) {
	if n := r.logged.cut(d.Actor, d.Seq); n > 0 {
		s.stats.logEntries.Add(-int64(n))
		s.countIndexed(-r.dots.cut(d.Actor, d.Seq))
		r.erase = r.erase.With(d)
	}
}

// take replays a trim or join entry of the log.
func (r *replica) take(e *format.Entry) error {
	b := e.Block
	if e.Kind == format.EntryJoin {
		for _, mine := range []*causal.Clock{&r.Clock, &r.Flushed} {
			var block []byte
			var err error
			if block, b, err = format.TakeBlock(b); err != nil {
				return err
			}
			c, err := causal.DecodeClock(block)
			if err != nil {
				return err
			}
			mine.Union(&c)
		}
	}
	v, rest, err := causal.DecodeVector(b)
	if err == nil && len(rest) > 0 {
		err = format.ErrEntry
	}
	if err == nil {
		r.Watermark = r.Watermark.Join(v)
	}
	return err
}
