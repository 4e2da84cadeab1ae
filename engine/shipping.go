package engine

import (
	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/shipping"
)

// lastPut is what LastEntry needs to know of a Put.
type lastPut struct {
	entry    []byte // in the tick; nil: it cannot be shipped
	replaced []byte // the sealed value, in a slab
	plain    bool
}

// LastEntry returns the log entry of the Put that has just returned, if both the new row and the old one are flat. It
// is valid until the next write.
func (s *writer) LastEntry() (_ shipping.Entry, ok bool) {
	last := &s.tick.last
	if last.entry == nil {
		return shipping.Entry{}, false
	}
	return shipping.Entry{Bytes: last.entry, Base: shipping.BaseOf(last.replaced), Plain: last.plain}, true
}

// TouchCopies is Touch for the rows of copies that are about to be appended.
func (s *writer) TouchCopies(copies []shipping.Copy) {
	refs := s.scratch.refs[:0]
	for i := range copies {
		refs = append(refs, Ref{Partition: copies[i].Ref.Partition})
	}
	s.scratch.refs = refs
	s.prefetching.wrote = true
	s.prefetching.touchReplicas(s.replicas, refs)
	for i := range copies {
		if r := s.replicas.of(copies[i].Ref.Partition); r != nil {
			s.rows.Toucher.Add(r.rows, copies[i].Name())
		}
	}
	s.rows.Toucher.Load()
}

// Append is Put for another owner's log entry, which it logs as it is. It does nothing and reports false unless that is
// what a merge would store: the local row is the one that the entry replaced, its dots are new, and no flush hides a
// part of its row.
func (s *writer) Append(c *shipping.Copy) bool {
	r, name, value := s.replicas.of(c.Ref.Partition), c.Name(), c.Value()
	old, err := s.rows.Find(r.rows, name)
	if err != nil || shipping.BaseOf(sealedValue(old)) != c.Base {
		return false
	}
	for _, d := range c.Dots() {
		if r.Clock.Contains(d) {
			return false
		}
	}
	if old.Present() {
		s.rows.Use(old)
	}
	if c.Plain && r.Flushed.IsZero() {
		s.keepPlain(r, name, value, old)
	} else if !s.keepDecoded(r, c, old) {
		return false
	}
	s.noteDots(r, c.Ref.Partition, c.Dots(), len(s.tick.b))
	s.tick.b = append(s.tick.b, c.Bytes...)
	s.tick.last = lastPut{}
	s.tick.counted.rows++
	s.tick.work++
	r.Replica.Mark(c.Dots())
	s.noteLogged(r, len(c.Dots()))
	return true
}

// keepPlain replaces a record with a plain row, which need not be decoded to be counted.
func (s *writer) keepPlain(r *replica, name, value []byte, old rows.Record) {
	was := len(sealedValue(old))
	if was != len(value) || !old.Plain() { // otherwise no counter changes
		if old.Present() {
			r.counts.remove(s.summaryOf(r, old), &s.stats)
		}
		r.counts.add(plain(name, len(value)-format.SealSize), &s.stats)
		s.resize(r, len(name), was, len(value))
	}
	s.rows.PutPlain(r.rows, name, value)
}

// keepDecoded replaces a record with the row of a copy, unless a flush hides a part of it, and reports whether it did.
func (s *writer) keepDecoded(r *replica, c *shipping.Copy, old rows.Record) bool {
	row, err := s.arena.Decode(c.Value()[format.SealSize:])
	if err != nil || s.rows.MayBeLarge(&row) || !same(r.View(row), row) {
		return false
	}
	was, wasDue := s.forgetRecord(r, c.Ref.Partition, old, nil)
	s.noteGarbage(r, c.Name(), row, wasDue)
	s.keep(r, c.Ref.Partition, c.Name(), row, c.Value(), was, s.rows.Segment())
	return true
}

// sealedValue returns the sealed value of a record, or nil if there is no row.
func sealedValue(rec rows.Record) []byte {
	if !rec.Present() {
		return nil
	}
	return rec.Value()
}
