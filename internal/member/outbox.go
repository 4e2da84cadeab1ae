package member

import (
	"slices"

	"shoal/coord"
	"shoal/internal/wire"
	"shoal/ring"
)

// outbox holds the member's own outgoing messages, and groups those of all state machines by peer.
type outbox struct {
	ahead []wire.Out // ring maps, which precede the messages that depend on them
	own   []wire.Out
	boxes []coord.Outbox // background messages by peer; their memory is reused
	all   []coord.Outbox

	division division
}

// keepItems bounds the capacity that a box keeps between ticks.
const keepItems = 1024

// Send queues a message for a peer.
func (m *Member) Send(to ring.NodeID, it wire.Message) {
	m.out.own = append(m.out.own, wire.Out{To: to, Msg: it})
}

// boxes groups all outgoing messages by peer. The coordinator's come first, in their own boxes, because clients wait
// for them. The result is valid until Reset.
func (m *Member) boxes() []coord.Outbox {
	x := &m.out
	x.boxes = x.boxes[:0]
	for _, part := range m.parts {
		x.addAll(part.Outs())
	}
	x.addAll(x.own)
	x.all = x.all[:0]
	for _, o := range m.Coord.Effects().Peers {
		if len(o.Items) > 0 {
			x.all = append(x.all, o)
		}
	}
	x.all = append(x.all, x.boxes...)
	return x.all
}

func (x *outbox) addAll(outs []wire.Out) {
	for i := range outs {
		x.add(&outs[i])
	}
}

func (x *outbox) add(o *wire.Out) {
	i := slices.IndexFunc(x.boxes, func(b coord.Outbox) bool { return b.To == o.To })
	if i < 0 {
		if i = len(x.boxes); i < cap(x.boxes) {
			x.boxes = x.boxes[:i+1] // reuses the old box's memory
		} else {
			x.boxes = append(x.boxes, coord.Outbox{})
		}
		x.boxes[i].To, x.boxes[i].Items = o.To, x.boxes[i].Items[:0]
	}
	x.boxes[i].Items = append(x.boxes[i].Items, o.Msg)
}

// forget drops the messages for a peer that disconnected.
func (x *outbox) forget(peer ring.NodeID) {
	gone := func(o wire.Out) bool { return o.To == peer }
	x.ahead, x.own = slices.DeleteFunc(x.ahead, gone), slices.DeleteFunc(x.own, gone)
}

// Reset ends the tick, after all messages have been sent.
func (m *Member) Reset() {
	m.ops.combiner.Reset()
	m.Coord.Reset()
	for _, part := range m.parts {
		part.Reset()
	}
	x := &m.out
	clear(x.ahead)
	clear(x.own)
	clear(x.all)
	x.ahead, x.own, x.all = x.ahead[:0], x.own[:0], x.all[:0]
	for i := range x.boxes {
		items := x.boxes[i].Items
		clear(items)
		x.boxes[i].Items = items[:0]
		if cap(items) > keepItems {
			x.boxes[i].Items = nil
		}
	}
}
