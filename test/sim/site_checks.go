package sim

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// With sites, a read is promised only the writes of its own site, unless a rule sends both home.

// siteHistory is what the checks remember about sites.
type siteHistory struct {
	// interrupted is, by site, the last time at which some node's map gave it no owner of a partition. Its clients were
	// then served by another site.
	interrupted [4]int64
	home        ring.SiteID
	unfilled    map[*ring.Map][4]bool // see unfilledIn
	cameAlone   []string              // see checkPair
	partAtHome  bool                  // see notePartAtHome
}

// noteSites records what the maps of the nodes say about sites. was is a map that a node has just replaced, or nil.
func (w *World) noteSites(was *ring.Map) {
	if w.cfg.sites == 0 {
		return
	}
	for _, n := range w.nodes {
		w.noteUnfilled(n.disk.ring)
	}
	w.noteUnfilled(was)
	if home := w.newest().Sites().Home; home != w.sites.home {
		w.sites.home = home
		w.stats.homeMoves++
	}
}

func (w *World) noteUnfilled(m *ring.Map) {
	if m == nil {
		return
	}
	isOld := m.Cluster != w.newest().Cluster
	for i, unfilled := range w.sites.unfilledIn(m) {
		if unfilled || isOld {
			w.sites.interrupted[i] = w.now
		}
	}
}

// unfilledIn reports, by site, whether a map gives it no owner of some partition.
func (h *siteHistory) unfilledIn(m *ring.Map) [4]bool {
	unfilled, cached := h.unfilled[m]
	if cached {
		return unfilled
	}
	for i, name := range siteNames {
		site, known := m.Sites().ByName(name)
		unfilled[i] = !known || site.Replicas == 0 || m.Unfilled(site.ID) > 0
	}
	if h.unfilled == nil {
		h.unfilled = map[*ring.Map][4]bool{}
	}
	h.unfilled[m] = unfilled
	return unfilled
}

// coordinatedIn returns the site whose owners acknowledge a fact.
func (w *World) coordinatedIn(f *fact) int { return w.cfg.siteOf(w.actors[f.dot.Actor].node) }

// promisedTo reports whether the reads of a site must reflect a fact once it is acknowledged, and once a read has shown
// it.
func (w *World) promisedTo(site int, f *fact) (acked, shown bool) {
	switch {
	case w.cfg.sites == 0:
		return true, true
	case w.cfg.place == ring.AlwaysHome:
		kept := !w.outage.struck
		return kept, kept
	case w.cfg.moves > 0 && w.sites.interrupted[site] >= f.at, f.goneFrom[site]:
		return false, false
	}
	return w.coordinatedIn(f) == site || !w.cfg.faults && w.cfg.siteOf(f.op.node) == site, f.shownIn == site
}

// precedes reports whether a fact was acknowledged before a read began, and promised to it.
func (w *World) precedes(f *fact, read *operation) bool {
	promised, _ := w.promisedTo(w.cfg.siteOf(read.node), f)
	return promised && f.acked && f.ackedAt < read.begun
}

// checkLocal checks that a cut between sites neither fails nor delays a command that runs in its own site.
func (w *World) checkLocal(op *operation) {
	if !w.cfg.onlyCuts || op.client == nil || w.cfg.place == ring.AlwaysHome || op.any || op.conditional() {
		return
	}
	if x := op.wire(0, false); x.Class(nil) != types.Local {
		return
	}
	if op.status != wire.OK && op.status != wire.Failed {
		w.fail("error by a cut: local op %d %s was answered with status %d %s",
			op.id, codeName(op.code), op.status, op.result.Err)
	}
	if took := w.now - op.begun; took >= w.cfg.lease+2*int64(w.cfg.distance) && !w.cfg.caps {
		w.fail("waited for another site: local op %d %s took %d ms", op.id, codeName(op.code), took)
	}
}

// mayLackPart reports whether a read may see a part of another site's transaction, because copies were lost or left
// out. A read does not wait for another site to bring the rest.
func (w *World) mayLackPart(read *operation) bool {
	runsAtHome := w.cfg.siteMoves == 0 && w.cfg.siteOf(read.node) == 0
	missesCopies := w.cfg.faults || w.cfg.congested
	return w.cfg.sites > 0 && missesCopies && w.cfg.place == ring.ByCommand && (!runsAtHome || w.sites.partAtHome)
}

// notePartAtHome records if a node of the home site holds a row of another site's transaction without the rest. A home
// command fetches the row that it follows, and only that one.
func (w *World) notePartAtHome(n *node, r *replica) {
	for _, d := range r.rows[pairA].Vector.Join(r.rows[pairB].Vector) {
		if n.site() == 0 && r.Clock.Base(d.Actor) < d.Seq && w.cfg.siteOf(w.actors[d.Actor].node) != 0 {
			w.sites.partAtHome = true
		}
	}
}

// ownersInSite returns the owners of a key in a site.
func (w *World) ownersInSite(key string, site int) []*node {
	return slices.DeleteFunc(w.ownersOf(key), func(n *node) bool { return n.site() != site })
}

// fewestOwners returns how many owners a partition has in the site that has the fewest, but any.
func fewestOwners(m *ring.Map, p ring.Partition) int {
	fewest := len(m.OwnersOf(p))
	for _, id := range m.OwnersOf(p) {
		fewest = min(fewest, len(m.InSite(m.SiteOf(id), m.OwnersOf(p))))
	}
	return fewest
}

// finalNodes returns the members that run one sequence of commands in a healed cluster: those of a site with replicas,
// and of the clients' site if they have one.
func (w *World) finalNodes() []*node {
	all := w.members()
	if w.cfg.sites == 0 {
		return all
	}
	name := w.newest().Sites().ByID(w.newest().Sites().Home).Name
	if site := w.cfg.onlySite - 1; site >= 0 && len(w.ownersInSite(w.keys[0], site)) > 0 {
		name = siteNames[site]
	}
	return slices.DeleteFunc(all, func(n *node) bool { return n.member.Site != name })
}
