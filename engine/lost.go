package engine

import (
	"errors"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// What Open does when the disk lost what it had promised to keep.
//
// A damaged log: the store begins with what stands before the damage, a consistent state of the past, says that a tail
// may be lost, and keeps the damaged segments aside. What was lost the others have, or they find that this replica is
// behind. There is one thing more: a row that was written again before a checkpoint was put together, in a newer
// segment than the checkpoint takes, is not in Pebble, which counts on the log for it, up to the sequence that the mark
// calls needed. So are log entries that were trimmed before the checkpoint kept them. When the log ends before that,
// the clocks say more than there is.
//
// Where a clock says too much, or is unreadable, neither the clock nor the rows are of use: the replica begins empty,
// as one that is to be filled.

// setAside keeps the segments that hold something behind the damage. What is lost is durably noted before.
func (s *opening) setAside(r *wal.Recovery) error {
	s.log.Error("the write-ahead log is corrupt: this node lost the writes after the last intact record, "+
		"and keeps the corrupt segments for inspection",
		"last", r.Next-1, "needed", r.Needs, "segments", r.Aside)
	s.sorted.Damage.Count()
	s.run.tailLost = true
	if err := writeRun(s.fs, s.opt.Dir, s.run); err != nil {
		return err
	}
	return s.wal.SetAside(r)
}

// replayDrop applies the entry that dropLost made.
func (s *opening) replayDrop(e *format.Entry, seq uint64) error {
	in, err := decodeReplica(e.Block)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	r := s.replicas.of(e.Partition)
	if r == nil {
		r = newReplica(causal.Replica{})
		s.place(e.Partition, r)
	}
	s.forgetLacking(r)
	s.dropRows(r, seq)
	r.Replica, r.gone = in.Replica, in.gone
	return nil
}

// dropLost empties replicas that have lost their clock, and makes it durable: first in the log, so that nothing before
// that is replayed again, then in Pebble, where all that there is is older.
func (s *opening) dropLost() error {
	var lost []ring.Partition
	for p, r := range s.replicas.all() {
		if r.lost {
			lost = append(lost, p)
			s.forgetLacking(r)
			s.dropRows(r, s.wal.Seq()+1)
			r.Replica = causal.Replica{Syncing: true}
			s.tick.b = format.AppendBlocked(s.tick.b, format.EntryDrop, p, nil, appendReplica(nil, r, nil))
		}
	}
	if len(lost) > 0 {
		s.log.Error("replica metadata is lost; these replicas start empty and need a full sync",
			"replicas", len(lost), "partitions", lost)
	}
	if s.tick.Len() > 0 {
		if err := s.push(); err != nil {
			return err
		}
		s.tick.pushed = false
		if err := s.wal.Sync(); err != nil {
			return err
		}
	}
	for _, r := range s.replicas.all() {
		s.afterStop = s.afterStop && !(r.drops && !r.gone) // the counters of the last run are not those of this store
	}
	return s.eraseDropped()
}

// dropUnprocessed deletes the entries of dots that no clock has any more: their segments were about to be recycled when
// the log lost them. A peer that was told such a dot would take it as processed, without its row.
// Entries that cannot be read are an error behind proven damage alone.
func (s *opening) dropUnprocessed(proven bool) error {
	t := s.sorted.NewTables(s.wal.RoomFor, nil)
	it, err := s.sorted.Iter([]byte{format.SpaceLog}, []byte{format.SpaceLog + 1})
	if err != nil {
		return err
	}
	for ok := it.First(); ok; ok = it.Next() {
		d, wellFormed := format.ParseDot(it.Key())
		r := s.replicas.of(format.PartitionOf(it.Key()))
		if r != nil && r.drops { // all of them go, which takes no room
			continue
		}
		if r == nil || !wellFormed || !r.Clock.Contains(d) {
			t.Set(slices.Clone(it.Key()), nil)
		}
	}
	if err := errors.Join(it.Error(), it.Close()); sorted.IsCorrupt(err) && !proven {
		s.sorted.Damage.Count()
		s.log.Error("stored replication log entries are corrupt", "error", err)
	} else if err != nil {
		t.End()
		return sorted.Unreadable(err)
	}
	return t.Ingest()
}
