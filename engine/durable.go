package engine

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// durableClock tracks the part of a replica's clock that is known to be on disk. A write only records which log record
// holds the last change. Durable copies the clock on demand, and promotes the copy once the log is durable up to that
// record.
type durableClock struct {
	clock     *causal.Clock // immutable
	pending   *causal.Clock // nil: none
	pendingAt uint64
	copied    bool // the clock is unchanged since the newest copy, even within its record
}

// Durable returns a replica's clock as of the last fsync or slightly earlier, so never ahead of what survives a power
// failure. It only grows while the store is open, and equals the replica's clock once everything is fsynced. The result
// is valid until the next call for the partition and must not be modified. It is nil if there is no local replica.
func (s *dotLog) Durable(p ring.Partition) *causal.Clock {
	r := s.replicas.of(p)
	if r == nil {
		return nil
	}
	d, synced := &r.durable, s.wal.Durable()
	d.promote(synced)
	if d.pending == nil && !d.copied {
		c := r.Clock.Clone()
		d.pending, d.pendingAt, d.copied = &c, r.touched, true
		d.promote(synced)
	}
	if d.clock == nil { // created and not yet fsynced
		d.clock = &causal.Clock{}
	}
	return d.clock
}

func (d *durableClock) promote(synced uint64) {
	if d.pending != nil && d.pendingAt <= synced {
		d.clock, d.pending = d.pending, nil
	}
}
