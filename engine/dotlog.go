package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
)

// Log calls fn with the partition's log entries whose dots are not in lacks (nil: all entries), ordered by actor, then
// seq. It includes the current tick and excludes entries at or below the GC watermark. It stops when fn returns false
// or after limit entries (0: no limit). It seeks past what lacks contains, so the cost is proportional to what is
// missing.
//
// The caller may keep entries but not modify them, and fn must not write. An unreadable entry ends the call with an
// error that wraps ErrUnreadable, because what follows may be incomplete. An old entry may be absent if the same actor
// wrote the key again; see logcompact.go.
func (s *dotLog) Log(p ring.Partition, lacks *causal.Clock, limit int, fn func(LogEntry) bool) error {
	if err := s.push(); err != nil {
		return err
	}
	r := s.replicas.of(p)
	if r == nil || lacks != nil && lacks.Covers(&r.Clock) { // the common case, which needs no search
		return nil
	}
	s.indexDots()
	if lacks == nil {
		lacks = &causal.Clock{}
	}
	old := oldDots{p: p, lacks: lacks, watermark: r.Watermark}
	var err error
	if !r.liveLogHasAll(lacks, s.rows.SpilledTo()) {
		prefix := format.AppendSpace(nil, format.SpaceLog, p)
		if old.it, err = s.sorted.Iter(prefix, format.After(prefix)); err != nil {
			return err
		}
	}
	if old.it != nil && s.sorted.Holes.Spans().Overlaps(namesOf(format.SpaceLog, p)) {
		err = causal.ErrHole
	} else {
		err = s.mergeLog(r, &old, limit, fn)
	}
	if old.it != nil {
		s.sorted.CountBlocking(old.it)
		if cerr := old.it.Close(); err == nil && cerr != nil {
			err = sorted.Unreadable(cerr)
		}
	}
	if err != nil {
		return fmt.Errorf("log of partition %d: %w", p, err)
	}
	return nil
}

// fewDots bounds the work of liveLogHasAll.
const fewDots = 4096

// liveLogHasAll reports whether a clock lacks only a few dots, all of which are in the segments after spilled. That is
// usual for an owner that is connected. The dots must be indexed.
func (r *replica) liveLogHasAll(lacks *causal.Clock, spilled uint32) bool {
	live, known := dotCursor{x: r.dots, lacks: lacks, watermark: r.Watermark, through: spilled}, lacks.Clone()
	for range fewDots {
		d, _, ok := live.next()
		if !ok {
			return known.Covers(&r.Clock)
		}
		known.Add(d)
	}
	return false
}

// mergeLog merges the dots of recycled segments, which are in Pebble, with those of live segments. A dot may be in
// both.
func (s *dotLog) mergeLog(r *replica, old *oldDots, limit int, fn func(LogEntry) bool) error {
	live := dotCursor{x: r.dots, lacks: old.lacks, watermark: r.Watermark, through: s.rows.SpilledTo()}
	od, oldOK, err := old.first()
	ld, at, liveOK := live.next()
	begun := map[dotAt]begunEntry{}
	for passed := 0; err == nil && (oldOK || liveOK); {
		var e LogEntry
		takeLive := liveOK && (!oldOK || ld.Compare(od) <= 0)
		same := oldOK && liveOK && ld == od
		if takeLive {
			e, err = s.sharedEntry(begun, ld, at)
		} else {
			e, err = old.entry(od)
		}
		if err != nil {
			return err
		}
		passed++
		if !fn(e) || passed == limit {
			return nil
		}
		if takeLive {
			ld, at, liveOK = live.next()
		}
		if !takeLive || same {
			od, oldOK, err = old.next()
		}
	}
	return err
}

// begunEntry is a log entry that was read for one of its dots, with the number of its dots still to come.
type begunEntry struct {
	entry LogEntry
	left  int
}

// sharedEntry is liveEntry with a cache, for iterating over the log. A write of many elements is one entry that lists
// all their dots. It is read once and kept in begun, by position, until its last dot has been returned.
func (s *dotLog) sharedEntry(begun map[dotAt]begunEntry, d causal.Dot, at dotAt) (_ LogEntry, err error) {
	place := dotAt{segment: at.segment, off: at.off}
	x, ok := begun[place]
	if !ok {
		if x.entry, err = s.liveEntry(d, at); err != nil {
			return LogEntry{}, err
		}
		x.left = len(s.scratch.entry.Dots)
	}
	x.left--
	if x.left > 0 {
		begun[place] = x
	} else {
		delete(begun, place)
	}
	x.entry.Dot = d
	return x.entry, nil
}

// liveEntry reads the entry of a dot from its segment.
func (s *dotLog) liveEntry(d causal.Dot, at dotAt) (LogEntry, error) {
	f, err := s.wal.Reader(at.segment)
	if err == nil && f == nil {
		err = errors.New("its write-ahead log segment no longer exists")
	}
	if err != nil {
		return LogEntry{}, fmt.Errorf("engine: log entry: %w", err)
	}
	e, rest := &s.scratch.entry, []byte(nil)
	for size := 256; ; size *= 16 {
		if cap(s.scratch.entryBytes) < size {
			s.scratch.entryBytes = make([]byte, size)
		}
		b := s.scratch.entryBytes[:size]
		n, rerr := f.ReadAt(b, int64(at.off))
		if rerr != nil && !errors.Is(rerr, io.EOF) {
			return LogEntry{}, fmt.Errorf("engine: read the write-ahead log: %w", rerr)
		}
		if rest, err = e.Decode(b[:n], false); err == nil || n < size {
			break
		}
	}
	if err != nil {
		s.sorted.Corruption.Count()
		return LogEntry{}, fmt.Errorf("engine: %w: segment %d at %d: %w", ErrUnreadable, at.segment, at.off, err)
	}
	if e.Kind == format.EntryFlush {
		return format.FlushEntry(d, e.Block)
	}
	ref, ok := format.ParseRow(e.Name)
	if !ok {
		return LogEntry{}, fmt.Errorf("engine: %w: log entry with a malformed name", ErrUnreadable)
	}
	out := LogEntry{Dot: d, Slot: ref.Slot, Key: ref.Key}
	if e.Kind == format.EntryPut && mayBeDelta(rest) {
		out.Change = changeAt(f, int64(at.off))
	}
	return out, nil
}

// mayBeDelta reports whether the value of a put may be a delta, judging by its first bytes.
func mayBeDelta(b []byte) bool {
	_, size := binary.Uvarint(b)
	return size == 0 || size > 0 && (len(b) <= size+format.SealSize || causal.IsDelta(b[size+format.SealSize:]))
}

// changeAt returns the delta written by the put at an offset, or the zero Row if it is not a delta or is unreadable.
func changeAt(f io.ReaderAt, off int64) (none causal.Row) {
	var e format.Entry
	for size := 1 << 10; ; size *= 16 {
		b := make([]byte, size) // the result aliases this buffer
		n, err := f.ReadAt(b, off)
		if err != nil && !errors.Is(err, io.EOF) {
			return none
		}
		if _, err = e.Decode(b[:n], true); err == nil {
			break
		}
		if n < size {
			return none
		}
	}
	payload, err := format.Unseal(e.Name, e.Block)
	if err != nil || !causal.IsDelta(payload) {
		return none
	}
	c, err := causal.DecodeRow(payload)
	if err != nil {
		return none
	}
	return c
}

// oldDots iterates over a partition's dots in Pebble, skipping those that a clock contains.
type oldDots struct {
	p         ring.Partition
	lacks     *causal.Clock
	watermark causal.Vector
	it        *pebble.Iterator // nil: there are none
}

func (o *oldDots) first() (causal.Dot, bool, error) {
	if o.it == nil {
		return causal.Dot{}, false, nil
	}
	return o.settle(o.it.First())
}

func (o *oldDots) next() (causal.Dot, bool, error) { return o.settle(o.it.Next()) }

func (o *oldDots) settle(ok bool) (causal.Dot, bool, error) {
	for ok {
		d, wellFormed := format.ParseDot(o.it.Key())
		if !wellFormed {
			return d, false, fmt.Errorf("engine: %w: log entry with a malformed name", ErrUnreadable)
		}
		if base := max(o.lacks.Through(d), o.watermark.Of(d.Actor)); d.Seq <= base {
			ok = o.it.SeekGE(append(format.AppendDot(nil, o.p, causal.Dot{Actor: d.Actor, Seq: base}), 0))
			continue
		}
		return d, true, nil
	}
	if err := o.it.Error(); err != nil {
		return causal.Dot{}, false, sorted.Unreadable(err)
	}
	return causal.Dot{}, false, nil
}

func (o *oldDots) entry(d causal.Dot) (LogEntry, error) {
	value, err := o.it.ValueAndErr()
	if err != nil {
		return LogEntry{}, sorted.Unreadable(err)
	}
	return format.DecodeLog(d, o.it.Key(), value)
}
