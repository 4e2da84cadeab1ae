package member

import (
	"cmp"

	"shoal/ring"
)

// QuorumN returns the number of replicas within which the members of a site count R and W. A site without replicas
// forwards to the home site.
func QuorumN(m *ring.Map, site ring.SiteID) int {
	sites := m.Sites()
	return cmp.Or(sites.ByID(site).Replicas, sites.ByID(sites.Home).Replicas)
}

// SetQuorums changes R and W of a running member. Either may be ring.DefaultQuorum.
func (m *Member) SetQuorums(r, w ring.Quorum) {
	m.cfg.R, m.cfg.W = r, w
	m.applyQuorums(m.maps.ring)
}

// Quorums returns R and W as the ring map resolves them.
func (m *Member) Quorums() (r, w ring.Quorum) { return m.quorumsUnder(m.maps.ring) }

func (m *Member) quorumsUnder(x *ring.Map) (r, w ring.Quorum) {
	return x.Resolve(m.cfg.R), x.Resolve(m.cfg.W)
}

// followQuorums applies the default quorums of a new map, if they differ from those of the previous one.
func (m *Member) followQuorums(was, next *ring.Map) {
	r, w := m.quorumsUnder(was)
	if nextR, nextW := m.quorumsUnder(next); nextR != r || nextW != w {
		m.applyQuorums(next)
	}
}

func (m *Member) applyQuorums(x *ring.Map) {
	r, w := m.quorumsUnder(x)
	m.Disks.w = w
	m.Coord.SetQuorums(r, w)
	m.Syncer.NoteQuorums(r, w)
}

// WriteQuorum returns the fewest copies with which a write is acknowledged in any partition.
func (m *Member) WriteQuorum() int {
	if m.maps.ring == nil {
		return 1
	}
	return m.maps.site.LowestQuorum(m.cfg.W)
}
