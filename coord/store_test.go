package coord

import (
	"errors"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// memory is a Store of one partition's replica.
type memory struct {
	replica   causal.Replica
	rows      map[string]causal.Row
	corrupted map[string]bool
	hints     map[string]causal.Row
	full      bool // the disk
	looks     int  // at rows

	took func(ring.Partition, []byte, []causal.Dot) // is called for each put; may be nil

	largeFrom int // collections of this many elements use the large form
	failIn    int // if positive, large rows are paged, and that load from now fails; see paged
}

func newMemory(actor causal.Actor) *memory {
	return &memory{
		replica: causal.Replica{ActorID: actor}, rows: map[string]causal.Row{}, corrupted: map[string]bool{},
		hints: map[string]causal.Row{}, largeFrom: 1,
	}
}

func (s *memory) Full() bool { return s.full }

func (s *memory) Touch([]wire.Ref) {}

func (s *memory) Replica(ring.Partition) *causal.Replica { return &s.replica }

func (s *memory) Row(ref wire.Ref) (causal.Row, error) {
	s.looks++
	if s.corrupted[string(ref.Key)] {
		return causal.Row{}, errors.New("checksum")
	}
	return s.replica.View(s.rows[string(ref.Key)]).Flat(), nil
}

func (s *memory) Look(ref wire.Ref) (causal.Row, error) {
	row, err := s.Row(ref)
	if stored := s.replica.View(s.rows[string(ref.Key)]); err == nil && stored.HasTrees() {
		return stored, nil
	}
	return s.paged(string(ref.Key), row.ToLarge(s.largeFrom)), err
}

func (s *memory) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	failIn := s.failIn
	s.failIn = 0 // the engine stores a delta without reading the other pages
	if row = row.Settled(); row.Text == nil {
		row = row.Flat()
	}
	s.rows[string(ref.Key)], s.failIn = row, failIn
	s.replica.Mark(dots)
	if s.took != nil {
		s.took(ref.Partition, ref.Key, dots)
	}
}

func (s *memory) AdoptClock(_ ring.Partition, c *causal.Clock) { s.replica.Clock.Union(c) }

func (s *memory) Mark(_ wire.Ref, dots []causal.Dot) { s.replica.Mark(dots) }

func (s *memory) Renew(ring.Partition) error {
	s.replica.ActorID, s.replica.Seq = s.replica.ActorID+100, 0
	return nil
}

func (s *memory) Together(f func()) { f() }

func (s *memory) Hint(ref wire.Ref) (causal.Row, error) {
	return s.hints[string(ref.Key)], nil
}

func (s *memory) Flush(_ ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.replica.Flush(dropped)
	s.replica.Mark([]causal.Dot{dot})
}

func (s *memory) Count(_ ring.Partition, now int64) (n int64) {
	for _, row := range s.rows {
		if s.replica.View(row).LiveCount(now) > 0 {
			n++
		}
	}
	return n
}

func (s *memory) CountSlot(ring.Slot, int64) int64 { return s.Count(0, 0) }

func (s *memory) CountDatabase(ring.Partition, int, int64) (keys, expires, left int64) {
	return 0, 0, 0
}

func newActor(i int) causal.Actor { return causal.Actor(10 + i) }
