package engine

import (
	"fmt"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Scan calls fn with the rows of a partition from a slot on, in order of ring.Cursor, then key, until fn answers false.
// It shows the rows as they were when it began, the current tick's included; fn may Put. An unreadable row is passed
// with its Err, and the scan goes on; when a whole block cannot be read the rest of the slot is skipped and the error,
// which wraps ErrUnreadable, comes at the end. Rows are the caller's to keep. It looks at every row of the partition in
// memory.
func (s *reader) Scan(p ring.Partition, from ring.Slot, fn func(Row) bool) error {
	return s.scan(p, from, func(row Row) bool {
		row.Container = row.Container.Flat()
		return fn(row)
	})
}

// scan is Scan with the containers in the form in which they are kept.
func (s *reader) scan(p ring.Partition, from ring.Slot, fn func(Row) bool) error {
	r := s.replicas.of(p)
	if r == nil {
		return nil
	}
	if err := s.writable(); err != nil {
		return err
	}
	return s.rows.Scan(r.rows, format.AppendSlot(nil, format.SpaceData, p, from), endOf(p),
		func(name []byte, c causal.Row, err error) bool {
			ref, ok := format.ParseRow(name)
			if err == nil && !ok {
				err = fmt.Errorf("engine: %w: row with a malformed name", ErrUnreadable)
			}
			row := Row{Slot: ref.Slot, Key: ref.Key, Err: err}
			if err == nil {
				row.Container = r.View(c)
			}
			return fn(row)
		})
}
