package engine

import (
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

func (s *base) fatal(err error) {
	if s.failed.CompareAndSwap(nil, &err) {
		s.opt.OnFatal(err)
	}
}

func (s *base) failure() error {
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (s *base) writable() error {
	if s.sorted.Closed() {
		return sorted.ErrClosed
	}
	return s.failure()
}

// place puts a replica, which has no rows yet, in its partition.
func (s *base) place(p ring.Partition, r *replica) {
	r.rows = s.rows.Part(p)
	s.replicas.set(p, r)
}

// Partitions returns those that have a replica here, in order.
func (s *base) Partitions() []ring.Partition {
	var ps []ring.Partition
	for p, r := range s.replicas.all() {
		if !r.gone {
			ps = append(ps, p)
		}
	}
	return ps
}

// Replica returns the live causal state of a partition, nil when there is no replica of it here. The single caller may
// issue dots from it (Next); its clock is changed by Put, Mark, Flush and AdoptClock alone, so that it is stored.
func (s *base) Replica(p ring.Partition) *causal.Replica {
	if r := s.replicas.of(p); r != nil && !r.gone {
		return &r.Replica
	}
	return nil
}

func (s *base) measure() {
	s.stats.diskBytes.Store(s.sorted.DiskBytes())
	s.stats.memory.Store(s.rows.Used())
}
