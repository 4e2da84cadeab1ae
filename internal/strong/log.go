package strong

import (
	"encoding/binary"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/binread"
	"shoal/internal/invariant"
	"shoal/internal/wire"
)

// entryLog is what memory holds of a log. Applied entries are read from the store when a replica is behind.
type entryLog struct {
	entries []logged // from header.base+1 on
	bytes   int
}

type logged struct {
	term  uint64
	bytes int
	entry *pb.Entry // nil once it is applied
}

// entryOverhead is what an entry counts for besides its data, so that a limit in bytes also bounds their number.
const entryOverhead = 64

func entryBytes(entries []*pb.Entry) (n int) {
	for _, e := range entries {
		n += len(e.Data) + entryOverhead
	}
	return n
}

func (l *entryLog) add(e *pb.Entry) {
	x := logged{e.GetTerm(), len(e.Data) + entryOverhead, e}
	l.entries, l.bytes = append(l.entries, x), l.bytes+x.bytes
}

// keep removes the entries outside [from, to).
func (l *entryLog) keep(from, to int) {
	for _, gone := range [][]logged{l.entries[:from], l.entries[to:]} {
		for i := range gone {
			l.bytes -= gone[i].bytes
		}
		clear(gone)
	}
	l.entries = l.entries[from:to]
}

func entryKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }

func (d *disk) logged(index uint64) *logged { return &d.log.entries[index-d.base-1] }

// termOf returns the term of an index from base to last.
func (d *disk) termOf(index uint64) uint64 {
	if index == d.base {
		return d.baseTerm
	}
	return d.logged(index).term
}

func (d *disk) readEntry(index uint64) (*pb.Entry, error) {
	b, err := d.read(entryKey(index))
	r := binread.New(b)
	e := &pb.Entry{Index: new(index), Term: new(r.Uvarint()), Type: pb.EntryType(r.Uvarint()).Enum()}
	e.Data = r.Rest()
	if err == nil {
		err = r.Err()
	}
	return e, err
}

// loadLog reads the log. If an entry is unreadable, the log ends before it, and the replica must be marked as lost.
func (d *disk) loadLog() error {
	for index := d.base + 1; index <= d.last; index++ {
		e, err := d.readEntry(index)
		switch {
		case err == nil:
			d.log.add(e)
			if index <= d.state.index {
				d.logged(index).entry = nil
			}
		case index <= d.state.index:
			d.log.add(&pb.Entry{}) // it is trimmed below, with all applied entries
		default:
			d.deleteEntries(index, d.last)
			d.last, d.commit = index-1, min(d.commit, index-1)
			return fmt.Errorf("entry %d of its log is unreadable: %w", index, err)
		}
	}
	if slices.ContainsFunc(d.log.entries, func(x logged) bool { return x.term == 0 }) {
		d.store.Together(func() {
			d.dropThrough(d.state.index)
			d.baseTerm = d.state.term
			d.save()
		})
	}
	return nil
}

func (d *disk) deleteEntries(from, through uint64) {
	for index := from; index <= through; index++ {
		d.store.Delete(wire.Ref{Partition: d.logPartition(), Key: entryKey(index)})
	}
}

func appendEntry(b []byte, e *pb.Entry) []byte {
	return append(appendNumbers(b, e.GetTerm(), uint64(e.GetType())), e.Data...)
}

// append atomically stores entries, which replace those from their first index on, and the header.
func (d *disk) append(entries []*pb.Entry) {
	d.store.Together(func() {
		if len(entries) > 0 {
			d.log.keep(0, int(entries[0].GetIndex()-d.base-1))
			last := entries[len(entries)-1].GetIndex()
			d.deleteEntries(last+1, d.last)
			d.last = last
		}
		for _, e := range entries {
			d.scratch = appendEntry(d.scratch[:0], e)
			d.write(entryKey(e.GetIndex()), d.scratch)
			d.log.add(e)
		}
		d.save()
	})
	if cap(d.scratch) > 2*d.cfg.Limits.Entry {
		d.scratch = nil
	}
}

// dropThrough removes applied entries from the front of the log. The caller saves the header.
func (d *disk) dropThrough(index uint64) {
	// After a crash, only the log can supply what the rows lack.
	if invariant.Enabled {
		invariant.Check(index <= d.state.index, "only applied entries are dropped")
	}
	d.deleteEntries(d.base+1, index)
	d.baseTerm = d.termOf(index)
	d.log.keep(int(index-d.base), len(d.log.entries))
	d.base = index
}

// trim drops the applied entries that all replicas have, and more if the log is too large. A replica that is catching
// up needs the entries after catchingUp.
func (d *disk) trim(allHave, catchingUp uint64) {
	through, bytes := d.base, d.log.bytes
	for ; through < d.state.index; through++ {
		limit := d.cfg.Limits.Log
		if through >= catchingUp {
			limit = d.cfg.Limits.CatchUpLog
		}
		if through >= allHave && bytes <= limit {
			break
		}
		bytes -= d.logged(through + 1).bytes
	}
	d.dropThrough(through)
}

// trimIdle drops what was kept for a replica that has caught up since, although no further entry is applied.
func (d *disk) trimIdle(catchingUp uint64) {
	d.store.Together(func() {
		base := d.base
		d.trim(0, catchingUp)
		if d.base != base {
			d.save()
		}
	})
}

// storage is the raft.Storage of a replica. That of a joining replica is empty, whatever the disk holds.
type storage struct {
	disk    *disk
	joining bool
}

func (s *storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	d := s.disk
	if s.joining {
		return &pb.HardState{}, &pb.ConfState{AutoLeave: new(false)}, nil
	}
	hard := &pb.HardState{Term: new(d.term), Vote: new(d.vote), Commit: new(max(d.commit, d.state.index))}
	return hard, d.state.conf, nil
}

func (s *storage) bounds() (base, last uint64) {
	if s.joining {
		return 0, 0
	}
	return s.disk.base, s.disk.last
}

func (s *storage) FirstIndex() (uint64, error) {
	base, _ := s.bounds()
	return base + 1, nil
}

func (s *storage) LastIndex() (uint64, error) {
	_, last := s.bounds()
	return last, nil
}

func (s *storage) Term(index uint64) (uint64, error) {
	switch base, last := s.bounds(); {
	case index < base:
		return 0, raft.ErrCompacted
	case index > last:
		return 0, raft.ErrUnavailable
	case s.joining:
		return 0, nil
	}
	return s.disk.termOf(index), nil
}

// Entries treats an applied entry that has become unreadable as trimmed, so that Raft sends a snapshot instead.
func (s *storage) Entries(from, to, maxBytes uint64) (entries []*pb.Entry, err error) {
	if base, _ := s.bounds(); from <= base {
		return nil, raft.ErrCompacted
	}
	for index, bytes := from, uint64(0); index < to; index++ {
		x := s.disk.logged(index)
		bytes += uint64(x.bytes)
		if bytes > maxBytes && index > from {
			break
		}
		e := x.entry
		if e == nil {
			if e, err = s.disk.readEntry(index); err != nil {
				return nil, raft.ErrCompacted
			}
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// Snapshot describes the applied state. Its rows travel outside Raft: see sender.
func (s *storage) Snapshot() (*pb.Snapshot, error) {
	x := &s.disk.state
	return &pb.Snapshot{
		Data:     x.append(nil),
		Metadata: &pb.SnapshotMetadata{Index: new(x.index), Term: new(x.term), ConfState: x.conf},
	}, nil
}
