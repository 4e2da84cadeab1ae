package member

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// A member does not coordinate while its clock is skewed, its disk is full or it is stopping; other members do so for
// it. It announces this in its frame headers, and sends every peer a frame as soon as the state changes.

// Header returns the header for the member's outgoing frames.
func (m *Member) Header(now int64) wire.Header {
	h := wire.Header{HLC: m.Clock.hlc(now)}
	if m.maps.ring != nil {
		h.Epoch = m.maps.ring.Epoch
	}
	if m.Clock.skewed || m.Coord.Election.Resigned() {
		h.State |= wire.StateNoCoordinate
	}
	h.State |= m.Disks.stateBits() | m.siteStateBits()
	return h
}

// OnHeader handles the header of an incoming frame. Only quick frames are used to estimate the sender's clock skew,
// because a fragmented frame may have been in transit for long. The deadlines in any frame are relative to the clock in
// its own header.
func (m *Member) OnHeader(now int64, from ring.NodeID, h wire.Header, quick bool) {
	if quick && m.Clock.observe(now, from, h.HLC) {
		m.checkClock(now)
	}
	if quick && len(m.lags.sites) > 0 {
		m.lags.heard(now, m.maps.ring.SiteOf(from), now+m.Clock.drift-int64(h.HLC>>16))
		m.hearSiteState(now, from, h.State)
	}
	m.Coord.View.Heard(now, from, h.HLC)
	m.Coord.View.SetSkewed(from, h.State&wire.StateNoCoordinate != 0)
	m.Coord.View.Full(from, h.State&wire.StateDiskFull != 0)
	m.Disks.heard(from, h.State)
}

// Resign makes a member that is about to stop give up its leases and partitions: see coord.Election.HandedOver.
func (m *Member) Resign(now int64) {
	m.Coord.Leases.Resign()
	m.Coord.Election.Resign(now)
	m.announceState(now, true)
}

// announceState notifies the peers. When the member resumes, others have coordinated in the meantime, so it reads a
// quorum before each write until it has synced their writes.
func (m *Member) announceState(now int64, suspended bool) {
	m.reportHealth(now)
	if m.maps.ring == nil {
		return
	}
	for _, x := range m.maps.ring.Members {
		if !m.Connected(x.ID) {
			continue
		}
		m.Send(x.ID, wire.Message{Kind: wire.MsgMap})
		if !suspended {
			m.Syncer.Resync(now, x.ID)
		}
	}
}
