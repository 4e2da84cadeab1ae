package engine

import (
	"bytes"

	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2"
)

// This file injects faults for tests of repair. Nothing else calls it.

// Lose deletes a row without updating the clock or the replication log, which still imply that it exists. It is for
// tests of repair.
func (s *writer) Lose(ref Ref) {
	name := format.AppendRow(nil, ref)
	r := s.replicas.of(ref.Partition)
	if rec, err := s.rows.Find(r.rows, name); err == nil && rec.Present() {
		r.counts.remove(s.summaryOf(r, rec), &s.stats)
		s.remove(r, ref.Partition, name, s.rows.Size(rec.Value()))
		s.pushLarge()
	}
}

// Corrupt flips a bit of a row, for tests of repair: in memory, and in the sorted store if it is there.
func (s *writer) Corrupt(ref Ref) error {
	name := format.AppendRow(nil, ref)
	r := s.replicas.of(ref.Partition)
	if value, closer, err := s.sorted.DB.Get(name); err == nil {
		bad := bytes.Clone(value)
		bad[len(bad)-1] ^= 4
		if err := closer.Close(); err != nil {
			return err
		}
		if err := s.sorted.DB.Set(name, bad, pebble.NoSync); err != nil {
			return err
		}
	}
	s.rows.Corrupt(r.rows, name)
	return nil
}
