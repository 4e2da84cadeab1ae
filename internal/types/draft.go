package types

import (
	"bytes"

	"shoal/internal/causal"
)

// A command in a Chain or a Space must cost what it changes, not the size of the value that earlier commands have
// built. Rows are immutable, so this takes two provisions: a collection that has grown is kept in trees (see
// causal.Row.ToEditable), and a string is changed in place for as long as nobody else can see it.

// stringDraft is the memory of a key's string, if an earlier command of the same operation allocated it.
type stringDraft struct {
	bytes  []byte
	whole  []byte // if not nil, a prefix and then the memory of bytes; see prefixed
	shared int    // how many leading bytes may be in use elsewhere, so that they must not change
}

// maxDraftRoom bounds the bytes that a draft allocates for its further growth.
const maxDraftRoom = 64 << 20

// holds reports whether value is the draft's current content.
func (d *stringDraft) holds(value []byte) bool {
	return len(value) > 0 && len(value) == len(d.bytes) && &value[0] == &d.bytes[0]
}

// share records that the current content may be in use elsewhere. The string can still grow in place.
func (d *stringDraft) share() { d.shared = len(d.bytes) }

// edit returns value, padded with zeros to at least size bytes, in memory that the caller may change from the offset
// from on. A caller that changes the result must write it to the key.
func (d *stringDraft) edit(value []byte, from, size int) []byte {
	size = max(size, len(value))
	if own := d.holds(value); own && from >= d.shared && size <= cap(d.bytes) {
		d.bytes = d.bytes[:size]
		clear(d.bytes[len(value):]) // a script that was rolled back may have written there
	} else {
		room := size
		if own && size > len(value) { // it grows repeatedly
			room = size + min(size, maxDraftRoom)
		}
		*d = stringDraft{bytes: make([]byte, size, max(size, room))}
		causal.CopyBytes(d.bytes, value)
	}
	return d.bytes[:size:size]
}

// prefixed returns prefix followed by value. A draft is moved behind the prefix, so that it is not copied again.
func (d *stringDraft) prefixed(prefix, value []byte) []byte {
	if !d.holds(value) {
		return append(prefix, value...)
	}
	if d.whole == nil || !bytes.Equal(d.whole, prefix) {
		whole := append(make([]byte, 0, len(prefix)+cap(d.bytes)), prefix...)
		*d = stringDraft{whole: whole, bytes: causal.AppendBytes(whole[len(prefix):], value)}
	}
	size := len(prefix) + len(value)
	return d.whole[:size:size]
}

// detach copies a reply that may refer to the draft, because later commands must not change it.
func (d *stringDraft) detach(r *Reply) {
	if d.bytes != nil && r.Form == Bulk {
		r.Value = bytes.Clone(r.Value)
	}
}
