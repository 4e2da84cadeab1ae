package engine

import (
	"bytes"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// List calls fn with each key of a partition that has a visible value at now (unix ms), and with its kind, in order
// from a cursor. It examines up to limit rows, fewer if their names and values reach maxBytes, and then the remaining
// rows with the same cursor. It returns the cursor to continue from, and whether it reached the end. If next equals
// from, the rows are still being sorted: call Maintain and repeat the request.
//
// An unreadable row is reported as a tombstone, since its content is unknown. An error wraps ErrUnreadable and means
// that blocks could not be read, so keys may be missing. The key is valid during the call, and fn must not write. The
// cost is proportional to the rows examined.
func (s *reader) List(p ring.Partition, from ring.Cursor, limit, maxBytes int, now int64,
	fn func(at ring.Cursor, key []byte, kind causal.Kind)) (next ring.Cursor, done bool, err error) {
	return s.listRows(p, from, limit, maxBytes, func(r *replica, name, value []byte, err error) {
		if kind, there := s.kindShown(r, value, now, err); there {
			fn(format.CursorOf(name), keyOf(&s.base, name), kind)
		}
	})
}

// keyOf returns the key of a row's name. It is valid until the next call.
func keyOf(s *base, name []byte) []byte {
	ref, _ := format.ParseRowInto(s.scratch.key[:0], name)
	s.scratch.key = ref.Key
	return ref.Key
}

// listRows is List for all rows, as they are stored.
func (s *reader) listRows(p ring.Partition, from ring.Cursor, limit, maxBytes int,
	fn func(r *replica, name, value []byte, err error)) (next ring.Cursor, done bool, err error) {
	r := s.replicas.of(p)
	if r == nil {
		return from, true, nil
	}
	if err := s.writable(); err != nil {
		return from, false, err
	}
	order, ok := s.rows.OpenRange(r.rows)
	if !ok {
		return from, false, nil
	}
	limit = max(limit, 1)
	at, end := format.AppendCursor(nil, p, from), endOf(p)
	looked, size, last, full := 0, 0, from, false
	for {
		upTo := end
		if buffered := s.sorted.BufferedTo(at); buffered != nil { // a short page is better than a wait for the disk
			upTo = buffered
		}
		to, _, err := order.Scan(at, upTo, limit+1, func(name, value []byte, err error) bool {
			place := format.CursorOf(name)
			if full = place != last && (looked >= limit || size >= maxBytes); full {
				next = place
				return false
			}
			looked, last = looked+1, place
			size += len(name) + len(value)
			fn(r, name, value, err)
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
		case format.CursorOf(to) > from: // resume where the pass over memory ended; that cursor is revisited
			return format.CursorOf(to), false, nil
		}
		at = to
	}
}

// kindShown returns the kind of a row's visible value, if it has one.
func (s *reader) kindShown(r *replica, value []byte, now int64, err error) (causal.Kind, bool) {
	if err != nil {
		return causal.KindTombstone, true
	}
	c, err := s.rows.ScratchDecode(value)
	if err != nil {
		return causal.KindTombstone, true
	}
	if v, err := r.visible(c, now); err != nil {
		return causal.KindTombstone, true
	} else if v != nil {
		return v.Kind, true
	}
	return 0, false
}
