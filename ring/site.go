package ring

import (
	"cmp"
	"slices"
)

// A cluster may span sites, such as data centers. Each site has its own number of replicas of every partition, and
// N is their sum. An owner list holds the owners of the home site first, and then those of the others in the order of
// their IDs. Each site runs the protocol on its own owners: see Map.SeenFrom.

// SiteID identifies a site for as long as it has members. The members of a cluster without sites are in site 0.
type SiteID uint8

// Site is one site of a cluster.
type Site struct {
	ID   SiteID
	Name string
	// Replicas is how many owners each partition is to have in the site. With 0, its members hold no data, and only
	// vote on ring maps.
	Replicas int
}

// Sites is what a ring map says about sites.
type Sites struct {
	List  []Site // by ID; never empty
	Home  SiteID // runs the commands that need one order
	Move  HomeMove
	Rules SiteRules
}

const (
	// MaxSites bounds the sites of a cluster, including those without replicas.
	MaxSites = 16
	// DefaultSite is the name of a cluster's first site until it is given one.
	DefaultSite = "default"
)

// Sites returns the sites of a map. One that has never had any has the single site DefaultSite.
func (m *Map) Sites() Sites {
	if sites, ok := decodeSites(m.sitesSection()); ok {
		return sites
	}
	return Sites{List: []Site{{Name: DefaultSite, Replicas: m.N}}}
}

// HasSites reports whether the members are in more than one site. m may be nil.
func (m *Map) HasSites() bool { return countSites(m.sitesSection()) > 1 }

// SiteOf returns the site of a member, or 0 if the map does not list it.
func (m *Map) SiteOf(id NodeID) SiteID {
	if i, ok := m.search(id); ok && m.sitesSection() != "" {
		return siteIn(m.Members[i].More)
	}
	return 0
}

// SiteName returns the name of a member's site.
func (m *Map) SiteName(id NodeID) string { return m.Sites().ByID(m.SiteOf(id)).Name }

// Near reports whether two members are in the same site. m may be nil.
func (m *Map) Near(a, b NodeID) bool { return !m.HasSites() || m.SiteOf(a) == m.SiteOf(b) }

// InSite returns the nodes of a list that are in a site, in their order. The caller must not change the result.
func (m *Map) InSite(site SiteID, list []NodeID) []NodeID {
	elsewhere := func(id NodeID) bool { return m.SiteOf(id) != site }
	if !slices.ContainsFunc(list, elsewhere) {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), elsewhere)
}

// MembersOf returns the members of a site.
func (m *Map) MembersOf(site SiteID) []Member {
	return slices.DeleteFunc(slices.Clone(m.Members), func(x Member) bool { return m.SiteOf(x.ID) != site })
}

// Unfilled counts the partitions of which a site is to have replicas, but has no owner yet.
func (m *Map) Unfilled(site SiteID) (n int) {
	if m.Sites().ByID(site).Replicas == 0 {
		return 0
	}
	for _, list := range m.Owners {
		if len(m.InSite(site, list)) == 0 {
			n++
		}
	}
	return n
}

// ByID returns a site, or the zero Site if there is none.
func (s Sites) ByID(id SiteID) Site {
	if i := s.index(id); i >= 0 {
		return s.List[i]
	}
	return Site{}
}

func (s Sites) index(id SiteID) int {
	return slices.IndexFunc(s.List, func(x Site) bool { return x.ID == id })
}

// ByName returns the site with a name.
func (s Sites) ByName(name string) (Site, bool) {
	if i := slices.IndexFunc(s.List, func(x Site) bool { return x.Name == name }); i >= 0 {
		return s.List[i], true
	}
	return Site{}, false
}

// InOrder returns the sites in the order of an owner list.
func (s Sites) InOrder() []Site {
	list := slices.Clone(s.List)
	slices.SortFunc(list, func(a, b Site) int { return cmp.Compare(s.rank(a.ID), s.rank(b.ID)) })
	return list
}

func (s Sites) rank(id SiteID) int {
	if id == s.Home {
		return -1
	}
	return int(id)
}

// Standby returns the site that becomes home if the home site is lost: the first other one with replicas.
func (s Sites) Standby() (Site, bool) {
	if i := slices.IndexFunc(s.List, func(x Site) bool { return x.ID != s.Home && x.Replicas > 0 }); i >= 0 {
		return s.List[i], true
	}
	return Site{}, false
}

// replicas returns the sum of the sites' replicas.
func (s Sites) replicas() (n int) {
	for _, x := range s.List {
		n += x.Replicas
	}
	return n
}
