package engine

import (
	"bytes"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// List calls fn with the keys of a partition that show a value at now (unix ms), and its kind, in order from a place
// on. It looks at up to limit rows, fewer when their names and values come to maxBytes, and then at what else is at the
// same place. next is where to go on; done says that there are none behind. next is from: the rows are being sorted,
// and the same part is to be asked for again, after Maintain. A row that cannot be read is shown as a tombstone, since
// nobody knows what is in it. An error, which wraps ErrUnreadable, means that blocks could not be read and keys may be
// missing. The key is valid during the call. fn must not write.
//
// It costs what it looks at.
func (s *reader) List(p ring.Partition, from ring.Cursor, limit, maxBytes int, now int64,
	fn func(at ring.Cursor, key []byte, kind causal.Kind)) (next ring.Cursor, done bool, err error) {
	r := s.replicas.of(p)
	if r == nil {
		return from, true, nil
	}
	if err := s.writable(); err != nil {
		return from, false, err
	}
	order := s.rows.Orders.Of(r.rows)
	if order == nil {
		return from, false, nil
	}
	limit = max(limit, 1)
	at, end := format.AppendCursor(nil, p, from), endOf(p)
	looked, size, last, full := 0, 0, from, false
	for {
		to, _, err := order.Show(at, end, limit+1, func(name, value []byte, err error) bool {
			place := format.CursorOf(name)
			if full = place != last && (looked >= limit || size >= maxBytes); full {
				next = place
				return false
			}
			looked, last = looked+1, place
			size += len(name) + len(value)
			if kind, there := s.kindShown(r, value, now, err); there {
				ref, _ := format.ParseRowInto(s.scratch.key[:0], name)
				s.scratch.key = ref.Key
				fn(place, s.scratch.key, kind)
			}
			return true
		})
		switch {
		case err != nil:
			return from, false, err
		case full:
			return next, false, nil
		case bytes.Equal(to, end):
			order.End()
			return from, true, nil
		case format.CursorOf(to) > from: // as far as memory was looked at; the rest of that place is looked at again
			return format.CursorOf(to), false, nil
		}
		at = to
	}
}

// kindShown is the kind of a row's value, if it shows one.
func (s *reader) kindShown(r *replica, value []byte, now int64, err error) (causal.Kind, bool) {
	if err != nil {
		return causal.KindTombstone, true
	}
	c, err := s.rows.ScratchDecode(value)
	if err != nil {
		return causal.KindTombstone, true
	}
	if v := r.View(c).Shown(now); v != nil {
		return v.Kind, true
	}
	return 0, false
}
