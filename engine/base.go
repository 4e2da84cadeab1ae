package engine

import (
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

func (s *base) writable() error {
	if s.closed || s.abandoned {
		return sorted.ErrClosed
	}
	return s.failure()
}

// place installs a replica, which has no rows yet, for a partition.
func (s *base) place(p ring.Partition, r *replica) {
	r.rows = s.rows.Part(p)
	s.replicas.set(p, r)
	s.sorted.Claim(p)
}

// Partitions returns the partitions that have a local replica, in order.
func (s *base) Partitions() []ring.Partition {
	var ps []ring.Partition
	for p, r := range s.replicas.all() {
		if !r.gone {
			ps = append(ps, p)
		}
	}
	return ps
}

// Replica returns the current causal state of a partition, or nil if it has no local replica. The caller may issue dots
// from it (Next), but must change its clock only through Put, Mark, Flush and AdoptClock, which persist the change.
func (s *base) Replica(p ring.Partition) *causal.Replica {
	if r := s.replicas.of(p); r != nil && !r.gone {
		return &r.Replica
	}
	return nil
}

// measure publishes the sizes that only the store's caller may read. The spiller measures the sorted store.
func (s *base) measure() {
	s.stats.countBytes.Store(s.stats.timeline.DiskBytes())
	s.stats.memory.Store(s.rows.Used())
}
