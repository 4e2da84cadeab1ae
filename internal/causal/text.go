package causal

import (
	"bytes"
	"encoding/binary"
	"iter"

	"shoal/internal/btree"
	"shoal/internal/tally"
)

// Text is the bytes of a string, in a form whose parts can be read and changed at a cost that does not depend on its
// length. It is immutable: Write returns a new Text that shares all untouched chunks with the old one.
//
// The bytes stay in one piece until the first Write, so a string whose TTL alone changes is still read without a copy.
type Text struct {
	whole  []byte     // all bytes; nil once they are in chunks
	chunks btree.Tree // by number. A chunk that is short or absent is padded with zeros
	size   int

	base    Dot   // of the stored version that the changes follow; zero if they are not recorded
	changes *span // since base, newest first
}

// LargeString is the length from which a string is changed by patches instead of being written again.
const LargeString = 4 << 10

// chunkSize makes a chunk and its key fill one leaf of a tree.
const chunkSize = 1016

var zeroChunk [chunkSize]byte // never modified

// TextOf returns a Text that aliases b.
func TextOf(b []byte) Text { return Text{whole: b, size: len(b)} }

// Len returns the number of bytes.
func (t *Text) Len() int { return t.size }

// Memory returns the approximate bytes that the Text keeps in memory, as Elements.Memory does.
func (t *Text) Memory() int {
	leaves := t.chunks.Resident()
	return len(t.whole) + leaves + leaves/8 + 256
}

func chunkKey(offset int) (key [4]byte) {
	binary.BigEndian.PutUint32(key[:], uint32(offset/chunkSize))
	return key
}

// piece returns at least one of the bytes in [from, to), starting with the first.
func (t *Text) piece(from, to int) []byte {
	if t.whole != nil {
		return t.whole[from:to:to]
	}
	key, at := chunkKey(from), from%chunkSize
	chunk, _ := t.chunks.Get(key[:])
	if at >= len(chunk) {
		chunk = zeroChunk[:]
	}
	end := min(len(chunk), at+to-from)
	return chunk[at:end:end]
}

// Pieces yields the bytes in [from, to), which must lie within the Text, with the offset of each piece. The pieces must
// not be modified.
func (t *Text) Pieces(from, to int) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for at := from; at < to; {
			b := t.piece(at, to)
			if !yield(at, b) {
				return
			}
			at += len(b)
		}
	}
}

// Slice returns the bytes in [from, to), which must lie within the Text. They must not be modified.
func (t *Text) Slice(from, to int) []byte {
	if from >= to {
		return []byte{}
	}
	if b := t.piece(from, to); len(b) == to-from {
		return b
	}
	return t.appendRange(make([]byte, 0, to-from), from, to)
}

func (t *Text) appendRange(b []byte, from, to int) []byte {
	for _, piece := range t.Pieces(from, to) {
		b = AppendBytes(b, piece)
	}
	return b
}

// Write returns the Text with b copied to an offset. A Text that ends before the offset is padded with zeros.
func (t Text) Write(offset int, b []byte) Text {
	if t.whole != nil {
		t.whole, t.chunks = nil, toChunks(t.whole)
	}
	t.size = max(t.size, offset+len(b))
	if len(b) > 0 {
		t.record(offset, offset+len(b))
	}
	var buffer [chunkSize]byte
	for len(b) > 0 {
		key, at := chunkKey(offset), offset%chunkSize
		old, _ := t.chunks.Get(key[:])
		clear(buffer[copy(buffer[:], old):])
		n := copy(buffer[at:], b)
		t.chunks = t.chunks.Set(key[:], buffer[:max(len(old), at+n)])
		offset, b = offset+n, b[n:]
	}
	return t
}

func toChunks(b []byte) btree.Tree {
	chunks := btree.Build(0)
	for at := 0; at < len(b); at += chunkSize {
		key, chunk := chunkKey(at), b[at:min(at+chunkSize, len(b))]
		if !bytes.Equal(chunk, zeroChunk[:len(chunk)]) { // most chunks of a new bitmap are zeros
			chunks.Add(key[:], chunk)
		}
	}
	return chunks.Tree()
}

// HasTrees reports whether the row is a large collection or has a Text. Such a row is sent and logged as a delta where
// possible, and Flat takes time in proportion to its size.
func (c Row) HasTrees() bool { return c.Elements != nil || c.Text != nil }

// EditText returns the Text from which a write to the row's string starts. ok is false unless the row has exactly one
// version, which is a string of at least least bytes. The Text may alias the row's payload: see SetText.
func (c Row) EditText(least int) (t Text, ok bool) {
	if c.Text == nil && (len(c.Versions) != 1 || c.Elements != nil || len(c.Versions[0].Payload) < least ||
		!c.Versions[0].isString()) {
		return t, false
	}
	return textOf(c, &c.Versions[0]), true
}

// textOf returns the Text of the row's string v, with changes that follow v unless they are being recorded already.
func textOf(c Row, v *Version) (t Text) {
	if c.Text != nil {
		t = *c.Text
	} else {
		t = TextOf(v.Payload[len(v.CountsPrefix()):])
	}
	if t.base == (Dot{}) {
		t.base = v.Dot
	}
	return t
}

// SetText gives the only version of a row the Text t, which EditText returned for the row from. The version's payload
// must hold nothing but its CountsPrefix.
func (c *Row) SetText(t Text, from Row) {
	if from.Text == nil && t.whole != nil { // a payload may lie in a frame or in a slab
		t.whole = AppendBytes(nil, t.whole)
	}
	c.Text = &t
}

func (v *Version) isString() bool { return v.Kind == KindString || v.Kind == KindOverCounts }

// CountsPrefix returns the part of a string's payload that precedes its text. Only KindOverCounts has one.
func (v *Version) CountsPrefix() []byte {
	if v.Kind != KindOverCounts {
		return nil
	}
	var t tally.Tally
	text, _ := t.Join(v.Payload, 0)
	n := len(v.Payload) - len(text)
	return v.Payload[:n:n]
}

// flatText is Flat for a row with a Text.
func flatText(c *Row) Row {
	v, t := c.Versions[0], c.Text
	if len(v.Payload) == 0 {
		v.Payload = t.Slice(0, t.size)
	} else {
		v.Payload = t.appendRange(GrowBytes(bytes.Clone(v.Payload), t.size), 0, t.size)
	}
	return Row{Versions: []Version{v}, Vector: c.Vector}
}

// appendText encodes a row with a Text exactly as its Flat form.
func appendText(b []byte, c Row) []byte {
	return c.Text.appendRange(appendBeforeText(GrowBytes(b, c.Size()), c), 0, c.Text.size)
}

// appendBeforeText encodes all that precedes the Text.
func appendBeforeText(b []byte, c Row) []byte {
	v := [1]Version{c.Versions[0]}
	prefix := v[0].Payload
	v[0].Payload = nil
	b = Row{Versions: v[:], Vector: c.Vector}.Append(b)
	b = b[:len(b)-1] // the length of the empty payload
	return append(binary.AppendUvarint(b, uint64(len(prefix)+c.Text.size)), prefix...)
}

// TextRowSize returns the exact encoded length of a row with a Text.
func (c Row) TextRowSize() int {
	var r scratch
	return len(appendBeforeText(r[:0], c)) + c.Text.size
}
