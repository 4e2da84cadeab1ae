package member

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// told is the member's disk as its machines have it: who must know of what is written there is told, whichever machine
// writes it.
type told struct {
	Store
	m *Member
}

func (s *told) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	s.Store.Put(ref, row, dots)
	s.m.Coord.Took(ref.Partition, ref.Key, dots)
}

func (s *told) Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.Store.Flush(p, dot, dropped)
	s.m.Coord.Took(p, nil, []causal.Dot{dot})
}

func (s *told) Renew(p ring.Partition) error {
	err := s.Store.Renew(p)
	if err == nil {
		s.m.Syncer.Renewed(p)
	}
	return err
}

func (s *told) Full() bool { return s.m.room.full }
