package member

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// FramesConfig configures how messages are packed into frames.
type FramesConfig struct {
	Bytes    int // maximum size of a frame, unless it holds a single message
	Headroom int // bytes reserved before each frame for the transport's header

	// Postpone allows delaying the writes that no client waits for. The driver chooses the delay, because its timers
	// are finer than a member's milliseconds: see Frames.Waiting.
	Postpone bool

	// Emit sends a frame: see wire.AppendFrames. span names the connection if the peer is divided.
	Emit   func(to ring.NodeID, span ring.Span, frame []byte)
	Filter func(to ring.NodeID, items []wire.Message) []wire.Message // sees messages before encoding; may be nil
}

// Frames packs a member's messages for each peer into as few frames as possible.
//
// Replica writes beyond the W that a client waits for are not sent immediately, because waking a peer costs as much as
// all the rest of the write. They are put at the front of the next frame to that peer, which preserves the order of
// messages, or are sent when the driver calls Release.
type Frames struct {
	cfg       FramesConfig
	postponed []postponed
	released  bool // this tick sends all postponed messages
	scratch   []byte
	jobs      *wire.Jobs
	reminders *reminders
	prolong   func(now int64, from ring.NodeID, announcement wire.Message) // tells the coordinator
	encoded   []encodedFrame                                               // see withoutHeavy
	flattened flatRows                                                     // of the jobs that this tick has added
}

// Limits on the postponed messages for one peer.
const (
	postponedBytes = 32 << 10
	postponedItems = 1 << 10
)

// Waiting reports whether any message is postponed. If so, the driver must call Release soon.
func (f *Frames) Waiting() bool { return f.Postponed() > 0 }

// Postponed returns the number of postponed messages, counting each copy in a block.
func (f *Frames) Postponed() (n int) {
	for i := range f.postponed {
		n += f.postponed[i].n + f.postponed[i].inBlocks
	}
	return n
}

// Release makes this tick send all postponed messages.
func (f *Frames) Release() { f.released = true }

// Transmit emits the tick's messages, with ring maps before the messages that depend on them. The driver calls it once
// the tick's changes are stored.
func (m *Member) Transmit(h wire.Header) {
	f := &m.Frames
	for _, o := range m.out.ahead {
		for _, span := range m.Coord.Spans.Of(o.To) {
			f.emit(h, address{o.To, span}, wire.Encoded{}, f.filter(o.To, []wire.Message{o.Msg}))
		}
	}
	send := func(to address, items []wire.Message) { f.send(h, to, items) }
	for _, box := range m.boxes() {
		m.eachConnection(box.To, f.filter(box.To, box.Items), send)
	}
	f.emitEncoded(h)
	if f.released {
		f.released = false
		for i := range f.postponed {
			f.emit(h, f.postponed[i].to, f.postponed[i].take(), nil)
		}
	}
	if cap(f.scratch) > 4*f.cfg.Bytes {
		f.scratch = nil // do not retain the memory of one large value
	}
}

// send emits messages, or postpones them.
func (f *Frames) send(h wire.Header, to address, items []wire.Message) {
	items = f.withoutHeavy(to, items)
	waiting := f.of(to)
	if f.released || !f.cfg.Postpone || !waiting.add(items, min(postponedBytes, f.cfg.Bytes/2)) {
		f.emit(h, to, waiting.take(), items)
	}
}

func (f *Frames) filter(to ring.NodeID, items []wire.Message) []wire.Message {
	if f.cfg.Filter == nil {
		return items
	}
	return f.cfg.Filter(to, items)
}

func (f *Frames) emit(h wire.Header, to address, first wire.Encoded, items []wire.Message) {
	f.scratch = wire.AppendFrames(f.scratch, h, first, items, f.cfg.Bytes, f.cfg.Headroom, func(frame []byte) {
		f.cfg.Emit(to.node, to.span, frame)
	})
}

// of returns the postponed messages for a connection.
func (f *Frames) of(to address) *postponed {
	i := slices.IndexFunc(f.postponed, func(p postponed) bool { return p.to == to })
	if i < 0 {
		i = len(f.postponed)
		f.postponed = append(f.postponed, postponed{to: to})
	}
	return &f.postponed[i]
}

// forget drops the postponed messages for a peer that disconnected.
func (f *Frames) forget(peer ring.NodeID) {
	f.postponed = slices.DeleteFunc(f.postponed, func(p postponed) bool { return p.to.node == peer })
	f.encoded = slices.DeleteFunc(f.encoded, func(e encodedFrame) bool { return e.to.node == peer })
}

// postponed holds the messages that wait for the next frame on one connection.
type postponed struct {
	to    address
	items []byte // encoded
	n     int

	inBlocks int // copies beyond the first of each block
}

// mayWait reports whether all the messages can be delayed, because no operation waits for them.
func mayWait(items []wire.Message) bool {
	for i := range items {
		switch it := &items[i]; it.Kind {
		case wire.MsgLease, wire.MsgLeased: // leases are renewed long before they expire
		case wire.MsgUsed:
		case wire.MsgEntries:
			if it.Has(wire.FlagAwaited) {
				return false
			}
		case wire.MsgWrite, wire.MsgWriteAll:
			if it.ID != 0 {
				return false
			}
		default:
			return false
		}
	}
	return true
}

// add keeps the messages if all of them may wait and they fit, and reports whether it did.
func (p *postponed) add(items []wire.Message, maxBytes int) bool {
	if p.n+len(items) > postponedItems || !mayWait(items) {
		return false
	}
	kept := len(p.items)
	for i := range items {
		if len(p.items)+len(items[i].Blob)+items[i].RowSize() > maxBytes {
			p.items = p.items[:kept] // checked before encoding, because a row may be dozens of megabytes
			return false
		}
		if p.items = items[i].Append(p.items); len(p.items) > maxBytes {
			p.items = p.items[:kept]
			return false
		}
	}
	p.n += len(items)
	for i := range items {
		if items[i].Kind == wire.MsgEntries {
			p.inBlocks += int(items[i].Digest) - 1
		}
	}
	return true
}

// take returns and clears the messages. They are valid until the next add.
func (p *postponed) take() wire.Encoded {
	e := wire.Encoded{Bytes: p.items, Count: p.n}
	p.items, p.n, p.inBlocks = p.items[:0], 0, 0
	if cap(p.items) > 4*postponedBytes {
		p.items = nil
	}
	return e
}
