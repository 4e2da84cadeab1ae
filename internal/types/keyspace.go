package types

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"shoal/internal/btree"
	"shoal/internal/causal"
	"shoal/ring"
)

// Keyspace lists and counts the stored keys of the replica that a Space runs on, without the Space's own writes.
type Keyspace interface {
	// List returns the keys that have a value, under their stored names, out of about limit rows from a cursor on. It
	// may return keys of later slots. If Next is from, the replica is still sorting its keys. Any error but
	// ErrCorruptKeys means that it has given up waiting for that.
	List(from ring.Cursor, limit int) (KeyPage, error)

	// Count returns the number of keys in one of the databases 1 to 15, or in a strong database 0. It fails if
	// some rows cannot be read.
	Count(db int) (int64, error)
}

// ErrCorruptKeys reports that a listing may lack keys, because some rows cannot be read.
var ErrCorruptKeys = errors.New("the replica has corrupt rows")

// KeyPage is a range of keys in cursor order. The keys at one cursor are never split between pages.
type KeyPage struct {
	Keys []ListedKey
	Next ring.Cursor // where to continue; ring.CursorEnd if no keys are left
}

// ListedKey is a key of a KeyPage.
type ListedKey struct {
	At   ring.Cursor
	Name []byte
	Kind causal.Kind // of the visible value; causal.KindTombstone if the row is corrupt
}

func compareListed(a, b ListedKey) int {
	if a.At != b.At {
		return cmp.Compare(a.At, b.At)
	}
	return bytes.Compare(a.Name, b.Name)
}

const (
	errNoKeyspace = "ERR the keys' coordinator cannot list keys for a script"
	errNotCurrent = "TRYAGAIN the coordinator's replica may lack recent writes, so it cannot list its keys yet"
	errUnlistable = "ERR the coordinator's replica has corrupt rows, so it cannot list its keys until they are " +
		"repaired: see its log"
)

// keyOverlay is how the writes of a Space have changed the set of keys. It is built by the first listing, and then
// updated with the keys that were written since, so alternating writes and listings take linear time.
type keyOverlay struct {
	created btree.Tree          // keys that the replica lacks, by overlayKey
	deleted map[string]struct{} // keys that only the replica has
	written [][]byte            // keys that the two sets do not reflect yet
}

// overlayKey returns a string of bytes that sorts as compareListed does.
func overlayKey(at ring.Cursor, name []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, cursorBytes+len(name)), uint64(at)), name...)
}

const cursorBytes = 8

// noteWrite records that a key was written. A nil overlay ignores it.
func (o *keyOverlay) noteWrite(key []byte) {
	if o != nil {
		o.written = append(o.written, key)
	}
}

// currentOverlay returns the up-to-date overlay, or an error if the Space cannot list keys.
func (s *Space) currentOverlay() (o *keyOverlay, errText string) {
	switch {
	case s.Keyspace == nil:
		return nil, errNoKeyspace
	case !s.NeedCurrent():
		return nil, errNotCurrent
	case s.overlay == nil:
		s.overlay = &keyOverlay{deleted: map[string]struct{}{}}
		for i := range s.places {
			if s.places[i].written {
				s.overlay.noteWrite(s.places[i].key)
			}
		}
	}
	o, s.ReadsState = s.overlay, true
	created := o.created.Draft()
	for _, key := range o.written {
		x := s.place(key)
		switch exists := x.row.Visible(s.snapshot.Now) != nil; {
		case x.was && exists:
			delete(o.deleted, string(key))
		case x.was:
			o.deleted[string(key)] = struct{}{}
		case exists:
			created = created.Set(overlayKey(ring.CursorOf(ring.SlotOf(key), key), key), nil)
		default:
			created, _ = created.Delete(overlayKey(ring.CursorOf(ring.SlotOf(key), key), key))
		}
	}
	o.created, o.written = created.Final(), o.written[:0]
	return o, ""
}

// cursors returns the range of cursors in which the Space's keys are.
func (s *Space) cursors() (first, end ring.Cursor) {
	if s.slot == AnySlot {
		return 0, ring.CursorEnd
	}
	return ring.CursorAt(s.slot), ring.CursorAt(s.slot + 1)
}

// CountKeys returns the number of keys in the current database, all of which the Space must have.
func (s *Space) CountKeys() (n int64, errText string) {
	o, errText := s.currentOverlay()
	if o == nil {
		return 0, errText
	}
	n, err := s.Keyspace.Count(s.database)
	if err != nil {
		return 0, errUnlistable
	}
	return max(0, n+int64(o.created.Len()-len(o.deleted))), ""
}

// ListKeys returns up to about limit keys of the current database in the Space's slot, from a cursor on, as the writes
// so far have left them. The names are those that clients use. The error is ErrLongScript if the caller would have to
// wait.
func (s *Space) ListKeys(from ring.Cursor, limit int) (page KeyPage, errText string) {
	o, errText := s.currentOverlay()
	if o == nil {
		return page, errText
	}
	first, end := s.cursors()
	if from = max(from, first); from >= end {
		return KeyPage{Next: ring.CursorEnd}, ""
	}
	page, err := s.Keyspace.List(from, limit)
	switch {
	case errors.Is(err, ErrCorruptKeys):
		return page, errUnlistable
	case err != nil, page.Next == from:
		return page, ErrLongScript
	}
	stored := len(page.Keys)
	for entry := range o.created.From(o.created.Rank(overlayKey(from, nil))) {
		b := entry.Key()
		k := ListedKey{At: ring.Cursor(binary.BigEndian.Uint64(b)), Name: b[cursorBytes:]}
		if n := len(page.Keys); n-stored >= limit && k.At != page.Keys[n-1].At {
			page.Next = min(page.Next, k.At)
		}
		if k.At >= page.Next {
			break
		}
		page.Keys = append(page.Keys, k)
	}
	if len(page.Keys) > stored {
		slices.SortFunc(page.Keys, compareListed)
	}
	page.Keys, errText = s.visibleKeys(page.Keys, min(page.Next, end))
	if page.Next >= end {
		page.Next = ring.CursorEnd
	}
	return page, errText
}

// visibleKeys filters stored keys in place. It keeps those before a cursor that exist in the current database, with
// their current types and without the database's prefix.
func (s *Space) visibleKeys(keys []ListedKey, end ring.Cursor) (visible []ListedKey, errText string) {
	visible = keys[:0]
	for _, k := range keys {
		db, name := ring.DatabaseOf(k.Name)
		if db != s.database || k.At >= end {
			continue
		}
		if n := len(visible); n > 0 && bytes.Equal(visible[n-1].Name, name) {
			continue // the Space was given another row than the replica's, and has created the key again
		}
		if x := s.place(k.Name); x != nil && !x.missing {
			v := x.row.Visible(s.snapshot.Now)
			if v == nil {
				continue
			}
			k.Kind = v.Kind
		}
		if k.Kind == causal.KindTombstone {
			return nil, errUnlistable
		}
		visible = append(visible, ListedKey{At: k.At, Name: name, Kind: k.Kind})
	}
	return visible, ""
}

// Drop deletes a key without a keyspace event, as FLUSHDB does.
func (s *Space) Drop(key []byte) Reply {
	s.call.Code, s.call.Args = Drop, nil
	return s.on(key, true, (*Call).drop)
}
