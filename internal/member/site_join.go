package member

import (
	"errors"
	"fmt"
	"strings"

	"shoal/ring"
)

// SiteNames returns the names of a map's sites, the home site first.
func SiteNames(m *ring.Map) string {
	var names []string
	for _, site := range m.Sites().InOrder() {
		names = append(names, site.Name)
	}
	return strings.Join(names, ", ")
}

// refuseSite turns an error about the site of a joining node into a Refusal. It returns other errors unchanged.
func refuseSite(m *ring.Map, newcomer ring.Member, err error) error {
	switch {
	case errors.Is(err, ring.ErrSiteRequired):
		return Refusal(fmt.Sprintf("the cluster has the sites %s: start this node with --site and one of them, or the "+
			"name of a new one", SiteNames(m)))
	case errors.Is(err, ring.ErrSiteLevel):
		return Refusal(fmt.Sprintf("sites need feature level %d, and the cluster is at level %d: remove --site, or "+
			"upgrade all members and start them without --feature-level", ring.Level4, m.Level()))
	case errors.Is(err, ring.ErrBadSite):
		return Refusal(fmt.Sprintf("the cluster has the maximum of %d sites: start this node with --site and one of %s",
			ring.MaxSites, SiteNames(m)))
	case !errors.Is(err, ring.ErrSiteChanged):
		return err
	}
	old, _ := Namesake(m, newcomer)
	site := m.SiteName(old.ID)
	remedy := fmt.Sprintf("start this node with --site %s, or under another name", site)
	if site == ring.DefaultSite {
		remedy = fmt.Sprintf(`remove --site, or run "shoal site rename %s %s" first`, site, newcomer.Site)
	}
	return Refusal(fmt.Sprintf("this node would replace the member %q of site %s, and a member's site never "+
		"changes: %s", old.Name, site, remedy))
}
