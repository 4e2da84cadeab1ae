package member

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// A member steps aside while its clock is skewed or its disk is full, and other members coordinate for it. It announces
// this in its frame headers, and sends every peer a frame as soon as the state changes.

// Header returns the header for the member's outgoing frames.
func (m *Member) Header(now int64) wire.Header {
	h := wire.Header{HLC: m.Clock.hlc(now)}
	if m.maps.ring != nil {
		h.Epoch = m.maps.ring.Epoch
	}
	if m.Clock.off {
		h.State |= wire.StateNoCoordinate
	}
	if m.disk.full {
		h.State |= wire.StateDiskFull
	}
	return h
}

// Heard handles the header of an incoming frame. Only quick frames are used to estimate the sender's clock skew,
// because a fragmented frame may have been in transit for long. The deadlines in any frame are relative to the clock in
// its own header.
func (m *Member) Heard(now int64, from ring.NodeID, h wire.Header, quick bool) {
	if quick && m.Clock.heard(now, from, h.HLC) {
		m.checkClock(now)
	}
	m.Coord.View.Heard(now, from, h.HLC)
	m.Coord.View.SetSkewed(from, h.State&wire.StateNoCoordinate != 0)
	m.Coord.View.Full(from, h.State&wire.StateDiskFull != 0)
}

// stepAside notifies the peers. When the member resumes, others have coordinated in the meantime, so it reads a quorum
// before each write until it has synced their writes.
func (m *Member) stepAside(now int64, aside bool) {
	if m.maps.ring == nil {
		return
	}
	for _, x := range m.maps.ring.Members {
		if !m.Linked(x.ID) {
			continue
		}
		m.Send(x.ID, wire.Message{Kind: wire.MsgMap})
		if !aside {
			m.Syncer.Up(now, x.ID)
		}
	}
}
