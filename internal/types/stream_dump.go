package types

import (
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/rdb"
)

// movedIDs holds, by name, the IDs in a dump of the entries that cannot keep their own.
type movedIDs map[string]streamID

func (m movedIDs) of(x entry) streamID {
	if id, ok := m[string(x.name)]; ok {
		return id
	}
	return x.id
}

// dump converts the stream to Redis's representation. Entries that share an ID are moved to the following IDs.
func (s *stream) dump() rdb.Value {
	out := &rdb.Stream{Deleted: rdbID(s.deleted), Added: s.added(), Counts: true}
	newest, moved := streamID{}, movedIDs{}
	for x := range s.between(streamID{}, lastStreamID, false) {
		if x.id.compare(newest) <= 0 {
			x.id, _ = newest.next()
			moved[string(x.name)] = x.id
		}
		newest = x.id
		e := rdb.Entry{ID: rdbID(x.id)}
		for f := range x.each {
			e.Fields = append(e.Fields, f)
		}
		out.Entries = append(out.Entries, e)
	}
	out.Last = rdbID(s.last.max(newest))
	for _, g := range s.groups() {
		out.Groups = append(out.Groups, g.dump(moved))
	}
	return rdb.Value{Kind: rdb.Streams, Stream: out}
}

func (g *group) dump(moved movedIDs) rdb.Group {
	position := g.dumpedPosition(moved)
	to := rdb.Group{Name: g.name, Last: rdbID(position), Read: g.read}
	if position.compare(g.last) < 0 {
		to.Read = readUnknown
	}
	at := map[string]int{}
	for i, x := range g.consumers() {
		to.Consumers, at[string(x.name)] = append(to.Consumers, rdb.Consumer{Name: x.name, Seen: x.seen}), i
	}
	for _, p := range g.dumpedPending(moved) {
		i, ok := at[string(p.consumer)]
		if !ok { // the consumer was deleted concurrently
			i, at[string(p.consumer)] = len(to.Consumers), len(to.Consumers)
			to.Consumers = append(to.Consumers, rdb.Consumer{Name: p.consumer, Seen: p.at})
		}
		to.Pending = append(to.Pending, rdb.Pending{ID: rdbID(p.id), Consumer: i, At: p.at, Times: uint64(p.times)})
	}
	return to
}

// dumpedPosition returns the one ID that stands for all of the group's marks. It is below every undelivered entry, so
// the entries after a late one are delivered again.
func (g *group) dumpedPosition(moved movedIDs) streamID {
	position := g.last
	for x := range g.s.between(streamID{}, g.last, true) {
		position = position.max(moved.of(x))
		break
	}
	if next := g.fresh(1); len(next) > 0 && moved.of(next[0]).compare(position) <= 0 {
		position, _ = moved.of(next[0]).previous()
	}
	return position
}

// dumpedPending returns the pending entries in order, under the IDs that their entries have in the dump.
func (g *group) dumpedPending(moved movedIDs) (list []pending) {
	if len(moved) == 0 {
		return slices.Collect(g.pending(streamID{}, lastStreamID))
	}
	var deleted []pending
	for p := range g.pending(streamID{}, lastStreamID) {
		found := g.s.find(p.id)
		if len(found) == 0 {
			deleted = append(deleted, p)
		}
		for i, x := range found {
			if i == 0 || g.delivered(x) {
				p.id = moved.of(x)
				list = append(list, p)
			}
		}
	}
	list = append(list, deleted...) // last, so that an entry which has moved to such an ID prevails
	slices.SortStableFunc(list, func(a, b pending) int { return a.id.compare(b.id) })
	return slices.CompactFunc(list, func(a, b pending) bool { return a.id == b.id })
}

func rdbID(id streamID) rdb.ID { return rdb.ID{Ms: id.ms, Seq: id.seq} }
func idOf(id rdb.ID) streamID  { return streamID{id.Ms, id.Seq} }

// streamOf returns the versions of a new stream, built from Redis's dump format.
func (c *Call) streamOf(in *rdb.Stream) (values []causal.Version) {
	fresh := Call{Rules: &Rules{}, Snapshot: Snapshot{Now: c.Wall(), HLC: c.HLC, Last: c.Last}}
	s, _ := fresh.stream(false)
	for _, e := range in.Entries {
		id := idOf(e.ID)
		s.given(s.actorID(), id)
		s.putEntry(entryName(id, s.actorID()), encodeFields(e.Fields))
	}
	s.last, s.deleted = s.last.max(idOf(in.Last)), idOf(in.Deleted)
	s.recount(in.Added)
	extent := s.extent()
	for _, from := range in.Groups {
		g := &group{s: s, name: from.Name, prefix: groupPrefix(from.Name)}
		if !in.Counts {
			from.Read = extent.upTo(idOf(from.Last))
		}
		g.begin(idOf(from.Last), max(readUnknown, from.Read))
		for _, x := range from.Consumers {
			g.putConsumer(consumer{x.Name, x.Seen, x.Active})
		}
		for _, p := range from.Pending {
			var owner []byte // as in Redis, a released entry is listed with an empty name, and anyone can claim it
			if p.Consumer != rdb.Released {
				owner = from.Consumers[p.Consumer].Name
			}
			g.assign(pending{idOf(p.ID), owner, p.At, int64(min(p.Times, math.MaxInt64))})
		}
		g.keep()
	}
	s.keepHead()
	for name, value := range s.all {
		values = append(values, causal.Version{Kind: causal.KindStream, Payload: causal.ElementPayload(name, value)})
	}
	return values
}
