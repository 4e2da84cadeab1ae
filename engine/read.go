package engine

import (
	"fmt"

	"shoal/engine/rows"
	"shoal/internal/causal"
)

// Touch brings the rows of a batch towards the processor, all at once: their cache misses overlap. Call it before
// Row or Put of many keys. It answers nothing and may be left out.
func (s *reader) Touch(refs []Ref) { s.rows.Touch(refs) }

// Row returns the container of a key as it counts, without what a flush dropped, and with the Puts of the current
// tick. The zero container means that nothing is known of the key. The error wraps ErrUnreadable when the stored bytes
// fail their checksum. The returned memory is immutable, and not reused before Recycle.
func (s *reader) Row(ref Ref) (c causal.Row, err error) {
	err = s.row(&c, ref)
	return c.Flat(), err
}

// Look is Row for who can work on a large collection as it is kept: it has its Elements, settled, and costs the same
// whatever it holds. Such a container may be kept for as long as anybody likes.
func (s *reader) Look(ref Ref) (c causal.Row, err error) {
	err = s.row(&c, ref)
	if err == nil && s.rows.MayBeLarge(&c) { // what a flush left of a large one is one list
		c = c.Grown(s.opt.largeLeast)
	}
	return c, err
}

// row reads into a zero container, in the form in which it is kept.
func (s *reader) row(c *causal.Row, ref Ref) error {
	r := s.replicas.of(ref.Partition)
	if r == nil {
		return nil
	}
	name := s.rows.Name(ref)
	rec, err := s.rows.Find(r.rows, name)
	if err == nil && rec.Present() {
		s.rows.Use(rec)
		if *c, err = s.rows.Decode(&s.arena, rec.Value()); err == nil {
			if !r.Flushed.IsZero() {
				*c = r.View(*c)
			}
			return nil
		}
		err = fmt.Errorf("engine: %w: %w", ErrUnreadable, err)
		s.sorted.Damage.Note(name)
	}
	if err != nil {
		return fmt.Errorf("partition %d slot %d key %.64q: %w", ref.Partition, ref.Slot, ref.Key, err)
	}
	return nil
}

// Get reads a batch: out[i] answers refs[i] and borrows its key.
func (s *reader) Get(refs []Ref, out []Row) {
	if len(refs) > 1 {
		s.Touch(refs)
	}
	for i := range refs {
		c, err := s.Row(refs[i])
		out[i] = Row{Slot: refs[i].Slot, Key: refs[i].Key, Container: c, Err: err}
	}
}

// Recycle says that what Row and Get returned since the last Recycle is no longer in use: the slices of versions and
// the vectors of those containers, also where another container was made of them. Payload bytes stay valid; so do rows
// of Scan. The single caller says it after each tick, and then rows are read without an allocation; it may as well
// never say it, and the collector does the work.
//
// A build with the tag poison overwrites those containers, so that tests find who still uses one.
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
		return plain(rec.Name(), len(rec.Container()))
	}
	c, err := s.rows.ScratchDecode(rec.Value())
	if err != nil { // it was written or verified by this process
		s.log.Error("cannot decode a row in memory", "error", err)
	}
	out := r.summarize(rec.Name(), c, rows.StoredSize(c, rec.Value()))
	// What a flush dropped and no sweep has removed yet counted when the candidate was noted, and no longer when it was
	// checked.
	out.due = max(c.Due(), r.View(c).Due())
	return out
}
