package types

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"shoal/internal/causal"
)

// A consumer group receives each entry of its stream once. Redis tracks only the last delivered ID, which would miss
// entries with smaller IDs that arrive after a network partition heals. A group therefore keeps a mark for each actor
// that wrote entries, and an actor's entries after its mark are new to the group, regardless of their IDs.
//
// Its elements have names that begin with streamGroup and the group's name, and then
//
//	groupCursor   actor      progress, as known to the coordinator with that actor ID; see cursor
//	groupConsumer name       when the consumer last tried to get entries, and last got one; see consumer
//	groupPending  id         the consumer of an unacknowledged entry; see pending
//
// Every update of a group also writes its cursor. XGROUP DESTROY therefore removes everything that it has seen, and a
// concurrent update leaves a complete group.
const (
	groupCursor   = 'c'
	groupConsumer = 'm'
	groupPending  = causal.GroupPending
)

// cursor is the progress of a group.
type cursor struct {
	begun uint64   // HLC of XGROUP CREATE or SETID; the newest wins and discards earlier progress
	last  streamID // the largest ID delivered
	read  int64    // entries delivered, as Redis counts them
	given marks
}

// everyActor takes the place of an actor ID in a mark that holds for all actors, even those that have yet to write.
const everyActor = math.MaxUint64

// deliveredOf returns the ID up to which an actor's entries count as delivered.
func (c *cursor) deliveredOf(actorID uint64) streamID {
	return c.given.of(actorID).id.max(c.given.of(everyActor).id)
}

type group struct {
	cursor
	s       *stream
	name    []byte
	prefix  []byte   // the prefix of its elements' names
	cursors [][]byte // names of the cursors that were merged
}

// delivered reports whether an entry counts as delivered. Two folded entries may share the last delivered ID, so a mark
// decides there.
func (g *group) delivered(x entry) bool {
	return x.id.compare(g.deliveredOf(x.actorID)) <= 0 || g.s.isFolded(x.actorID, x.id) && x.id.compare(g.last) < 0
}

func groupPrefix(name []byte) []byte {
	return append(binary.AppendUvarint([]byte{streamGroup}, uint64(len(name))), name...)
}

// group opens a group of the stream; ok is false when there is none.
func (s *stream) group(name []byte) (g *group, ok bool) {
	g = &group{s: s, name: name, prefix: groupPrefix(name)}
	for name, value := range g.part(groupCursor, nil, nil) {
		g.cursors = append(g.cursors, name)
		g.join(value)
	}
	return g, len(g.cursors) > 0
}

// groups returns all groups of the stream, sorted by name.
func (s *stream) groups() (list []*group) {
	for from := []byte{streamGroup}; ; {
		name, _, ok := s.firstOrdered(from, []byte{streamGroup + 1}, false)
		if !ok {
			break
		}
		n, size := binary.Uvarint(name[1:])
		g, ok := s.group(name[1+size : 1+size+int(n)])
		if ok {
			list = append(list, g)
		}
		from = g.element(groupPending+1, nil) // after all of the group's elements
	}
	slices.SortFunc(list, func(a, b *group) int { return bytes.Compare(a.name, b.name) })
	return list
}

// element returns the name of one of the group's elements.
func (g *group) element(part byte, rest []byte) []byte {
	return append(append(slices.Clip(g.prefix), part), rest...)
}

// part yields the group's elements of one kind whose name suffixes are in [from, to). A nil bound is open.
func (g *group) part(part byte, from, to []byte) iter.Seq2[[]byte, []byte] {
	end := g.element(part, to)
	if to == nil {
		end[len(end)-1]++
	}
	return g.s.ordered(g.element(part, from), end, false)
}

// count returns the number of the group's elements of one kind.
func (g *group) count(part byte) int { return g.s.count(g.element(part, nil), g.element(part+1, nil)) }

func (g *group) join(b []byte) {
	begun := binary.BigEndian.Uint64(b)
	switch {
	case begun < g.begun:
		return
	case begun > g.begun:
		g.cursor = cursor{begun: begun, read: readUnknown}
	}
	last := readStreamID(b[8:])
	read, size := binary.Varint(b[8+streamIDBytes:])
	var given marks
	given.join(b[8+streamIDBytes+size:])
	theirs, own := g.s.progress(given, last, g.last), g.s.progress(g.given, g.last, last)
	switch order := last.compare(g.last); {
	case !theirs.reaches(own) && !own.reaches(theirs): // each has counted entries that the other has not
		g.read = readUnknown
	case order > 0, order == 0 && read > g.read && theirs.reaches(own):
		g.read = read
	}
	g.last = g.last.max(last)
	for _, m := range g.given {
		given.raise(m)
	}
	g.given = given
}

// begin resets the group to an ID: entries up to it count as delivered.
func (g *group) begin(id streamID, read int64) {
	begun := max(uint64(g.s.call.Wall())<<16, g.s.call.Stamp+1, g.begun+1)
	g.cursor = cursor{begun: begun, last: id, read: read}
	g.skip(id)
}

// skip marks the entries up to an ID as delivered. If the stream has reached that ID, then another actor's entries
// below it that arrive later were written concurrently, and the group must still get them. If it has not, the
// group gets no entry up to that ID, whichever actor writes it.
func (g *group) skip(to streamID) {
	if to.compare(g.s.last) > 0 {
		g.given.raise(mark{actorID: everyActor, id: to})
	}
	g.given.raise(mark{actorID: g.s.actorID(), id: to})
	for _, m := range g.s.actors {
		if to.compare(m.id) < 0 || to.compare(g.s.last) > 0 {
			m.id = to
		}
		g.given.raise(mark{actorID: m.actorID, id: m.id})
	}
	if g.s.folded.actorID != 0 {
		for _, x := range g.s.find(to) {
			g.given.raise(mark{actorID: x.actorID, id: to})
		}
	}
}

// keep writes the cursor. The caller must close the stream.
func (g *group) keep() {
	own := g.element(groupCursor, binary.BigEndian.AppendUint64(nil, g.s.actorID()))
	for _, name := range g.cursors {
		if !bytes.Equal(name, own) {
			g.s.drop(name)
		}
	}
	g.given = g.s.unfolded(g.given, g.last)
	b := g.last.append(binary.BigEndian.AppendUint64(nil, g.begun))
	g.s.putLast(own, g.given.append(binary.AppendVarint(b, g.read)))
}

// fresh returns the first entries, up to most, that were not delivered to the group.
func (g *group) fresh(most int64) (list []entry) {
	first, _ := g.s.edge(false)
	from := lastStreamID
	if g.s.folded.actorID != 0 && g.s.folded.id.compare(g.last) >= 0 {
		from, _ = g.last.previous()
	}
	for _, m := range g.s.actors {
		if m.id.compare(g.deliveredOf(m.actorID)) <= 0 || m.id.compare(first.id) < 0 {
			continue
		}
		if start := g.searchAfter(m); start.compare(from) < 0 {
			from = start
		}
	}
	from, ok := from.next()
	if !ok {
		return nil
	}
	for x := range g.s.between(from, lastStreamID, false) {
		if !g.delivered(x) {
			if list = append(list, x); int64(len(list)) == most {
				break
			}
		}
	}
	return list
}

// searchAfter returns an ID that is below all undelivered entries of an actor, given its mark in the stream's head.
//
// Every restart brings an actor for which the group has no mark. Its entries are few and at the end, so counting them
// backwards is cheaper than searching for them from the start of the stream.
func (g *group) searchAfter(m mark) streamID {
	delivered := g.deliveredOf(m.actorID)
	if g.given.of(m.actorID).id != (streamID{}) || m.n == 0 ||
		m.n >= uint64(g.s.count([]byte{streamEntry}, entryName(g.last, 0))) {
		return delivered
	}
	start, left := g.last, m.n
	for x := range g.s.between(delivered, m.id, true) {
		if x.actorID != m.actorID {
			continue
		}
		if x.id.compare(start) <= 0 {
			start, _ = x.id.previous()
		}
		left--
		if left == 0 {
			break
		}
	}
	return start
}

// searched raises the marks over the entries that fresh has visited, so that it need not visit them again. list is what
// it has returned for most, and must have been delivered. No mark passes its actor's last known entry, because later
// ones may arrive late.
func (g *group) searched(list []entry, most int64) {
	end := g.last
	if int64(len(list)) == most {
		end, _ = list[len(list)-1].id.previous() // another entry may have the same ID
	}
	for _, m := range g.s.actors {
		if end.compare(m.id) < 0 {
			m.id = end
		}
		g.given.raise(mark{actorID: m.actorID, id: m.id})
	}
}

// give records that an entry was delivered.
func (g *group) give(x entry, e *extent) {
	g.given.raise(mark{actorID: x.actorID, id: x.id})
	switch late := x.id.compare(g.last) <= 0; {
	case g.read != readUnknown && (late || g.last.compare(e.first) >= 0 && !e.broken(g.last)):
		g.read++
	case !late && e.added > 0:
		g.read = e.upTo(x.id)
	}
	g.last = g.last.max(x.id)
}
