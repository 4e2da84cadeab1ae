package types

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// past is the stream metadata that outlives deleted entries.
type past struct {
	last    streamID // the largest ID issued, which is never reused
	deleted streamID // the largest id that XDEL removed
	actors  marks    // per actor, the last ID that it issued and how many
	folded  mark     // the same for all sealed actors: see stream_fold.go
}

// added returns the number of entries ever added.
func (h *past) added() (n uint64) {
	n = h.folded.n
	for _, m := range h.actors {
		n += m.n
	}
	return n
}

// given records that an actor issued an ID.
func (h *past) given(actorID uint64, id streamID) {
	h.last = id
	m := h.actors.of(actorID)
	h.actors.raise(mark{actorID, id, m.n + 1})
}

// recount sets the number of entries ever added. Each actor's count stays at least the number of its entries that
// exist, on which group.searchAfter relies. Lowering the number therefore visits all entries.
func (s *stream) recount(n uint64) {
	if n < s.added() {
		for i := range s.actors {
			s.actors[i].n = 0
		}
		s.folded.n = 0
		for x := range s.between(streamID{}, lastStreamID, false) {
			if s.isFolded(x.actorID, x.id) {
				s.folded.n++
			} else {
				s.actors.raise(mark{actorID: x.actorID, n: s.actors.of(x.actorID).n + 1})
			}
		}
	}
	missing := n - min(n, s.added())
	s.actors.raise(mark{actorID: s.actorID(), n: s.actors.of(s.actorID()).n + missing})
}

// append encodes the two IDs and the marks. A folded mark comes first, after everyActor.
func (h *past) append(b []byte) []byte {
	b = slices.Grow(b, 2*streamIDBytes+len(h.actors)*(leastMark-1+binary.MaxVarintLen64))
	b = h.deleted.append(h.last.append(b))
	if h.folded.actorID != 0 {
		b = h.folded.append(binary.BigEndian.AppendUint64(b, everyActor))
	}
	return h.actors.append(b)
}

// join merges a head that another coordinator wrote.
func (h *past) join(b []byte) {
	if len(b) < 2*streamIDBytes {
		return // unreachable for a well-formed element
	}
	h.last, h.deleted = h.last.max(readStreamID(b)), h.deleted.max(readStreamID(b[streamIDBytes:]))
	b = b[2*streamIDBytes:]
	if len(b) >= 8 && binary.BigEndian.Uint64(b) == everyActor {
		var folded mark
		folded, b, _ = cutMark(b[8:])
		h.joinFolded(folded)
	}
	h.actors.join(b)
	h.dropFolded()
}

// marks tracks progress through the entries of each actor, sorted by actor. One actor's IDs increase, so a single ID
// identifies a prefix of its entries. No single ID can do that for concurrent actors.
type marks []mark

type mark struct {
	actorID uint64
	id      streamID
	n       uint64
}

const leastMark = 8 + streamIDBytes + 1

func (l marks) search(actorID uint64) (at int, found bool) {
	return slices.BinarySearchFunc(l, actorID, func(m mark, id uint64) int { return cmp.Compare(m.actorID, id) })
}

// of returns the mark of an actor, which is zero if there is none.
func (l marks) of(actorID uint64) mark {
	if at, found := l.search(actorID); found {
		return l[at]
	}
	return mark{actorID: actorID}
}

// raise raises an actor's mark to at least m.
func (l *marks) raise(m mark) {
	at, found := l.search(m.actorID)
	if !found {
		*l = slices.Insert(*l, at, m)
		return
	}
	old := &(*l)[at]
	old.id, old.n = old.id.max(m.id), max(old.n, m.n)
}

// reaches reports whether no ID in other is beyond this list's mark of the same actor.
func (l marks) reaches(other marks) bool {
	return !slices.ContainsFunc(other, func(m mark) bool { return m.id.compare(l.of(m.actorID).id) > 0 })
}

func (l marks) append(b []byte) []byte {
	for _, m := range l {
		b = m.append(b)
	}
	return b
}

func (m mark) append(b []byte) []byte {
	return binary.AppendUvarint(m.id.append(binary.BigEndian.AppendUint64(b, m.actorID)), m.n)
}

func (l *marks) join(b []byte) {
	for m, rest, ok := cutMark(b); ok; m, rest, ok = cutMark(rest) {
		l.raise(m)
	}
}

// cutMark reads a mark from the front of b, if there is one.
func cutMark(b []byte) (m mark, rest []byte, ok bool) {
	if len(b) < leastMark {
		return m, nil, false
	}
	n, size := binary.Uvarint(b[leastMark-1:])
	if size <= 0 {
		return m, nil, false
	}
	return mark{binary.BigEndian.Uint64(b), readStreamID(b[8:]), n}, b[leastMark-1+size:], true
}

// extent holds the values from which Redis computes a group's progress.
type extent struct {
	length, added        uint64
	first, last, deleted streamID
}

func (s *stream) extent() extent {
	first, _ := s.edge(false)
	return extent{uint64(s.length()), s.added(), first.id, s.last, s.deleted}
}

const readUnknown = -1

// broken reports whether an entry at or after an ID was deleted from the middle of the stream, so that the number of
// entries from there on is unknown.
func (x *extent) broken(from streamID) bool {
	return x.length > 0 && x.deleted != (streamID{}) && x.first.compare(x.deleted) <= 0 && from.compare(x.deleted) <= 0
}

// upTo returns the number of entries ever added up to an ID, if Redis could compute it, and otherwise readUnknown.
func (x *extent) upTo(id streamID) int64 {
	switch atLast, atFirst := id.compare(x.last), id.compare(x.first); {
	case x.added == 0:
		return 0
	case x.length == 0 && atLast <= 0:
		return int64(x.added)
	case id != (streamID{}) && id.compare(x.deleted) < 0:
		return readUnknown
	case atLast == 0:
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

// lag returns how many entries were not delivered to a group, if Redis could compute it. It may be negative if a client
// set one of the counters.
func (x *extent) lag(read int64, last streamID) (n int64, known bool) {
	if x.added == 0 || x.length == 0 {
		return 0, true
	}
	if last.compare(x.first) < 0 && x.deleted.compare(x.first) < 0 { // trimming has overtaken the group
		return int64(x.length), true
	}
	if read == readUnknown || x.broken(last) {
		read = x.upTo(last)
	}
	return int64(min(x.added, math.MaxInt64)) - read, read != readUnknown
}
