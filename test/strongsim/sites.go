package strongsim

import (
	"slices"

	"shoal/ring"
)

// siteSeeds is added to a seed to spread its cluster over sites.
const siteSeeds = 3 * preferenceSeeds

// homeTime is how long, in ms, the leaders may take to return to the home site.
const homeTime = 30_000

var siteNames = []string{"eu", "sa", "us"}

func hasSites(seed uint64) bool { return seed/preferenceSeeds == 3 }

// addSites makes the cluster two sites of three nodes or three of two, in a run with several faults at a time. About a
// third of the faults then concern whole sites.
func (c *config) addSites(r random) {
	if c.oneAtATime || len(c.faults) == 0 {
		return
	}
	c.sites, c.distance = r.between(2, 3), pick[int64](r, 5, 40, 125)
	c.nodes, c.replicas = 6, 6/c.sites
	c.bothModes, c.mergingDatabase = false, 0 // test/sim has merging databases across sites
	c.faults = append(c.faults, slices.Repeat([]fault{
		{name: "site cut off", inject: (*world).cutOffSite},
		{name: "move of the home site", inject: (*world).moveHome},
		{name: "change of a site's replicas", inject: (*world).resizeSite},
	}, 1+len(c.faults)/6)...)
}

// siteOf returns the name of a node's site, or "" in a run without sites.
func (c *config) siteOf(id ring.NodeID) string {
	if c.sites == 0 {
		return ""
	}
	return siteNames[int(id)%c.sites]
}

// distanceBetween returns the delay that a frame has because it crosses between sites.
func (c *config) distanceBetween(a, b *node) int64 {
	if c.siteOf(a.id) == c.siteOf(b.id) {
		return 0
	}
	return c.distance
}

func (w *world) cutOffSite(n *node) {
	site, duration := w.config.siteOf(n.id), w.lasting(w.random.ms(100, 6000))
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if w.config.siteOf(a.id) == site && w.config.siteOf(b.id) != site {
				w.cut(w.linkOf(a, b), duration, 0, 1)
			}
		}
	}
}

// moveHome does not wait for the members to hand over, which only merging databases need.
func (w *world) moveHome(*node) {
	m, err := w.ring().WithHome(pick(w.random, siteNames[:w.config.sites]...))
	if err != nil || !m.Sites().Move.Active() {
		return
	}
	w.coverage["moves of the home site"]++
	w.decide(m, "home")
	for _, id := range m.HomeMoveAwaits() {
		w.decide(w.ring().WithHomeHandedOver(id), "handed over")
	}
}

// resizeSite also adds a site's replicas, and removes them all.
func (w *world) resizeSite(*node) {
	m, err := w.ring().PlanSiteReplicas(pick(w.random, siteNames[:w.config.sites]...), w.random.between(0, 3), nil)
	if err == nil {
		w.coverage["changes of a site's replicas"]++
		w.decide(m, "site replicas")
	}
}

// checkLeadersAtHome checks that the leaders of a settled cluster come to be in the home site.
func (w *world) checkLeadersAtHome() {
	away := func(db *database) bool {
		leader, s := w.leader(db)
		m := w.ring()
		home := m.Sites().Home
		return !s.Serving || m.SiteOf(leader.id) != home && m.Unfilled(home) == 0
	}
	atHome := func() bool { return !slices.ContainsFunc(w.databases, away) }
	require(w.runUntil(homeTime, 100, atHome), "a leader stays outside the home site")
}
