package member

import (
	"slices"

	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// The state machines address a message to a node. Only here, and only for a divided peer (see wire.PeerSpans), is it
// given to one of several connections.

// address is one connection to a peer.
type address struct {
	node ring.NodeID
	span ring.Span
}

// SetExecutors records how many executors a peer has, before Up. Without it, the peer has one.
func (m *Member) SetExecutors(peer ring.NodeID, n int) { m.Coord.Spans.Set(peer, n) }

// FromConnection notes on which connection a frame has come, before OnHeader and Admit. It returns the header that
// stands for the peer: a state holds if any of its executors reports it. One that has not been heard may be returning.
func (m *Member) FromConnection(from ring.NodeID, span ring.Span, h wire.Header, msgs []wire.Message) wire.Header {
	if !m.Coord.Spans.Divided(from) {
		return h
	}
	for i := range msgs {
		msgs[i].Span = span
	}
	if m.states[from] == nil {
		m.states[from] = slices.Repeat([]uint32{wire.StateReturning}, len(m.Coord.Spans.Of(from)))
	}
	m.states[from][m.Coord.Spans.Position(from, span)] = h.State
	for _, state := range m.states[from] {
		h.State |= state
	}
	return h
}

// eachConnection calls f with the messages for each connection to a peer, in their order.
func (m *Member) eachConnection(to ring.NodeID, items []wire.Message, f func(address, []wire.Message)) {
	if !m.Coord.Spans.Divided(to) {
		f(address{node: to}, items)
		return
	}
	spans := m.Coord.Spans.Of(to)
	d := &m.out.division
	d.begin(spans, m.maps.ring)
	for i := range items {
		d.add(&items[i])
	}
	for i, span := range spans {
		if len(d.lists[i]) > 0 {
			f(address{to, span}, d.lists[i])
		}
	}
	d.end()
}

// division sorts the messages for a divided peer by connection.
type division struct {
	spans []ring.Span
	q     int
	lists [ring.MaxSpans][]wire.Message // by position in spans
	copy  shipping.Copy                 // scratch space
}

func (d *division) begin(spans []ring.Span, r *ring.Map) {
	d.spans, d.q = spans, ring.Slots
	if r != nil { // otherwise no message has a partition
		d.q = r.Q
	}
}

func (d *division) end() {
	for i := range d.spans {
		clear(d.lists[i])
		d.lists[i] = d.lists[i][:0]
		if cap(d.lists[i]) > keepItems {
			d.lists[i] = nil
		}
	}
	d.copy = shipping.Copy{}
}

// at returns the position of the connection that carries a slot.
func (d *division) at(slot ring.Slot) int {
	return ring.SpanIndex(slot, d.spans[0].Of()) % len(d.spans)
}

func (d *division) add(msg *wire.Message) {
	switch routing := msg.Routing(); {
	case msg.Span != ring.Span{}:
		d.addAt(d.at(msg.Span.First()), msg)
	case routing == wire.ToAll:
		for i := range d.spans {
			d.addAt(i, msg)
		}
	case routing != wire.ByContent:
		d.addAt(d.at(msg.RoutedSlot(d.q)), msg)
	case msg.Kind == wire.MsgStored:
		d.addStored(msg)
	default:
		d.addEntries(msg)
	}
}

func (d *division) addAt(i int, msg *wire.Message) { d.lists[i] = append(d.lists[i], *msg) }

// part returns the message in which a connection gets its share of a list. parts holds the indexes of those so far,
// plus 1.
func (d *division) part(parts *[ring.MaxSpans]int, slot ring.Slot, kind wire.Kind) *wire.Message {
	i := d.at(slot)
	if parts[i] == 0 {
		d.addAt(i, &wire.Message{Kind: kind})
		parts[i] = len(d.lists[i])
	}
	return &d.lists[i][parts[i]-1]
}

func (d *division) addStored(msg *wire.Message) {
	var parts [ring.MaxSpans]int
	for id := range shipping.IDs(msg.Blob).All {
		part := d.part(&parts, wire.SlotOfID(id), wire.MsgStored)
		part.Blob = shipping.IDs(part.Blob).Add(id)
	}
}

func (d *division) addEntries(msg *wire.Message) {
	var parts [ring.MaxSpans]int
	for block := msg.Blob; len(block) > 0; {
		rest, err := d.copy.Decode(block)
		if err != nil { // this node has built the block
			return
		}
		part := d.part(&parts, d.copy.Ref.Slot, wire.MsgEntries)
		part.Blob = append(slices.Grow(part.Blob, len(block)/len(d.spans)), block[:len(block)-len(rest)]...)
		part.Digest++
		if d.copy.ID != 0 {
			part.Flags = wire.FlagAwaited
		}
		block = rest
	}
}
