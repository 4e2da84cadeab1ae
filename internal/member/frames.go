package member

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// FramesConfig says how items become frames.
type FramesConfig struct {
	Bytes int // of a frame, unless it has a single item
	Room  int // bytes before each frame, for a header of the transport's own

	// Postpone lets copies wait that no client waits for. For how long is up to the driver, whose timers are finer than
	// a member's time: see Frames.Waiting.
	Postpone bool

	Emit   func(to ring.NodeID, frame []byte)                  // see wire.AppendFrames
	Filter func(to ring.NodeID, items []wire.Item) []wire.Item // sees items before they are encoded; may be nil
}

// Frames joins what a member has for each peer into as few frames as fit.
//
// Copies beyond the W that a client waits for are not sent alone at once: waking the peer for a copy costs as much as
// all the rest of its way. They go with the next frame for that peer, before its items, so that what one peer is told
// keeps its order; or when the driver releases them, if nothing else is said.
type Frames struct {
	cfg       FramesConfig
	postponed []postponed
	released  bool // this tick sends all that was postponed
	scratch   []byte
}

// What may be postponed for one peer.
const (
	postponedBytes = 32 << 10
	postponedItems = 1 << 10
)

// Waiting reports whether something is postponed. Then the driver must call Release in time.
func (f *Frames) Waiting() bool {
	return slices.ContainsFunc(f.postponed, func(p postponed) bool { return p.n > 0 })
}

// Release has all that is postponed leave with this tick.
func (f *Frames) Release() { f.released = true }

// Transmit emits what the tick has to say, ring maps before all that is said by them. The driver calls it when the
// tick's changes are stored.
func (m *Member) Transmit(h wire.Header) {
	f := &m.Frames
	for _, o := range m.out.ahead {
		f.emit(h, o.To, wire.Encoded{}, f.filter(o.To, []wire.Item{o.Item}))
	}
	for _, box := range m.boxes() {
		items, waiting := f.filter(box.To, box.Items), f.of(box.To)
		if f.released || !f.cfg.Postpone || !waiting.add(items, min(postponedBytes, f.cfg.Bytes/2)) {
			f.emit(h, box.To, waiting.take(), items)
		}
	}
	if f.released {
		f.released = false
		for i := range f.postponed {
			f.emit(h, f.postponed[i].to, f.postponed[i].take(), nil)
		}
	}
	if cap(f.scratch) > 4*f.cfg.Bytes {
		f.scratch = nil // one large value must not be held for ever
	}
}

func (f *Frames) filter(to ring.NodeID, items []wire.Item) []wire.Item {
	if f.cfg.Filter == nil {
		return items
	}
	return f.cfg.Filter(to, items)
}

func (f *Frames) emit(h wire.Header, to ring.NodeID, first wire.Encoded, items []wire.Item) {
	f.scratch = wire.AppendFrames(f.scratch, h, first, items, f.cfg.Bytes, f.cfg.Room, func(frame []byte) {
		f.cfg.Emit(to, frame)
	})
}

// of finds what is postponed for a peer.
func (f *Frames) of(to ring.NodeID) *postponed {
	i := slices.IndexFunc(f.postponed, func(p postponed) bool { return p.to == to })
	if i < 0 {
		i = len(f.postponed)
		f.postponed = append(f.postponed, postponed{to: to})
	}
	return &f.postponed[i]
}

// forget drops what waits for a peer whose connection is gone.
func (f *Frames) forget(peer ring.NodeID) {
	f.postponed = slices.DeleteFunc(f.postponed, func(p postponed) bool { return p.to == peer })
}

// postponed are the items that wait for the next frame to one peer.
type postponed struct {
	to    ring.NodeID
	items []byte // encoded
	n     int
}

// mayWait reports whether nobody waits for any of the items.
func mayWait(items []wire.Item) bool {
	for i := range items {
		switch it := &items[i]; it.Kind {
		case wire.ItemLease, wire.ItemLeased: // leases are renewed long before they end
		case wire.ItemWrite, wire.ItemWriteAll:
			if it.ID != 0 {
				return false
			}
		default:
			return false
		}
	}
	return true
}

// add keeps the items if all of them may wait and have room, and reports whether it did.
func (p *postponed) add(items []wire.Item, maxBytes int) bool {
	if p.n+len(items) > postponedItems || !mayWait(items) {
		return false
	}
	kept := len(p.items)
	for i := range items {
		if items[i].RowSize() > maxBytes {
			p.items = p.items[:kept] // not even tried: the row may have dozens of megabytes
			return false
		}
		if p.items = items[i].Append(p.items); len(p.items) > maxBytes {
			p.items = p.items[:kept]
			return false
		}
	}
	p.n += len(items)
	return true
}

// take hands out the items, which are valid until the next add.
func (p *postponed) take() wire.Encoded {
	e := wire.Encoded{Bytes: p.items, Items: p.n}
	p.items, p.n = p.items[:0], 0
	if cap(p.items) > 4*postponedBytes {
		p.items = nil
	}
	return e
}
