package types

import (
	"math"

	"shoal/internal/causal"
	"shoal/internal/rdb"
)

// dump converts the stream to Redis's representation. Entries that share an ID are moved to the following IDs.
func (s *stream) dump() rdb.Value {
	out := &rdb.Stream{Last: rdbID(s.last), Deleted: rdbID(s.deleted), Added: s.added(), Counts: true}
	newest := streamID{}
	for x := range s.between(streamID{}, lastStreamID, false) {
		if x.id.compare(newest) <= 0 {
			x.id, _ = newest.next()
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
		to := rdb.Group{Name: g.name, Last: rdbID(g.last), Read: g.read}
		at := map[string]int{}
		for i, x := range g.consumers() {
			to.Consumers, at[string(x.name)] = append(to.Consumers, rdb.Consumer{Name: x.name, Seen: x.seen}), i
		}
		for p := range g.pending(streamID{}, lastStreamID) {
			i, ok := at[string(p.consumer)]
			if !ok { // the consumer was deleted concurrently
				i, at[string(p.consumer)] = len(to.Consumers), len(to.Consumers)
				to.Consumers = append(to.Consumers, rdb.Consumer{Name: p.consumer, Seen: p.at})
			}
			to.Pending = append(to.Pending, rdb.Pending{ID: rdbID(p.id), Consumer: i, At: p.at, Times: uint64(p.times)})
		}
		out.Groups = append(out.Groups, to)
	}
	return rdb.Value{Kind: rdb.Streams, Stream: out}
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
