package member

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// A member steps aside while its clock is off or its disk is full: others coordinate in its place. Its frames' headers
// say so, and those who would go on asking it are sent one at once.

// Header is what the member's frames say of it.
func (m *Member) Header(now int64) wire.Header {
	h := wire.Header{HLC: m.Clock.hlc(now)}
	if m.maps.ring != nil {
		h.Epoch = m.maps.ring.Epoch
	}
	if m.Clock.off {
		h.State |= wire.StatePassOver
	}
	if m.room.full {
		h.State |= wire.StateFull
	}
	return h
}

// Heard takes in what a frame's header says of its sender. The sender's clock is judged only by quick frames: one that
// came in pieces was long on its way. The deadlines in any frame are by the clock that it was sent with.
func (m *Member) Heard(now int64, from ring.NodeID, h wire.Header, quick bool) {
	if quick && m.Clock.heard(now, from, h.HLC) {
		m.Clock.judge(now)
	}
	m.Coord.View.Heard(now, from, h.HLC)
	m.Coord.View.PassOver(from, h.State&wire.StatePassOver != 0)
	m.Coord.View.Full(from, h.State&wire.StateFull != 0)
}

// stepAside tells the peers. When the member is back, others have coordinated meanwhile: until all of that was pulled,
// quorums are read before writes.
func (m *Member) stepAside(now int64, aside bool) {
	if m.maps.ring == nil {
		return
	}
	for _, x := range m.maps.ring.Members {
		if !m.Linked(x.ID) {
			continue
		}
		m.Send(x.ID, wire.Item{Kind: wire.ItemMap})
		if !aside {
			m.Syncer.Up(now, x.ID)
		}
	}
}
