package types

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// past is what a stream remembers of entries that may be gone.
type past struct {
	last    streamID // the largest id given, which is not given again
	deleted streamID // the largest id that XDEL removed
	lives   marks    // of each life the last id that it gave, and how many
}

// added is the number of entries that there ever were.
func (h *past) added() (n uint64) {
	for _, m := range h.lives {
		n += m.n
	}
	return n
}

// given takes in that a life has given an id.
func (h *past) given(life uint64, id streamID) {
	h.last = id
	m := h.lives.of(life)
	h.lives.raise(mark{life, id, m.n + 1})
}

// recount sets the number of entries that there ever were.
func (s *stream) recount(n uint64) {
	for i := range s.lives {
		s.lives[i].n = 0
	}
	s.lives.raise(mark{life: s.life(), n: n})
}

func (h *past) append(b []byte) []byte { return h.lives.append(h.deleted.append(h.last.append(b))) }

// join takes in what another coordinator has written.
func (h *past) join(b []byte) {
	if len(b) < 2*streamIDBytes {
		return // nobody writes this
	}
	h.last, h.deleted = h.last.max(readStreamID(b)), h.deleted.max(readStreamID(b[streamIDBytes:]))
	h.lives.join(b[2*streamIDBytes:])
}

// marks say how far something has come with the entries of each life, in the order of lives. A life gives ids that
// grow, so that one id says which of its entries are meant; of different lives, which did not know of each other, no id
// does.
type marks []mark

type mark struct {
	life uint64
	id   streamID
	n    uint64
}

const leastMark = 8 + streamIDBytes + 1

func (l marks) search(life uint64) (at int, found bool) {
	return slices.BinarySearchFunc(l, life, func(m mark, life uint64) int { return cmp.Compare(m.life, life) })
}

// of is the mark of a life, which is zero when there is none.
func (l marks) of(life uint64) mark {
	if at, found := l.search(life); found {
		return l[at]
	}
	return mark{life: life}
}

// raise makes a life's mark at least m.
func (l *marks) raise(m mark) {
	at, found := l.search(m.life)
	if !found {
		*l = slices.Insert(*l, at, m)
		return
	}
	old := &(*l)[at]
	old.id, old.n = old.id.max(m.id), max(old.n, m.n)
}

func (l marks) append(b []byte) []byte {
	for _, m := range l {
		b = binary.AppendUvarint(m.id.append(binary.BigEndian.AppendUint64(b, m.life)), m.n)
	}
	return b
}

func (l *marks) join(b []byte) {
	for len(b) >= leastMark {
		n, size := binary.Uvarint(b[leastMark-1:])
		if size <= 0 {
			return // nobody writes this
		}
		l.raise(mark{binary.BigEndian.Uint64(b), readStreamID(b[8:]), n})
		b = b[leastMark-1+size:]
	}
}

// extent is what Redis goes by when it counts how far a group has come.
type extent struct {
	length, added        uint64
	first, last, deleted streamID
}

func (s *stream) extent() extent {
	first, _ := s.edge(false)
	return extent{uint64(s.length()), s.added(), first.id, s.last, s.deleted}
}

const readUnknown = -1

// broken reports whether an entry was removed from the middle, at or behind an id: then nobody can tell how many there
// were from there on.
func (x *extent) broken(from streamID) bool {
	return x.length > 0 && x.deleted != (streamID{}) && x.first.compare(x.deleted) <= 0 && from.compare(x.deleted) <= 0
}

// upTo is how many entries there ever were up to an id, as far as Redis can tell, else readUnknown.
func (x *extent) upTo(id streamID) int64 {
	switch atLast, atFirst := id.compare(x.last), id.compare(x.first); {
	case x.added == 0:
		return 0
	case x.length == 0 && atLast <= 0, atLast == 0:
		return int64(x.added)
	case atLast > 0, x.deleted != (streamID{}) && x.deleted.compare(x.first) >= 0:
		return readUnknown
	case atFirst < 0:
		return int64(x.added - min(x.added, x.length))
	case atFirst == 0:
		return int64(x.added-min(x.added, x.length)) + 1
	}
	return readUnknown
}

// lag is how many entries a group has not been given, as far as Redis can tell. It may be negative where somebody has
// set a number.
func (x *extent) lag(read int64, last streamID) (n int64, known bool) {
	if x.added == 0 {
		return 0, true
	}
	if read == readUnknown || x.broken(last) {
		read = x.upTo(last)
	}
	return int64(min(x.added, math.MaxInt64)) - read, read != readUnknown
}
