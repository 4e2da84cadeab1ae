package engine

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// durableClock is what is known to be on the disk of a replica's clock. Writes do nothing for it but note in which
// record of the log the last change goes; whoever asks has a copy made, which is promoted when the log is durable up to
// that record.
type durableClock struct {
	clock     *causal.Clock // never changed
	pending   *causal.Clock // nil: none
	pendingAt uint64
	copied    bool // nothing has changed since the newest copy, not even within its record
}

// Durable is the clock of a replica as of the last fsync, or a little older: never ahead of what a power cut leaves.
// It only grows while the store is open, and reaches the replica's clock when everything is fsynced. It is valid until
// the next call for the partition; the caller must not change it. nil: no replica here.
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
