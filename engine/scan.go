package engine

import (
	"fmt"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Scan calls fn with the rows of a partition, starting at a slot and ordered by ring.Cursor and key, until fn returns
// false. It sees a snapshot taken at the start, including the current tick, so fn may call Put. An unreadable row is
// passed with its Err, and the scan continues. If a whole block is unreadable, the rest of the slot is skipped, and an
// error that wraps ErrUnreadable is returned at the end. The caller may keep the rows. Scan examines all of the
// partition's rows in memory.
func (s *reader) Scan(p ring.Partition, from ring.Slot, fn func(Row) bool) error {
	return s.scan(p, from, func(row Row) bool {
		row.State, row.Err = flatten(row.State, row.Err)
		return fn(row)
	})
}

// scan is Scan with the rows in their stored form.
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
				row.State, row.Err = r.view(c)
			}
			return fn(row)
		})
}
