package member

import (
	"errors"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// While the home site is down, another may take over and grant locks. So a member of the home site is returning from
// its start, and whenever it hears of a takeover: it runs no command that needs one order until it has those writes.
// That is so at once if a majority of its site has stayed up. Otherwise it waits for the other sites to connect and to
// end their takeover, and syncs from them.

// returnPatience is how long, in ms, a returning member waits for the members of other sites to connect.
const returnPatience = 5000

// homeReturn is the state of that. Times are in ms.
type homeReturn struct {
	peers map[ring.NodeID]uint32 // the bits wire.StateOfSites of each peer's last frame on its connection

	returning bool
	joinedAt  int64 // since when it has not been alone in its site; 0: it is
	quietAt   int64 // since when no other site can grant a lock; 0: one may
	announced uint32
}

// ErrHomeConnected is returned on an attempt to take over from a home site that can be reached.
var ErrHomeConnected = errors.New("the home site can be reached from this node")

// Returning reports whether this member of the home site does not act as such yet.
func (m *Member) Returning() bool { return m.back.returning }

// IsAloneAtHome reports whether a connected peer is returning, and is the only member of its site that is up.
func (m *Member) IsAloneAtHome(peer ring.NodeID) bool { return m.back.peers[peer]&wire.StateAlone != 0 }

// SetTakeover is coord.Machine.SetTakeover. The takeover lasts until a member of the home site connects that is not
// alone there.
func (m *Member) SetTakeover(now int64, site string) error {
	r := m.maps.ring
	reached := func(x ring.Member) bool { return x.ID == m.cfg.Self || m.Connected(x.ID) && !m.IsAloneAtHome(x.ID) }
	if site != "" && slices.ContainsFunc(r.MembersOf(r.Sites().Home), reached) {
		return ErrHomeConnected
	}
	err := m.Coord.SetTakeover(site)
	m.followReturn(now)
	return err
}

// siteStateBits returns this member's part of wire.StateOfSites.
func (m *Member) siteStateBits() (bits uint32) {
	if m.back.returning {
		bits |= wire.StateReturning
	}
	if m.back.returning && m.back.joinedAt == 0 {
		bits |= wire.StateAlone
	}
	if m.Coord.Takeover() != "" {
		bits |= wire.StateTakeover
	}
	return bits
}

// hearSiteState handles the header of a peer's frame.
func (m *Member) hearSiteState(now int64, from ring.NodeID, state uint32) {
	state &= wire.StateOfSites
	if was, heard := m.back.peers[from]; heard && was == state {
		return
	}
	r := m.maps.ring
	m.back.peers[from] = state
	m.Coord.PeerReturning(now, from, state&wire.StateReturning != 0)
	if r.SiteOf(from) == r.Sites().Home && state&wire.StateAlone == 0 {
		_ = m.Coord.SetTakeover("") // ending one cannot fail
	}
	m.followReturn(now)
}

func (m *Member) forgetSiteState(now int64, peer ring.NodeID) {
	delete(m.back.peers, peer)
	m.Coord.PeerReturning(now, peer, false)
}

// followReturn decides whether this member is returning, and tells the peers of a change of its state.
func (m *Member) followReturn(now int64) {
	r, x := m.maps.ring, &m.back
	switch {
	case !r.HasSites() || r.SiteOf(m.cfg.Self) != r.Sites().Home:
		x.returning = false
	case x.returning || m.hearsOfTakeover():
		x.returning = !m.hasReturned(now)
	}
	m.Coord.SetReturning(now, x.returning)
	if bits := m.siteStateBits(); bits != x.announced {
		x.announced = bits
		for _, peer := range r.Members {
			if m.Connected(peer.ID) {
				m.Send(peer.ID, wire.Message{Kind: wire.MsgMap})
			}
		}
	}
}

func (m *Member) hearsOfTakeover() bool {
	return slices.ContainsFunc(m.maps.ring.Members, func(x ring.Member) bool {
		return m.back.peers[x.ID]&wire.StateTakeover != 0
	})
}

// census counts the other members that are not lost, by what is known of them.
type census struct {
	near, nearHeard, nearSettled int
	farUnheard                   int // of those that may own partitions
}

func (m *Member) takeCensus() (c census) {
	r := m.maps.ring
	sites := r.Sites()
	for _, x := range r.Members {
		state, heard := m.back.peers[x.ID]
		switch {
		case x.ID == m.cfg.Self || x.State == ring.Lost:
		case r.Near(x.ID, m.cfg.Self):
			c.near++
			if heard {
				c.nearHeard++
			}
			if heard && state&wire.StateReturning == 0 {
				c.nearSettled++
			}
		case !heard && sites.ByID(r.SiteOf(x.ID)).Replicas > 0:
			c.farUnheard++
		}
	}
	return c
}

// hasReturned reports whether no other site grants locks, and this member's site has those that it did grant.
func (m *Member) hasReturned(now int64) bool {
	x, c := &m.back, m.takeCensus()
	if c.near > 0 && c.nearHeard == 0 {
		x.joinedAt = 0
	} else if x.joinedAt == 0 {
		x.joinedAt = max(1, now)
	}
	switch {
	case x.joinedAt == 0 || m.hearsOfTakeover():
		x.quietAt = 0
		return false
	case 2*c.nearSettled > c.near+1:
		return true
	case c.farUnheard > 0 && now < x.joinedAt+returnPatience:
		x.quietAt = 0
		return false
	case x.quietAt == 0:
		x.quietAt = max(1, now)
	}
	return m.Syncer.CatchUpWithSites(now, x.quietAt)
}
