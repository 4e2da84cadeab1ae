package engine

import (
	"bytes"
	"fmt"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Range calls fn with the rows of a partition in order of ring.Cursor and key, those after a position, or with first
// set from the beginning: up to limit rows, fewer when their names and values come to maxBytes, but at least one if
// there is one. done says that there are none behind the last that was shown; else its slot and key are the next
// position. Nothing shown and not done: the rows are being sorted, and the same range is to be asked for again, after
// Maintain. A row that cannot be read is shown with its err and the zero Row. An error, which wraps
// ErrUnreadable, means that blocks could not be read, and that rows before the last one shown may be missing. The rows
// are those of now, with the current tick's; the container is valid until Recycle and fn may keep the key. fn must not
// write.
//
// A range costs what it shows.
func (s *reader) Range(p ring.Partition, first bool, after Ref, limit, maxBytes int,
	fn func(slot ring.Slot, key []byte, row causal.Row, err error)) (done bool, err error) {
	r := s.replicas.of(p)
	if r == nil {
		return true, nil
	}
	if err := s.writable(); err != nil {
		return false, err
	}
	limit = max(limit, 1)
	from, end := format.AppendSlot(nil, format.SpaceData, p, 0), endOf(p)
	if !first {
		from = append(format.AppendRow(nil, Ref{Partition: p, Slot: after.Slot, Key: after.Key}), 0)
	}
	shown, size, bad := 0, 0, error(nil)
	show := func(name, value []byte, err error) bool {
		s.showRow(r, name, value, err, fn)
		shown++
		size += len(name) + s.rows.Size(value)
		return shown < limit && size < maxBytes
	}
	// no order, which each write would pay for: all partitions are so in a new cluster
	if r.rows.Len() == 0 && s.rows.Complete() {
		return true, nil
	}
	order := s.rows.Orders.Of(r.rows)
	if order == nil {
		return false, nil
	}
	for {
		going := true
		to, whole, err := order.Show(from, end, limit+1, func(name, value []byte, err error) bool {
			if !going { // one more: there is something behind
				return false
			}
			going = show(name, value, err)
			return true
		})
		if err != nil {
			bad = err
		}
		if done = whole && bytes.Equal(to, end); done {
			order.End()
		}
		if done || shown > 0 {
			return done, bad
		}
		from = to // deletions only
	}
}

// endOf is the least name above every row of the partition.
func endOf(p ring.Partition) []byte {
	return format.After(format.AppendSpace(nil, format.SpaceData, p))
}

func (s *reader) showRow(
	r *replica, name, value []byte, err error, fn func(ring.Slot, []byte, causal.Row, error),
) {
	ref, ok := format.ParseRow(name)
	if !ok && err == nil {
		err = fmt.Errorf("engine: %w: row with a malformed name", ErrUnreadable)
	}
	var row causal.Row
	if err == nil {
		if row, err = s.rows.Decode(&s.arena, value); err == nil {
			row = r.View(row).Flat()
		} else {
			err = fmt.Errorf("engine: %w: %w", ErrUnreadable, err)
		}
	}
	fn(ref.Slot, ref.Key, row, err)
}
