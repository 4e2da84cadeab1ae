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

// This file handles, during Open, the loss of data that had been fsynced.
//
// If the log is corrupt, the store starts from the records before the corruption, which form a consistent earlier
// state. It sets TailMayBeLost in all stores, and keeps the corrupt segments aside. Other replicas have the lost
// writes, or detect that this one is behind.
//
// A checkpoint omits rows that were rewritten in a newer segment, and log entries that were trimmed before it could
// preserve them. For those, Pebble depends on the log up to the sequence in the mark's Needs. If the log ends earlier,
// the clocks claim more than the store holds.
//
// If a clock claims too much or is unreadable, neither it nor the rows are usable. The replica starts empty and needs a
// full sync.

// ErrWouldLose is wrapped by the error of an Open with Options.OnlyCopy that would succeed without it.
var ErrWouldLose = errors.New("it would start without some of its data")

// loss names the corrupt part through which the store has lost durable writes, or returns "".
func (s *opening) loss() (what string) {
	for p, rep := range s.replicas.all() {
		if rep.lost {
			what = fmt.Sprint("the metadata of partition ", p)
		}
	}
	if s.recovery.Corrupt || s.recovery.Unsound() {
		what = "the write-ahead log"
	}
	return what
}

// setAside preserves the segments that hold data after the corruption. It first records the loss durably.
func (s *opening) setAside(r *wal.Recovery) error {
	s.log.Error("the write-ahead log is corrupt: this node lost the writes after the last intact record, "+
		"and keeps the corrupt segments for inspection",
		"dir", s.wal.Dir(), "last", r.Next-1, "needed", r.Needs, "segments", r.Aside)
	s.sorted.Corruption.Count()
	if err := s.run.update(func(r *runState) { r.tailLostIn, r.stateLostIn = allStores, allStores }); err != nil {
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

// dropLost durably empties the replicas that have lost their clock: first in the log, so that earlier records are not
// replayed, then in Pebble, whose contents are all older.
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
	return s.eraseDropped()
}

// dropUnprocessed deletes the log entries in Pebble whose dots are in no clock any more. Their segments were about to
// be recycled when the log lost them. A peer that received such a dot would treat it as processed without having its
// row. Unreadable entries are an error only if the log is proven corrupt.
func (s *opening) dropUnprocessed(proven bool) error {
	t := s.sorted.NewTables(s.wal.CheckSpace, nil)
	it, err := s.sorted.Iter([]byte{format.SpaceLog}, []byte{format.SpaceLog + 1})
	if err != nil {
		return err
	}
	for ok := it.First(); ok; {
		d, wellFormed := format.ParseDot(it.Key())
		p := format.PartitionOf(it.Key())
		switch r := s.replicas.of(p); {
		case !s.owns(p) || r != nil && r.drops: // the entries of a dropped replica are erased, which needs no space
			ok = it.SeekGE(namesOf(format.SpaceLog, p).To)
		case r == nil || !wellFormed || !r.Clock.Contains(d):
			t.Set(slices.Clone(it.Key()), nil)
			ok = it.Next()
		default: // the clock has every dot up to its base, so a long replication log is not read
			d.Seq = max(d.Seq, r.Clock.Base(d.Actor))
			ok = it.SeekGE(append(format.AppendDot(nil, p, d), 0))
		}
	}
	if err := errors.Join(it.Error(), it.Close()); sorted.IsCorrupt(err) && !proven {
		s.sorted.Corruption.Count()
		s.log.Error("stored replication log entries are corrupt", "error", err)
	} else if err != nil {
		t.End()
		return sorted.Unreadable(err)
	}
	return t.Ingest()
}
