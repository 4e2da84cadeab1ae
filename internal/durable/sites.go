package durable

import (
	"slices"

	"shoal/ring"
)

// With sites, a wait takes its target from the writing site: the one whose owners serve this node's clients. Owners in
// all sites count as copies, but other sites are asked only if the wait cannot do without them.

// sitePatience is for how many ms a wait relies on the reachable owners in the writing site.
const sitePatience = 500

// inWritingSite reports whether a member is in the writing site of a partition.
func (m *Waits) inWritingSite(r *ring.Map, x *partitionWait, id ring.NodeID) bool {
	return !r.HasSites() || r.Near(id, r.OwnersNear(x.partition, m.cfg.Self)[0])
}

// homeOwners returns a partition's owners in the home site, which are the first of its list.
func homeOwners(r *ring.Map, p ring.Partition) []ring.NodeID {
	return r.OwnersNear(p, r.OwnersOf(p)[0])
}

// reviewSite notes whether the writing site can supply the copies, and reports whether W of its owners have confirmed.
func (m *Waits) reviewSite(r *ring.Map, writes *Writes, x *partitionWait) bool {
	reachable, confirmed := 0, 0
	for _, id := range r.OwnersNear(x.partition, m.cfg.Self) {
		if m.reachable(id) {
			reachable++
		}
		if slices.Contains(x.confirmed, id) {
			confirmed++
		}
	}
	x.short = reachable < writes.Copies
	return confirmed >= max(writes.W, m.cfg.W())
}

// needsOtherSites reports whether the members outside the writing site are to be asked about a partition.
func (w *Wait) needsOtherSites(now int64, x *partitionWait) bool {
	return x.short || now >= w.began+sitePatience || w.writes.AtHome && x.target == nil && now >= w.began+pollEvery
}
