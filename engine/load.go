package engine

import (
	"fmt"
	"math"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
)

// loadReplicas reads the snapshots of the store's replicas from Pebble.
func (s *opening) loadReplicas() error {
	it, err := s.sorted.Iter([]byte{format.SpaceReplica}, []byte{format.SpaceReplica + 1})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		err = s.loadReplica(it)
	}
	if err == nil && it.Error() != nil {
		err = sorted.Unreadable(it.Error())
	}
	if cerr := it.Close(); err == nil && cerr != nil {
		err = sorted.Unreadable(cerr)
	}
	if err != nil {
		return fmt.Errorf("clocks: %w", err)
	}
	return nil
}

func (s *opening) loadReplica(it *pebble.Iterator) error {
	value, err := it.ValueAndErr()
	if err != nil {
		return sorted.Unreadable(err)
	}
	name := it.Key()
	if len(name) != 3 {
		return fmt.Errorf("engine: %w: snapshot %x", ErrUnreadable, name)
	}
	if p := format.PartitionOf(name); !s.owns(p) {
		return s.checkAssigned(p)
	}
	payload, err := format.Unseal(name, value)
	var r *replica
	if err == nil {
		r, err = decodeReplica(payload)
	}
	if err != nil {
		s.sorted.Corruption.Count()
		s.log.Error("replica metadata is corrupt", "partition", format.PartitionOf(name), "error", err)
		r = newReplica(causal.Replica{Syncing: true})
		r.lost = true // unless the log has all of it
	}
	r.drops = r.gone // in case erasing failed when it was dropped
	s.place(format.PartitionOf(name), r)
	return nil
}

// countPartition adds the rows of a partition to the counters. It also verifies every checksum, loads as many rows into
// memory as the budget allows, and finds flushed rows that still need sweeping.
func (s *opening) countPartition(p ring.Partition, r *replica) error {
	sweeping := false
	count := func(name, value []byte, c causal.Row) {
		view := r.roughView(c)
		sweeping = sweeping || !same(view, c) || fullyFlushed(r, view)
		size := rows.StoredSize(c, value)
		r.counts.add(r.summarize(name, c, size), &s.stats)
		s.noteDead(r, name, c.GarbageAt())
		r.counts.resize(1, int64(len(name)+size), &s.stats)
	}
	s.rows.From(r.rows, 0, math.MaxInt, func(rec rows.Record) bool { // from the log
		if rec.Present() {
			if c, err := s.rows.ScratchDecode(rec.Value()); err == nil {
				count(rec.Name(), rec.Value(), c)
			}
		}
		return true
	})
	err := s.sorted.Scan(format.AppendSlot(nil, format.SpaceData, p, 0),
		format.After(format.AppendSpace(nil, format.SpaceData, p)), func(name, value []byte, err error) bool {
			if s.rows.Peek(r.rows, name) != nil {
				return true
			}
			var c causal.Row
			if err == nil {
				c, err = s.rows.Unpack(value)
			}
			if err != nil {
				s.rows.SetComplete(false)
				s.log.Error("a stored row is corrupt", "partition", p, "slot", format.SlotOfRow(name), "error", err)
				return true
			}
			count(name, value, c)
			s.rows.Offer(r.rows, name, value, c)
			return true
		})
	if sweeping {
		s.sweep(p)
	}
	return err
}
