package engine

import (
	"encoding/binary"
	"slices"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Put stores a row, logs the dots that it processed and adds them to the replica's clock, all in the current tick. A
// row without versions keeps its vector. The partition must have a local replica, and the dot of every version must be
// in its clock or in dots. The arguments are not retained.
func (s *writer) Put(ref Ref, row causal.Row, dots []causal.Dot) {
	r := s.replicas.of(ref.Partition)
	s.prefetching.wrote, s.tick.last.entry = true, nil
	if row.Large() && len(dots) >= manyDots {
		dots = s.tick.condense(r, ref, dots)
	}
	if row.Paged() {
		row = pages.Unguarded(row)
	}
	if len(dots) > 0 && s.holdsString(r, ref, row, dots) {
		s.Mark(ref, dots)
		return
	}
	s.put(r, ref.Partition, s.rows.Name(ref), row, dots)
	s.noteOwn(r, dots)
	r.Replica.Mark(dots)
	s.noteLogged(r, len(dots))
}

// holdsString reports whether a row is a large string that is stored already, so that the dots name only versions that
// it has replaced. A replica that gets a string ahead of its patches would otherwise log all of it for each of them.
func (s *writer) holdsString(r *replica, ref Ref, row causal.Row, dots []causal.Dot) bool {
	isNew := func(v causal.Version) bool { return slices.Contains(dots, v.Dot) }
	if row.Large() || row.Bytes() < causal.LargeString || slices.ContainsFunc(row.Versions, isNew) {
		return false
	}
	rec := s.rows.Peek(r.rows, s.rows.Name(ref))
	if !rec.Present() {
		return false
	}
	stored, err := s.rows.Decode(nil, rec.Value())
	return err == nil && causal.Same(stored, row) && pages.Failure(stored) == nil
}

func (s *writer) put(r *replica, p ring.Partition, name []byte, row causal.Row, dots []causal.Dot) {
	old, err := s.rows.Find(r.rows, name)
	was, wasDue := s.forgetRecord(r, p, old, err)
	s.noteGarbage(r, name, row, wasDue)
	logged, segment, flat := row, s.rows.Segment(), !s.rows.MayBeLarge(&row)
	if !flat {
		row = s.rows.StoredForm(row)
		logged, segment = s.rows.Follow(r.rows, name, row)
	}
	at, replaced := len(s.tick.b), sealedValue(old)
	value := s.logPut(r, p, name, logged, dots)
	if flat && err == nil && len(replaced) == was && len(dots) > 0 { // a large row has only a placeholder
		s.tick.last = lastPut{entry: s.tick.b[at:], replaced: replaced, plain: rows.IsPlain(row)}
	}
	s.keep(r, p, name, row, value, was, segment)
	s.tick.counted.rows++
	s.tick.work++
}

// noteGarbage records when a new row has something to garbage-collect. wasDue is that time of the row it replaces.
func (s *writer) noteGarbage(r *replica, name []byte, row causal.Row, wasDue int64) {
	if dot, ok := r.AwaitedDeletion(row); ok {
		s.noteDeleted(r, name, dot)
	} else if at := row.GarbageAt(); at < wasDue || wasDue <= r.dead.upto {
		// If the old row's candidate already waits, its dot may now be irrelevant or never arrive.
		s.noteDead(r, name, at)
	}
}

// keep counts a logged row and puts it into memory. value is its encoding in the log, and was is the size of the row
// that it replaces.
func (s *writer) keep(
	r *replica, p ring.Partition, name []byte, row causal.Row, value []byte, was int, segment uint32,
) {
	size := rows.StoredSize(row, value)
	sum := r.summarize(name, row, size)
	r.counts.add(sum, &s.stats)
	if sum.conflict {
		s.reportConflict(r, p, name, row)
	}
	s.resize(r, len(name), was, size+format.SealSize)
	s.rows.Put(r.rows, name, row, value, segment)
}

// logPut appends the put to the tick and returns the sealed value, which may alias the tick's buffer.
func (s *writer) logPut(r *replica, p ring.Partition, name []byte, row causal.Row, dots []causal.Dot) []byte {
	at := len(s.tick.b)
	if row.Large() {
		if value, size := s.rowFiles.Take(name, row, s.wal.Segment()); value != nil {
			s.wal.ChargeFile(size)
			s.tick.b = format.AppendBlock(format.AppendNamed(s.tick.b, format.EntryPut, name, dots), value)
			s.noteDots(r, p, dots, at)
			return value
		}
	}
	most := row.Size() + format.SealSize
	width := format.UvarintSize(uint64(most)) // of the length prefix, which is filled in afterwards
	b := causal.GrowBytes(s.tick.b,
		format.EntryHeader+2*binary.MaxVarintLen64+len(name)+len(dots)*(8+binary.MaxVarintLen64)+width+most)
	b, value := format.AppendRowValue(format.AppendNamed(b, format.EntryPut, name, dots), name, row, width)
	s.tick.b = b
	s.noteDots(r, p, dots, at)
	return value
}

// remove deletes a row in the current tick.
func (s *writer) remove(r *replica, p ring.Partition, name []byte, was int) {
	s.tick.b = append(format.AppendNamed(s.tick.b, format.EntryPut, name, nil), 0)
	s.rows.Remove(r.rows, name)
	s.resize(r, len(name), was, 0)
	s.tick.work++
}

// forgetRow subtracts a row that is about to be replaced from the counters. It returns the row's size
// (rows.Memory.Size; 0 if there is none) and its due time.
func (s *writer) forgetRow(r *replica, p ring.Partition, name []byte) (was int, wasDue int64) {
	old, err := s.rows.Find(r.rows, name)
	return s.forgetRecord(r, p, old, err)
}

// forgetRecord is forgetRow for the outcome of the lookup.
func (s *writer) forgetRecord(r *replica, p ring.Partition, old rows.Record, err error) (was int, wasDue int64) {
	if err != nil { // unreadable: replaced now, and its part in the counters is unknown
		s.log.Error("replacing an unreadable row", "partition", p, "error", err)
		r.counts.doubt()
		return 0, forever
	}
	if !old.Present() {
		return 0, forever
	}
	sum := s.summaryOf(r, old)
	r.counts.remove(sum, &s.stats)
	return s.rows.Size(old.Value()), sum.due
}

// resize accounts for a change in a row's size (rows.Memory.Size). A size of 0 means no row.
func (s *writer) resize(r *replica, name, was, now int) {
	if was == now {
		return
	}
	rows, size := int64(0), int64(now-was)
	switch {
	case was == 0 && now > 0:
		rows, size = 1, size+int64(name-format.SealSize)
	case was > 0 && now == 0:
		rows, size = -1, size-int64(name-format.SealSize)
	}
	r.counts.resize(rows, size, &s.stats)
}

// Mark logs processed dots of a key without touching its row, in the current tick, and marks them in the clock.
func (s *writer) Mark(ref Ref, dots []causal.Dot) {
	if len(dots) == 0 {
		return
	}
	r := s.replicas.of(ref.Partition)
	s.scratch.name = format.AppendRow(s.scratch.name[:0], ref)
	s.noteDots(r, ref.Partition, dots, len(s.tick.b))
	s.tick.b = format.AppendNamed(s.tick.b, format.EntryMark, s.scratch.name, dots)
	s.noteOwn(r, dots)
	r.Replica.Mark(dots)
	s.noteLogged(r, len(dots))
}

// AdoptClock merges another replica's clock at the end of an incremental sync, in the current tick. The caller must
// have stored everything that the clock covers.
func (s *writer) AdoptClock(p ring.Partition, c *causal.Clock) {
	r := s.replicas.of(p)
	r.Clock.Union(c)
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryAdopt, p, nil, c.Append(nil))
	s.noteLogged(r, 0)
}

// Trim raises the replica's GC watermark to cover a vector and discards the log entries at or below it, in the current
// tick. It does nothing if the watermark already covers the vector.
func (s *writer) Trim(p ring.Partition, to causal.Vector) {
	r := s.replicas.of(p)
	to = to.Above(r.Watermark) // most entries are those of actors that ended long ago
	if len(to) == 0 {
		return
	}
	s.raise(r, to)
	s.trimmedIn = s.wal.Segment()
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryTrim, p, nil, to.Append(nil))
	s.noteLogged(r, 0)
}

// Collect replaces a row with what remains after garbage collection (the zero Row deletes it) and raises the replica's
// GC watermark to cover a vector, atomically in the current tick. No dot is logged. The arguments are not retained.
func (s *writer) Collect(ref Ref, left causal.Row, over causal.Vector) {
	s.scratch.name = format.AppendRow(s.scratch.name[:0], ref)
	r, name := s.replicas.of(ref.Partition), s.scratch.name
	s.raise(r, over)
	was, _ := s.forgetRow(r, ref.Partition, name)
	if b := format.AppendCollected(s.tick.b, name, over); left.Empty() {
		s.tick.b = append(b, 0)
		s.resize(r, len(name), was, 0)
		s.rows.Remove(r.rows, name)
	} else {
		logged, segment := left, s.rows.Segment()
		if s.rows.MayBeLarge(&left) {
			left = s.rows.StoredForm(left)
			logged, segment = s.rows.Follow(r.rows, name, left)
		}
		var value []byte
		s.tick.b, value = format.AppendRowValue(b, name, logged,
			format.UvarintSize(uint64(logged.Size()+format.SealSize)))
		s.noteDead(r, name, left.GarbageAt()) // its previous candidate was consumed
		s.keep(r, ref.Partition, name, left, value, was, segment)
	}
	if was > 0 {
		s.stats.collected.Add(1)
	}
	s.tick.counted.rows++
	s.tick.work++
	s.noteLogged(r, 0)
}
