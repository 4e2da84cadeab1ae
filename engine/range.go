package engine

import (
	"bytes"
	"fmt"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Range calls fn with the rows of a partition, ordered by ring.Cursor and key. It starts after the given position, or
// at the beginning if first is set. It passes up to limit rows, fewer if their names and values reach maxBytes, but at
// least one if any exists. It reports whether it reached the end; if not, the last slot and key are the next position.
// If it passes nothing and is not done, the rows are still being sorted: call Maintain and repeat the request.
//
// An unreadable row is passed as the zero Row with its error. A returned error wraps ErrUnreadable and means that
// blocks could not be read, so rows before the last one passed may be missing. Rows are in their stored form, include
// the current tick and are valid until Recycle. fn may keep the key, and must not write. The cost is proportional to
// the rows passed.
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
	// Build no order for an empty partition, as all are in a new cluster: every later write would pay for it.
	if r.rows.Len() == 0 && s.rows.Complete() {
		return true, nil
	}
	order, ok := s.rows.OpenRange(r.rows)
	if !ok {
		return false, nil
	}
	for {
		going := true
		to, whole, err := order.Scan(from, end, limit+1, func(name, value []byte, err error) bool {
			if !going { // one more row exists, so the range is not done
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

// endOf returns the smallest name above every row of the partition.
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
			row, err = r.view(row)
		} else {
			err = fmt.Errorf("engine: %w: %w", ErrUnreadable, err)
		}
	}
	fn(ref.Slot, ref.Key, row, err)
}
