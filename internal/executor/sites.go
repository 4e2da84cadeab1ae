package executor

import (
	"slices"

	"shoal/internal/member"
	"shoal/ring"
)

// firstSiteOf reports whether a node's site is the first in a partition's owner list that has a serving owner, as far
// as the node can tell. Of the sites that are connected, only that one acts on what all of them notice.
func firstSiteOf(m *member.Member, self ring.NodeID, p ring.Partition) bool {
	r := m.Map()
	if !r.HasSites() {
		return true
	}
	owners := r.OwnersOf(p)
	first := slices.IndexFunc(owners, func(o ring.NodeID) bool {
		return r.Near(o, self) || m.Connected(o) && !m.Coord.View.PeerIsSyncing(o, p)
	})
	return first >= 0 && r.Near(owners[first], self)
}
