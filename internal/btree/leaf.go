package btree

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
)

// leaf is a few entries in the order of their keys: one byte, how long the beginning is that all keys share; that
// beginning; and for each entry the length of the rest of its key, that of its value, and both. Lengths are unsigned
// varints.
type leaf []byte

const leafMost = 1024 // bytes of a leaf that holds more than one entry

func (p leaf) shared() []byte { return p[1 : 1+int(p[0])] }

func (p leaf) entries() []byte { return p[1+int(p[0]):] }

// cut reads the entry at the front of a leaf's entries. They were written or verified by this package.
func cut(b []byte) (rest, value, more []byte) {
	n, i := uint64(b[0]), 1
	if n >= 0x80 {
		n, i = binary.Uvarint(b)
	}
	m, j := uint64(b[i]), 1
	if m >= 0x80 {
		m, j = binary.Uvarint(b[i:])
	}
	at := i + j
	end := at + int(n)
	last := end + int(m)
	return b[at:end:end], b[end:last:last], b[last:]
}

func entrySize(rest, value int) int { return uvarintSize(rest) + uvarintSize(value) + rest + value }

func uvarintSize(x int) int {
	n := 1
	for ; x >= 0x80; x >>= 7 {
		n++
	}
	return n
}

// find looks for a key. at is the offset in entries at which it stands or belongs, end that behind it if it is there,
// index the number of entries before it. A key that does not begin as all others lies before or behind all of them.
func (p leaf) find(key []byte) (at, end, index int, found bool) {
	keep(p.fetch())
	shared, b := p.shared(), p.entries()
	head := key[:min(len(key), len(shared))]
	order := bytes.Compare(head, shared[:len(head)])
	switch {
	case order < 0 || order == 0 && len(head) < len(shared):
		return 0, 0, 0, false
	case order > 0:
		return len(b), len(b), p.count(), false
	}
	key = key[len(shared):]
	first := Head(key)
	for next := 0; at < len(b); at, index = next, index+1 {
		n, m, from := int(b[at]), int(b[at+1]), at+2
		if n|m >= 0x80 {
			rest, value, more := cut(b[at:])
			n, m = len(rest), len(value)
			from = len(b) - len(more) - n - m
		}
		next = from + n + m
		if from+8 <= len(b) { // nearly always the heads tell
			if x := binary.BigEndian.Uint64(b[from:]) &^ (math.MaxUint64 >> (8 * uint(n))); x < first {
				continue
			} else if x > first {
				return at, at, index, false
			}
		}
		if order := bytes.Compare(b[from:from+n], key); order == 0 {
			return at, next, index, true
		} else if order > 0 {
			return at, at, index, false
		}
	}
	return at, at, index, false
}

func (p leaf) count() (n int) {
	for b := p.entries(); len(b) > 0; n++ {
		_, _, b = cut(b)
	}
	return n
}

// splice puts an entry in the place of what stands from one offset to another in entries. nil: nothing comes in its
// place.
func (p leaf) splice(at, end int, entry *Entry) leaf {
	head := 1 + int(p[0])
	if entry == nil && head+end == len(p) && len(p) <= leafMost { // a large value must not stay in memory
		return p[: head+at : head+at]
	}
	if entry == nil {
		return bytes.Join([][]byte{p[:head+at], p[head+end:]}, nil) // unlike make, Join clears no memory first
	}
	var room [2 * binary.MaxVarintLen64]byte
	lengths := binary.AppendUvarint(binary.AppendUvarint(room[:0], uint64(len(entry.rest))), uint64(len(entry.Value)))
	return bytes.Join([][]byte{p[:head+at], lengths, entry.rest, entry.Value, p[head+end:]}, nil)
}

// holdsOnly reports whether an entry is the only one of the leaf.
func (p leaf) holdsOnly(x *Entry) bool {
	rest, value, more := cut(p.entries())
	sameKey := bytes.Equal(p.shared(), x.shared) && bytes.Equal(rest, x.rest)
	return len(more) == 0 && sameKey && bytes.Equal(value, x.Value)
}

// measureLeaf returns the length of the shared beginning in the result of makeLeaf, and its size.
func measureLeaf(list []Entry, most int) (shared, size int) {
	if len(list) > 1 { // all between the first and the last begin as these two
		shared = min(common(&list[0], &list[len(list)-1]), most)
	}
	size = 1 + shared
	for i := range list {
		size += entrySize(list[i].KeyLen()-shared, len(list[i].Value))
	}
	return shared, size
}

// makeLeaf makes a leaf of entries in order. Of what all their keys begin with, most bytes at most are kept once.
func makeLeaf(list []Entry, most int) leaf {
	shared, size := measureLeaf(list, most)
	first := list[0].Key()
	b := append(append(make([]byte, 0, size), byte(shared)), first[:shared]...)
	for i := range list {
		x := &list[i]
		b = binary.AppendUvarint(b, uint64(x.KeyLen()-shared))
		b = binary.AppendUvarint(b, uint64(len(x.Value)))
		if n := len(x.shared); n > shared {
			b = append(append(b, x.shared[shared:]...), x.rest...)
		} else {
			b = append(b, x.rest[shared-n:]...)
		}
		b = append(b, x.Value...)
	}
	return b
}

// common is how many bytes two keys begin with alike.
func common(a, b *Entry) (n int) {
	for most := min(a.KeyLen(), b.KeyLen()); n < most && a.at(n) == b.at(n); n++ {
	}
	return n
}

func (p leaf) at(index int) Entry {
	b := p.entries()
	for range index {
		_, _, b = cut(b)
	}
	rest, value, _ := cut(b)
	return Entry{p.shared(), rest, value}
}

func (p leaf) ascend(skip int, yield func(Entry) bool) bool {
	for shared, b := p.shared(), p.entries(); len(b) > 0; skip-- {
		rest, value, more := cut(b)
		if skip <= 0 && !yield(Entry{shared, rest, value}) {
			return false
		}
		b = more
	}
	return true
}

func (p leaf) descend(skip int, yield func(Entry) bool) bool {
	list := p.list()
	for i := len(list) - 1 - skip; i >= 0; i-- {
		if !yield(list[i]) {
			return false
		}
	}
	return true
}

// list is short, so that it is inlined and the entries of most leaves stay on the stack.
func (p leaf) list() []Entry { return p.appendEntries(make([]Entry, 0, 48)) }

func (p leaf) appendEntries(list []Entry) []Entry {
	for shared, b := p.shared(), p.entries(); len(b) > 0; {
		rest, value, more := cut(b)
		list = append(list, Entry{shared, rest, value})
		b = more
	}
	return list
}

// Entry is a key with its value. All of it aliases the tree's memory.
type Entry struct {
	shared, rest []byte // of the key
	Value        []byte
}

// Key is the whole key; it is put together unless all of it lies in one place.
func (x *Entry) Key() []byte {
	if len(x.shared) == 0 {
		return x.rest
	}
	return slices.Concat(x.shared, x.rest)
}

// Tail is the key without its first n bytes. Where n is at least what the tree lets keys share, nothing is copied.
func (x *Entry) Tail(n int) []byte {
	if n >= len(x.shared) {
		return x.rest[n-len(x.shared):]
	}
	return x.Key()[n:]
}

// Head copies the beginning of the key into b.
func (x *Entry) Head(b []byte) {
	if n := copy(b, x.shared); n < len(b) {
		copy(b[n:], x.rest)
	}
}

// KeyLen is the length of the key.
func (x *Entry) KeyLen() int { return len(x.shared) + len(x.rest) }

func (x *Entry) at(i int) byte {
	if i < len(x.shared) {
		return x.shared[i]
	}
	return x.rest[i-len(x.shared)]
}
