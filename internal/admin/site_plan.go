package admin

import (
	"fmt"
	"strings"

	"shoal/ring"
)

// sitePreview is one site of a preview.
type sitePreview struct {
	Name          string `json:"name"`
	Replicas      int    `json:"replicas"`
	ReplicasAfter int    `json:"replicas_after"`
	Copies        int    `json:"copies"` // owners of the partition with the fewest
	CopiesAfter   int    `json:"copies_after"`
	RAfter        int    `json:"r_after"`
	WAfter        int    `json:"w_after"`
	Failures      int    `json:"failures_tolerated"`
	FailuresAfter int    `json:"failures_tolerated_after"`
}

// addSites fills in what a plan means for each site, by the quorums of the node that is asked.
func (v *preview) addSites(q Quorums, m, next *ring.Map) {
	if !m.HasSites() {
		return
	}
	before, after := m.Sites(), next.Sites()
	v.Home, v.HomeAfter = before.ByID(before.Home).Name, finalHome(after).Name
	v.HomeLost = after.Home != before.Home
	for _, site := range before.InOrder() {
		x := sitePreview{
			Name: site.Name, Replicas: site.Replicas, ReplicasAfter: after.ByID(site.ID).Replicas,
			Copies: fewestCopies(m, site.ID, m.OwnersOf), CopiesAfter: fewestCopies(next, site.ID, next.FinalOwnersOf),
		}
		if x.Copies > 0 {
			x.Failures = q.spare(m, x.Copies)
			v.Failures = min(v.Failures, x.Failures)
		}
		if x.CopiesAfter > 0 {
			x.RAfter, x.WAfter = q.under(next, x.CopiesAfter)
			x.FailuresAfter = q.spare(next, x.CopiesAfter)
			v.FailuresAfter = min(v.FailuresAfter, x.FailuresAfter)
		}
		v.Sites = append(v.Sites, x)
	}
}

// fewestCopies returns how many owners a site has of the partition of which it has the fewest.
func fewestCopies(m *ring.Map, site ring.SiteID, owners func(ring.Partition) []ring.NodeID) int {
	fewest := ring.MaxN
	for p := range ring.Partition(m.Q) {
		fewest = min(fewest, len(m.InSite(site, owners(p))))
	}
	return fewest
}

// sitesText returns the lines of RING PLAN about the sites that change.
func (v *preview) sitesText() string {
	var b strings.Builder
	for _, x := range v.Sites {
		switch {
		case x.Replicas == x.ReplicasAfter:
		case x.ReplicasAfter == 0:
			fmt.Fprintf(&b, "site %s: %s, after: none\n", x.Name, plural(x.Replicas, "replica"))
		default:
			fmt.Fprintf(&b, "site %s: %s, after: %d with R=%d, W=%d\n", x.Name, plural(x.Replicas, "replica"),
				x.ReplicasAfter, x.RAfter, x.WAfter)
		}
		if x.CopiesAfter > 0 && x.FailuresAfter == 0 && (x.Failures > 0 || x.Copies == 0) {
			fmt.Fprintf(&b, "warning: site %s will have %s of each key, which leaves its quorums no spare\n",
				x.Name, plural(x.CopiesAfter, "replica"))
		}
	}
	if v.Home != v.HomeAfter {
		fmt.Fprintf(&b, "home site: %s, after: %s\n", v.Home, v.HomeAfter)
	}
	if v.HomeLost {
		fmt.Fprintln(&b, "warning:", homeLostText(v.HomeAfter))
	}
	return b.String()
}

// homeLostText says what it costs that a site becomes home without a handover.
func homeLostText(heir string) string {
	return "the site " + heir + " becomes home, and can grant a lock again that had not crossed: the former home " +
		"site should have been down for the longest lock TTL"
}
