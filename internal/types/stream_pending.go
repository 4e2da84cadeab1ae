package types

import (
	"bytes"
	"encoding/binary"
	"iter"

	"shoal/internal/causal"
)

// pending is an entry that was delivered to a consumer and not acknowledged. Package causal knows the layout of its
// element too, because it indexes the pending entries of a large stream by consumer.
type pending struct {
	id       streamID
	consumer []byte
	at       int64 // time of the last delivery, unix ms
	times    int64
}

func decodePending(id streamID, value []byte) pending {
	at, n := binary.Varint(value)
	times, m := binary.Varint(value[n:])
	return pending{id, value[n+m:], at, times}
}

func (g *group) pendingName(id streamID) []byte {
	name := append(make([]byte, 0, len(g.prefix)+1+streamIDBytes), g.prefix...)
	return id.append(append(name, groupPending))
}

// pending yields the group's pending entries from the first ID to the last. The stream must not be modified during the
// iteration.
func (g *group) pending(from, to streamID) iter.Seq[pending] {
	return func(yield func(pending) bool) {
		var end []byte
		if next, ok := to.next(); ok {
			end = next.append(nil)
		}
		for name, value := range g.part(groupPending, from.append(nil), end) {
			if !yield(decodePending(readStreamID(name[len(g.prefix)+1:]), value)) {
				return
			}
		}
	}
}

// index returns the group's pending entries by consumer. Only a large stream has it.
func (g *group) index() causal.Pending {
	return g.s.big.Elements.Pending(g.element(groupPending, nil))
}

// pendingOf is like pending, but only for one consumer.
func (g *group) pendingOf(consumer []byte, from, to streamID) iter.Seq[pending] {
	return func(yield func(pending) bool) {
		if !g.s.large {
			g.pending(from, to)(func(p pending) bool { return !bytes.Equal(p.consumer, consumer) || yield(p) })
			return
		}
		for id := range g.index().Of(consumer, from.append(nil)) {
			if p, _ := g.find(readStreamID(id)); p.id.compare(to) > 0 || !yield(p) {
				return
			}
		}
	}
}

// firstPending returns the first entries of a sequence, up to most, which must be positive.
func firstPending(all iter.Seq[pending], most int64) (list []pending) {
	for p := range all {
		if list = append(list, p); int64(len(list)) == most {
			break
		}
	}
	return list
}

// pendingCount returns the number of the group's pending entries.
func (g *group) pendingCount() int64 { return int64(g.count(groupPending)) }

// pendingCounts returns the number of pending entries of each consumer that has any. After concurrent writes, that can
// be a consumer that was deleted.
func (g *group) pendingCounts() map[string]int64 {
	counts := map[string]int64{}
	if g.s.large {
		for consumer, n := range g.index().Counts() {
			counts[string(consumer)] = int64(n)
		}
		return counts
	}
	for p := range g.pending(streamID{}, lastStreamID) {
		counts[string(p.consumer)]++
	}
	return counts
}

// pendingEdge returns the ID of the first or the last pending entry, which must exist.
func (g *group) pendingEdge(last bool) streamID {
	name, _, _ := g.s.firstOrdered(g.element(groupPending, nil), g.element(groupPending+1, nil), last)
	return readStreamID(name[len(g.prefix)+1:])
}

// find returns the pending entry with an ID.
func (g *group) find(id streamID) (p pending, ok bool) {
	value, ok := g.s.get(g.pendingName(id))
	if !ok {
		return p, false
	}
	return decodePending(id, value), true
}

func (g *group) assign(p pending) {
	value := binary.AppendVarint(binary.AppendVarint(nil, p.at), p.times)
	g.s.put(g.pendingName(p.id), append(value, p.consumer...))
}

// release removes an entry from the pending list and reports whether it was there.
func (g *group) release(id streamID) bool { return g.s.drop(g.pendingName(id)) }
