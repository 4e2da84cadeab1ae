package causal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"

	"shoal/internal/btree"
)

// A large collection can have a second order, its index (Elements.ranked): the members of a sorted set by score, the
// pending entries of a stream by consumer, and the fields of a hash by deadline (fields.go). Each replica derives the
// index from the visible elements. It is never merged, so it is right after any merge, whichever release wrote them.

// A pending entry of a stream is an element with this name and value:
//
//	StreamGroup, the group's length-prefixed name, GroupPending, the entry's ID
//	varint delivery time, varint delivery count, the consumer's name
//
// Its index key is the name with the length-prefixed consumer inserted before the ID.
const (
	StreamGroup   = 'g'
	GroupPending  = 'p'
	StreamIDBytes = 16
)

// indexed reports whether collections of this kind have an index that follows from names and values.
func (k Kind) indexed() bool { return k == KindSortedSet || k == KindStream }

// indexKey returns the key of an element in the index, or nil if it has none. The key may alias r.
func (k Kind) indexKey(r *scratch, name, value []byte) []byte {
	switch k {
	case KindSortedSet:
		return rankKey(r, name, value)
	case KindStream:
		return pendingKey(r, name, value)
	}
	return nil
}

func pendingKey(r *scratch, name, value []byte) []byte {
	if len(name) == 0 || name[0] != StreamGroup {
		return nil
	}
	group, rest, ok := cutUvarint(name[1:])
	if !ok || group > uint64(len(rest)) || len(rest[group:]) != 1+StreamIDBytes || rest[group] != GroupPending {
		return nil
	}
	for range 2 {
		if _, value, ok = cutUvarint(value); !ok {
			return nil
		}
	}
	id := len(name) - StreamIDBytes
	return append(appendConsumer(append(r[:0], name[:id]...), value), name[id:]...)
}

func appendConsumer(b, consumer []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(consumer))), consumer...)
}

// rank and unrank add an element to the index, and remove it. b is its newest version.

func (e *Elements) rank(name, b []byte) {
	if e.kind.indexed() {
		var r scratch
		e.reindex(nil, e.kind.indexKey(&r, name, e.value(name, b)))
	} else if f := e.Fields(); e.kind == KindHash {
		f.reindex(name, 0, f.deadlineOf(name, b))
	}
}

func (e *Elements) unrank(name, b []byte) {
	if e.kind.indexed() {
		var r scratch
		e.reindex(e.kind.indexKey(&r, name, e.value(name, b)), nil)
	} else if f := e.Fields(); e.deadlines.First != 0 {
		f.reindex(name, f.deadlineOf(name, b), 0)
	}
}

// rerank updates the index for an element's new value. had says whether it had the value old before.
func (e *Elements) rerank(name, old, value []byte, had bool) {
	var r, s scratch
	var was []byte
	if had {
		was = e.kind.indexKey(&r, name, old)
	}
	e.reindex(was, e.kind.indexKey(&s, name, value))
}

// reindex replaces a key of the index with another. Either may be nil.
func (e *Elements) reindex(old, key []byte) {
	if bytes.Equal(old, key) {
		return
	}
	if old != nil {
		e.ranked, _ = e.ranked.Delete(old)
	}
	if key != nil {
		e.ranked = e.ranked.Set(key, nil)
	}
}

// buildIndex derives the whole index from the elements.
func (e *Elements) buildIndex() {
	var r scratch
	var keys *btree.Keys
	elements := e.All
	switch e.kind {
	case KindSortedSet:
		keys = btree.Gather(e.Len(), e.bytes)
	case KindStream:
		keys, elements = btree.Gather(0, 0), e.From(e.Before([]byte{StreamGroup}))
	default:
		return
	}
	for name, value := range elements {
		if key := e.kind.indexKey(&r, name, value); key != nil {
			keys.Add(key, 0)
		}
	}
	e.setIndex(keys)
}

// buildDeadlineIndex is buildIndex for a hash with field TTLs.
func (e *Elements) buildDeadlineIndex() {
	var r scratch
	keys, f := btree.Gather(0, 0), e.Fields()
	for x := range e.named.From(0) {
		name := e.nameOf(&x)
		if key := deadlineKey(&r, name, f.deadlineOf(name, x.Value)); key != nil {
			keys.Add(key, 0)
		}
	}
	e.setIndex(keys)
	f.findDeadlines()
}

func (e *Elements) setIndex(keys *btree.Keys) {
	index := btree.Build(e.ranked.Share)
	for key := range keys.Sorted(cmp.Compare) {
		index.Add(key, nil)
	}
	e.ranked = index.Tree()
}

// encodedIndex returns the index as formatLarge holds it. That format has none for streams.
func encodedIndex(e *Elements) btree.Tree {
	if e.kind == KindStream {
		return btree.Tree{}
	}
	return e.ranked
}

// Pending is the part of a stream's index that belongs to one consumer group.
type Pending struct {
	index  btree.Tree
	prefix []byte
}

// Pending returns the pending entries whose names are prefix and an ID.
func (e *Elements) Pending(prefix []byte) Pending { return Pending{e.ranked, prefix} }

// Of yields the IDs of a consumer's pending entries in order, starting at the ID from.
func (p Pending) Of(consumer, from []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		own := appendConsumer(bytes.Clone(p.prefix), consumer)
		for x := range p.index.From(p.index.Rank(append(own, from...))) {
			if id, ok := bytes.CutPrefix(x.Key(), own); !ok || !yield(id) {
				return
			}
		}
	}
}

// afterIDs sorts after every stream ID.
const afterIDs = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"

// Counts yields each consumer that has pending entries, and their number.
func (p Pending) Counts() iter.Seq2[[]byte, int] {
	return func(yield func([]byte, int) bool) {
		for at := p.index.Rank(p.prefix); at < p.index.Len(); {
			x := p.index.At(at)
			key := x.Key()
			if !bytes.HasPrefix(key, p.prefix) {
				return
			}
			own := key[:len(key)-StreamIDBytes]
			_, consumer, _ := cutUvarint(own[len(p.prefix):])
			end := p.index.Rank(append(bytes.Clone(own), afterIDs...))
			if !yield(consumer, end-at) {
				return
			}
			at = end
		}
	}
}
