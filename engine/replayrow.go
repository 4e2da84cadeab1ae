package engine

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
)

// replayRow applies a put or garbage-collection entry of the log. A delta is applied to the row's current state. If
// that state lacks something that the delta depends on, Pebble's copy predates a full-state write later in the log. The
// row is then recorded in lacking until that write is replayed.
func (s *opening) replayRow(r *replica, e *format.Entry) error {
	if len(e.Name) < format.KeyAt+format.KeyEnd {
		return fmt.Errorf("%w: row name too short", ErrUnreadable)
	}
	if len(e.Block) == 0 {
		s.replayed(r, e, causal.Row{}, nil, s.rows.Segment())
		return nil
	}
	if len(e.Block) < format.SealSize {
		return fmt.Errorf("%w: row too short", ErrUnreadable)
	}
	if format.IsFiled(e.Block) {
		return s.replayFiled(r, e)
	}
	c, err := s.rows.Unpack(e.Block)
	if err == nil && c.Delta != nil { // Find may call Unpack, which reuses the memory of c
		c, err = causal.DecodeRow(e.Block[format.SealSize:])
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if c.Delta == nil {
		s.replayed(r, e, c, e.Block, s.rows.Segment())
		return nil
	}
	if errors.Is(s.lacking[string(e.Name)], errRowFile) { // the delta might apply to an earlier state of the row
		return nil
	}
	rec, err := s.rows.Find(r.rows, e.Name)
	if err != nil && !errors.Is(err, ErrUnreadable) {
		return err
	}
	var row causal.Row
	if err == nil && rec.Present() {
		row, err = s.rows.Decode(nil, rec.Value())
	}
	if row.Paged() && !c.Vector.CoversAll(row.Vector) && row.Vector.CoversAll(c.Vector) {
		return nil // Pebble's copy is newer, and its pages need not be read
	}
	after, ok := row, false
	if err == nil {
		err = causal.Try(func() { after, ok = causal.Replay(row, c) })
		if err != nil && !errors.Is(err, ErrUnreadable) {
			return err
		}
	}
	if err != nil || !ok {
		s.lacking[string(e.Name)] = cmp.Or(err, errLacking)
		return nil
	}
	if c.IsPatch() && causal.Same(row, after) { // Pebble's copy is newer
		return nil
	}
	segment := s.rows.Segment()
	if rec.Present() {
		segment = s.rows.FirstWrite(rec)
	}
	after = s.rows.StoredForm(after)
	var value []byte
	if !after.HasTrees() {
		value = format.Sealed(e.Name, after)
	}
	s.replayed(r, e, after, value, segment)
	return nil
}

var (
	errLacking = errors.New("the write-ahead log has changes to a version of the row that is missing")
	errRowFile = errors.New("the write-ahead log refers to a row file that is lost")
)

// replayFiled applies a put whose row is in a row file. If that file is lost, so is the row.
func (s *opening) replayFiled(r *replica, e *format.Entry) error {
	value, err := s.rowFiles.Read(e.Name, e.Block, s.rows.Segment())
	if errors.Is(err, ErrUnreadable) {
		s.lacking[string(e.Name)] = fmt.Errorf("%w: %w", errRowFile, err)
		return nil
	}
	if err != nil {
		return err
	}
	row, err := causal.DecodeRow(value[format.SealSize:])
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	s.replayed(r, e, row, value, s.rows.Segment())
	return nil
}

// replayed puts a replayed row into memory.
func (s *opening) replayed(r *replica, e *format.Entry, row causal.Row, value []byte, segment uint32) {
	delete(s.lacking, string(e.Name))
	row = s.countReplayed(r, e, row, value)
	s.rows.Put(r.rows, e.Name, row, value, segment)
	s.rows.Reclaim(2) // a row and a dot, as in the tick that wrote it
}

// spoilLacking marks as unreadable the rows that have deltas in the log but no base state, so that they are repaired
// from other owners. No checkpoint may be in progress.
func (s *opening) spoilLacking() error {
	if len(s.lacking) == 0 {
		return nil
	}
	t := s.sorted.NewTables(s.wal.CheckSpace, nil)
	unbounded := map[string]bool{} // the vectors of these rows are unknown
	for name := range s.lacking {
		unbounded[string(boundName(format.PartitionOf([]byte(name))))] = true
	}
	for _, name := range slices.Sorted(maps.Keys(unbounded)) {
		t.Set([]byte(name), nil)
	}
	for _, name := range slices.Sorted(maps.Keys(s.lacking)) {
		r := s.replicas.of(format.PartitionOf([]byte(name)))
		s.log.Error("a row is corrupt; it will be repaired from other replicas",
			"partition", format.PartitionOf([]byte(name)), "error", s.lacking[name])
		s.sorted.Corruption.Count()
		s.sorted.Corruption.Note([]byte(name))
		s.rows.Forget(r.rows, []byte(name))
		t.Set([]byte(name), []byte{0}) // no seal
	}
	s.lacking = nil
	return t.Ingest()
}

// forgetLacking removes the rows of a dropped replica from lacking.
func (s *opening) forgetLacking(r *replica) {
	maps.DeleteFunc(s.lacking, func(name string, _ error) bool {
		return s.replicas.of(format.PartitionOf([]byte(name))) == r
	})
}
