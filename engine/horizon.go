package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// The horizon of a replica is below what it has forgotten. Whatever raises it forgets the log entries at or below it,
// in the same step: at once for everybody who asks, in Pebble with the next checkpoint.

// Logged is how many dots of the partition were logged and not trimmed, each counted once, compacted or not.
func (s *dotLog) Logged(p ring.Partition) int {
	if r := s.replicas.of(p); r != nil {
		return r.logged.n
	}
	return 0
}

// raise raises the horizon and forgets.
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

// take applies a trim or a join of the log.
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

// bases is the vector of a clock: up to it, it has no hole.
func bases(c *causal.Clock) causal.Vector {
	v := make(causal.Vector, 0, len(c.Entries()))
	for _, e := range c.Entries() {
		if e.Base > 0 {
			v = append(v, causal.Dot{Actor: e.Actor, Seq: e.Base})
		}
	}
	return v
}
