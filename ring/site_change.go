package ring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The reasons why sites cannot be changed.
var (
	ErrSiteLevel    = errors.New("ring: sites need feature level 4")
	ErrUnknownSite  = errors.New("ring: no site has this name")
	ErrKnownSite    = errors.New("ring: another site has this name")
	ErrBadSite      = errors.New("ring: bad site")
	ErrSiteRequired = errors.New("ring: the cluster has named sites, so one must be given")
	ErrSiteChanged  = errors.New("ring: a replacement must be in the site of the member that it replaces")
	ErrHomeEmpty    = errors.New("ring: the home site must keep a replica")
	ErrHomeMoving   = errors.New("ring: the home site is being moved")
)

// ValidateSiteName returns an error unless a site may have a name.
func ValidateSiteName(name string) error {
	if name == "" || !plainName(name) {
		return fmt.Errorf("site %q: want 1 to %d letters, digits or any of ._-", name, MaxName)
	}
	return nil
}

// WithFoundingSites returns a copy of a cluster's first map, with the sites that its members name. Those that name
// none are in DefaultSite. The site with the most members is home; of several, the first by name. Each site gets N
// replicas if it has N members, or as many as the home site. The error wraps ErrSiteLevel or ErrBadSite.
func (m *Map) WithFoundingSites(founders []Member) (*Map, error) {
	return m.WithFoundingHome(founders, "")
}

// WithFoundingHome is WithFoundingSites with the site that is home if no other has more members.
func (m *Map) WithFoundingHome(founders []Member, home string) (*Map, error) {
	if !slices.ContainsFunc(founders, func(x Member) bool { return x.Site != "" }) {
		return m, nil
	}
	if m.Level() < Level4 {
		return nil, ErrSiteLevel
	}
	names, size := foundingOrder(founders)
	if i := slices.Index(names, home); i > 0 && size[home] == size[names[0]] {
		names = slices.Concat(names[i:i+1], names[:i], names[i+1:])
	}
	if len(names) > MaxSites {
		return nil, fmt.Errorf("%w: %d sites, want at most %d", ErrBadSite, len(names), MaxSites)
	}
	var sites Sites
	for i, name := range names {
		site := Site{ID: SiteID(i), Name: name}
		if size[name] >= min(m.N, size[names[0]]) && sites.replicas()+m.N <= MaxN {
			site.Replicas = m.N
		}
		sites.List = append(sites.List, site)
	}
	first := m.successor()
	first.Epoch = m.Epoch
	for _, x := range founders {
		i, _ := first.search(x.ID)
		first.Members[i].More = siteField(SiteID(slices.Index(names, cmp.Or(x.Site, DefaultSite))))
	}
	clear(first.Owners)
	first.setSites(sites)
	first.Owners = first.targets(nil)
	return first.tidy(), nil
}

// foundingOrder returns the names of the founders' sites, the largest first, and their sizes.
func foundingOrder(founders []Member) (names []string, size map[string]int) {
	size = map[string]int{}
	for _, x := range founders {
		name := cmp.Or(x.Site, DefaultSite)
		if size[name] == 0 {
			names = append(names, name)
		}
		size[name]++
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(size[b]-size[a], strings.Compare(a, b)) })
	return names, size
}

// enter returns a new member as a successor lists it, in the site that it names. A new site has no replicas. Once a
// site has a name, a member must name one: it may be a machine of a site that was removed.
func (m *Map) enter(add Member) (Member, error) {
	sites := m.Sites()
	site, known := sites.ByName(add.Site)
	switch {
	case add.Site == "" && (len(sites.List) > 1 || sites.List[0].Name != DefaultSite):
		return add, ErrSiteRequired
	case add.Site == "":
		site = sites.List[0]
	case known:
	case m.Level() < Level4:
		return add, ErrSiteLevel
	case len(sites.List) == MaxSites:
		return add, fmt.Errorf("%w: the cluster has the maximum of %d", ErrBadSite, MaxSites)
	default:
		site = Site{Name: add.Site}
		for sites.index(site.ID) >= 0 {
			site.ID++
		}
		sites.List = slices.Insert(sites.List, int(site.ID), site)
		m.setSites(sites)
	}
	if m.sitesSection() != "" {
		add.More = siteField(site.ID)
	}
	return add.normal(), nil
}

// PlanSiteReplicas returns the next map, in which a site is to have n replicas, with the moves that this requires. With
// 0 the site gives up all its data. The error wraps ErrSiteLevel, ErrUnknownSite, ErrBadSite, ErrHomeEmpty or
// ErrHomeMoving.
func (m *Map) PlanSiteReplicas(name string, n int, away func(NodeID) bool) (*Map, error) {
	sites, site, err := m.siteToChange(name)
	switch {
	case err != nil:
		return nil, err
	case sites.Move.Active():
		return nil, ErrHomeMoving
	case n == 0 && site.ID == sites.Home:
		return nil, ErrHomeEmpty
	case n < 0 || n > 0 && !m.hasStaying(site.ID):
		return nil, fmt.Errorf("%w: %q has no member that could hold %d replicas", ErrBadSite, name, n)
	}
	sites.List[sites.index(site.ID)].Replicas = n
	if most := m.mostOwnersWith(sites); most > MaxN {
		return nil, fmt.Errorf("%w: %d replicas in all sites together, want at most %d", ErrBadSite, most, MaxN)
	}
	next := m.successor()
	next.setSites(sites)
	return next.plan(away), nil
}

// WithSiteRenamed returns the next map, in which a site has another name. The error wraps ErrSiteLevel, ErrUnknownSite,
// ErrKnownSite or ErrBadSite.
func (m *Map) WithSiteRenamed(name, to string) (*Map, error) {
	sites, site, err := m.siteToChange(name)
	if err != nil {
		return nil, err
	}
	if err := ValidateSiteName(to); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadSite, err)
	}
	if other, taken := sites.ByName(to); taken && other.ID != site.ID {
		return nil, fmt.Errorf("%w: %q", ErrKnownSite, to)
	}
	sites.List[sites.index(site.ID)].Name = to
	next := m.successor()
	next.setSites(sites)
	return next.tidy(), nil
}

func (m *Map) siteToChange(name string) (Sites, Site, error) {
	sites := m.Sites()
	site, known := sites.ByName(name)
	switch {
	case m.Level() < Level4:
		return sites, site, ErrSiteLevel
	case !known:
		return sites, site, fmt.Errorf("%w: %q", ErrUnknownSite, name)
	}
	return sites, site, nil
}

// setSites records the sites of a successor, and the N that follows from them.
func (m *Map) setSites(sites Sites) {
	if n := sites.replicas(); n != m.N || m.Resized() {
		m.setMostOwners(max(m.MostOwners(), m.mostOwnersWith(sites)))
		m.N = n
	}
	m.setSection(sitesTag, string(sites.append(nil)))
}

// mostOwnersWith returns how long an owner list may become on the way to the replicas of the given sites.
func (m *Map) mostOwnersWith(sites Sites) (most int) {
	for _, site := range sites.List {
		n := site.Replicas
		for _, list := range m.Owners {
			n = max(n, len(m.InSite(site.ID, list)))
		}
		most += n
	}
	return most
}

func (m *Map) hasStaying(site SiteID) bool {
	return slices.ContainsFunc(m.MembersOf(site), func(x Member) bool { return x.State == Staying })
}

// vacateSites takes the replicas from the sites of a successor that have no staying member. If all members of the home
// site are lost, the standby site becomes home. Otherwise the error is ErrHomeEmpty, or ErrLast if no site with
// replicas would remain.
func (m *Map) vacateSites() error {
	if m.sitesSection() == "" {
		return nil
	}
	sites := m.Sites()
	for i, site := range sites.List {
		if !m.hasStaying(site.ID) {
			sites.List[i].Replicas = 0
		}
	}
	if sites.Move.Active() && sites.ByID(sites.Move.To).Replicas == 0 {
		sites.Move = HomeMove{}
	}
	if sites.ByID(sites.Home).Replicas == 0 {
		standby, ok := sites.Standby()
		switch {
		case !ok:
			return ErrLast
		case slices.ContainsFunc(m.MembersOf(sites.Home), func(x Member) bool { return x.State != Lost }):
			return ErrHomeEmpty
		case sites.Move.Active():
			standby = sites.ByID(sites.Move.To)
		}
		sites.Home, sites.Move = standby.ID, HomeMove{}
	}
	m.setSites(sites)
	return nil
}

// forceSites is vacateSites for a forced map, which cannot be refused. If no site with replicas has a staying member,
// the first site that has one becomes home, with the replicas of the former.
func (m *Map) forceSites() {
	if m.sitesSection() == "" {
		return
	}
	sites := m.Sites()
	replicas := sites.ByID(sites.Home).Replicas
	for i, site := range sites.List {
		if !m.hasStaying(site.ID) {
			sites.List[i].Replicas = 0
		}
	}
	if standby, ok := sites.Standby(); sites.ByID(sites.Home).Replicas == 0 && ok {
		sites.Home = standby.ID
	} else if sites.replicas() == 0 {
		i := slices.IndexFunc(sites.List, func(x Site) bool { return m.hasStaying(x.ID) })
		sites.Home, sites.List[i].Replicas = sites.List[i].ID, replicas
	}
	sites.Move = HomeMove{}
	m.setSites(sites)
}

// dropEmptySites removes the sites without members from a successor.
func (m *Map) dropEmptySites() {
	sites := m.Sites()
	all := len(sites.List)
	sites.List = slices.DeleteFunc(sites.List, func(x Site) bool { return len(m.MembersOf(x.ID)) == 0 })
	if len(sites.List) < all {
		m.setSites(sites)
	}
}
