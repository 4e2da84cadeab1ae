package engine

import (
	"bytes"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Flush stores a range tombstone under its dot in the current tick. Every dot in dropped is dropped, now or whenever it
// arrives. The tick is fsynced before it ends, regardless of the durability setting: flushed data leaves no trace in
// the rows sent to other nodes, so a lost flush would be indistinguishable from none. Reads, scans and counts exclude
// the flushed data immediately; Maintain reclaims its space.
func (s *sweeper) Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	r := s.replicas.of(p)
	all := dropped.Covers(&r.Clock)
	dots := []causal.Dot{dot}
	s.noteDots(r, p, dots, len(s.tick.b))
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryFlush, p, dots, dropped.Append(nil))
	r.Clock.Add(dot)
	s.noteLogged(r, 1)
	s.flushed(p, r, dropped, all)
}

// flushed applies an already logged clock of flushed dots. If all is set, no row survives.
func (s *sweeper) flushed(p ring.Partition, r *replica, dropped *causal.Clock, all bool) {
	r.Replica.Flush(dropped)
	s.tick.durably = true
	s.sweep(p)
	r.counts.clear(&s.stats)
	s.saving.wanted = true
	if !all && !s.clear(p, r) { // a clear counts the surviving rows too, and reads no others
		s.recount(p, r)
	}
}

// recount counts the rows that survive a flush, by following the log entries that it did not drop. If the log was
// trimmed or may have been compacted, entries are missing, so it scans the rows instead.
func (s *sweeper) recount(p ring.Partition, r *replica) {
	count := func(name []byte, stored causal.Row) {
		size := 0
		if stored.HasTrees() {
			size = rows.StoredSize(stored, nil)
		} else {
			size = len(stored.Append(nil))
		}
		r.counts.add(r.summarize(name, stored, size), &s.stats)
	}
	scan := func() error {
		if err := s.writable(); err != nil {
			return err
		}
		first := format.AppendSlot(nil, format.SpaceData, p, 0)
		return s.rows.Scan(r.rows, first, endOf(p), func(name []byte, stored causal.Row, err error) bool {
			if err == nil {
				count(name, stored)
			}
			return true
		})
	}
	var err error
	complete := len(r.Watermark) == 0 && r.logged.n < compactFrom
	if !complete {
		err = scan()
	} else {
		seen := map[string]bool{}
		err = s.Log(p, &r.Flushed, 0, func(e LogEntry) bool {
			if e.Dropped != nil || seen[string(e.Key)] {
				return true
			}
			seen[string(e.Key)] = true
			name := format.AppendRow(nil, e.In(p))
			if rec, err := s.rows.Find(r.rows, name); err == nil && rec.Present() {
				r.counts.add(s.summaryOf(r, rec), &s.stats)
			}
			return true
		})
	}
	if err != nil && complete { // the log is corrupt or full
		r.counts.clear(&s.stats)
		err = scan()
	}
	if err != nil {
		r.counts.doubt()
		s.log.Error("corrupt rows found while recounting after FLUSHDB; reported key counts are too low",
			"partition", p, "error", err)
	}
}

// sweep tracks the removal of flushed data from a partition: first the rows in memory, then those that are only in
// Pebble.
type sweep struct {
	partition ring.Partition
	next      rows.Position // in memory
	from      []byte
	ahead     readAhead
	mustSweep bool // the replica could not be cleared
}

func (s *sweeper) sweep(p ring.Partition) {
	start := sweep{partition: p, from: format.AppendSlot(nil, format.SpaceData, p, 0)}
	for i := range s.sweeps {
		if s.sweeps[i].partition == p {
			s.sweeps[i] = start
			return
		}
	}
	s.sweeps = append(s.sweeps, start)
}

// fullyFlushed reports whether a row has no versions and every dot that its vector covers is flushed, so that it can be
// deleted. If one dot is not flushed, the vector must stay, or a late delivery would resurrect that dot.
func fullyFlushed(r *replica, view causal.Row) bool {
	return len(view.Versions) == 0 && view.Elements == nil && r.Flushed.CoversVector(view.Vector)
}

func (s *sweeper) sweepSome(w *sweep, r *replica, limit int) (done bool, err error) {
	for limit > 0 && !w.next.Done() {
		var some []rows.Record
		some, w.next = s.rows.Slice(r.rows, w.next, limit)
		for _, rec := range some {
			s.strip(r, w.partition, rec.Name())
		}
		limit -= max(1, len(some))
	}
	if limit <= 0 {
		return false, nil
	}
	if s.rows.Complete() {
		return true, nil
	}
	from, end := w.from, endOf(w.partition)
	to := s.loader.readableTo(&w.ahead, from, end)
	if to == nil {
		return false, nil
	}
	w.from = to
	var names [][]byte
	err = s.sorted.Scan(from, to,
		func(name, _ []byte, err error) bool {
			if len(names) == limit {
				w.from = append([]byte{}, name...)
				return false
			}
			if err == nil {
				names = append(names, append([]byte{}, name...))
			}
			return true
		})
	for _, name := range names {
		s.strip(r, w.partition, name)
	}
	return bytes.Equal(w.from, end), err
}

// strip rewrites a row without its flushed data, or deletes it.
func (s *sweeper) strip(r *replica, p ring.Partition, name []byte) {
	rec, err := s.rows.Find(r.rows, name)
	if err != nil || !rec.Present() {
		return
	}
	row, err := s.rows.Decode(nil, rec.Value())
	if err != nil {
		return
	}
	view := r.roughView(row)
	switch {
	case fullyFlushed(r, view):
		s.remove(r, p, name, s.rows.Size(rec.Value()))
	case !same(view, row):
		s.put(r, p, name, view, nil)
	}
	s.pushLarge()
}

// Adopt merges another replica's clock, flushed dots and GC watermark (each may be nil) atomically in the current tick.
// The caller must have stored everything that the clock covers. A tick that adopts a flush is fsynced before it ends,
// as with Flush.
func (s *sweeper) Adopt(p ring.Partition, clock, flushed *causal.Clock, watermark causal.Vector) {
	r := s.replicas.of(p)
	if clock == nil {
		clock = &causal.Clock{}
	}
	if flushed == nil {
		flushed = &causal.Clock{}
	}
	flushes := !r.Flushed.Covers(flushed)
	if !flushes && r.Clock.Covers(clock) && r.Watermark.CoversAll(watermark) {
		return
	}
	all := flushed.Covers(&r.Clock)
	r.Clock.Union(clock)
	s.raise(r, watermark)
	block := format.AppendBlock(format.AppendBlock(nil, clock.Append(nil)), flushed.Append(nil))
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryJoin, p, nil, watermark.Append(block))
	s.noteLogged(r, 0)
	if flushes {
		s.flushed(p, r, flushed, all)
	}
}

func (s *sweeper) sweepsPartition(p ring.Partition) uint64 {
	for i := range s.sweeps {
		if s.sweeps[i].partition == p {
			return 1
		}
	}
	return 0
}
