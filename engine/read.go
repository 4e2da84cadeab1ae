package engine

import (
	"fmt"

	"shoal/engine/rows"
	"shoal/internal/causal"
)

// Row returns the row of a key, without flushed data and including the current tick. The zero row means that nothing is
// known about the key. The error wraps ErrUnreadable if the stored bytes fail their checksum. The returned memory is
// immutable, and is not reused before Recycle.
func (s *reader) Row(ref Ref) (c causal.Row, err error) {
	err = s.row(&c, ref)
	return flatten(c, err)
}

// Look is Row for callers that can work on a large collection in its stored form. Such a row has settled Elements,
// costs the same to read regardless of its size, and may be retained indefinitely.
func (s *reader) Look(ref Ref) (c causal.Row, err error) {
	err = s.row(&c, ref)
	if err == nil && s.rows.MayBeLarge(&c) { // a partly flushed large row is a flat list
		c = c.ToLarge(s.opt.largeLeast)
	}
	return c, err
}

// row reads a row, in its stored form, into c, which must be zero.
func (s *reader) row(c *causal.Row, ref Ref) error {
	r := s.replicas.of(ref.Partition)
	if r == nil {
		return nil
	}
	name := s.rows.Name(ref)
	rec, err := s.rows.Find(r.rows, name)
	if err == nil && rec.Present() {
		s.rows.Use(rec)
		if *c, err = s.rows.Decode(&s.arena, rec.Value()); err != nil {
			err = fmt.Errorf("engine: %w: %w", ErrUnreadable, err)
			s.sorted.Corruption.Note(name)
		} else if c.HasTrees() || !r.Flushed.IsZero() {
			*c, err = r.view(*c)
		}
	}
	if err != nil {
		return fmt.Errorf("partition %d slot %d key %.64q: %w", ref.Partition, ref.Slot, ref.Key, err)
	}
	return nil
}

// Get reads a batch: out[i] is the result for refs[i] and borrows its key.
func (s *reader) Get(refs []Ref, out []Row) {
	if len(refs) > 1 {
		s.Touch(refs)
	}
	for i := range refs {
		c, err := s.Row(refs[i])
		out[i] = Row{Slot: refs[i].Slot, Key: refs[i].Key, State: c, Err: err}
	}
}

// Recycle declares that the rows returned by Row and Get since the last Recycle are no longer in use. That covers their
// version slices and vectors, even if another row was built from them. Payload bytes and the rows of Scan stay valid.
// Calling it after each tick lets rows be read without allocating. It is optional: without it, Go's garbage collector
// frees the memory.
//
// With the build tag poison, Recycle overwrites those rows, so that tests detect any later use.
func (s *reader) Recycle() {
	if poison {
		s.arena.Poison()
		return
	}
	s.arena.Reset()
}

// summaryOf summarizes a record that holds a row.
func (s *reader) summaryOf(r *replica, rec rows.Record) summary {
	if rec.Plain() && r.Flushed.IsZero() {
		return plain(rec.Name(), len(rec.EncodedRow()))
	}
	if rec.Deleted() && r.Flushed.IsZero() {
		return summary{tombstones: 1}
	}
	c, err := s.rows.ScratchDecode(rec.Value())
	if err != nil { // it was written or verified by this process
		s.log.Error("cannot decode a row in memory", "error", err)
	}
	out := r.summarize(rec.Name(), c, rows.StoredSize(c, rec.Value()))
	// Flushed data that has not been swept counted when the candidate was recorded, but not when it was checked.
	out.due = max(c.GarbageAt(), r.roughView(c).GarbageAt())
	return out
}
