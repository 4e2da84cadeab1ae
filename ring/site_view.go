package ring

import (
	"cmp"
	"slices"
)

// SeenFrom returns the map by which a member routes requests and counts quorums: its lists and its N are those of the
// member's site. A partition without an owner there has the lists of the first site that has one, so the member
// forwards its requests. All members remain listed. The result is no ring map: it must not be stored, sent or
// succeeded. Without sites it is m, which may be nil.
func (m *Map) SeenFrom(id NodeID) *Map {
	if !m.HasSites() {
		return m
	}
	sites, own := m.Sites(), m.SiteOf(id)
	view := m.restricted(func(p int) SiteID {
		if len(m.InSite(own, m.Owners[p])) > 0 {
			return own
		}
		return m.SiteOf(m.Owners[p][0])
	})
	view.N = cmp.Or(sites.ByID(own).Replicas, sites.ByID(sites.Home).Replicas)
	return view
}

// bySite returns one part of the map per site, in the order of an owner list. A part has the members, lists and N of
// its site, so its N may be 0, and its owner lists empty.
func (m *Map) bySite() (parts []*Map) {
	if !m.HasSites() {
		return []*Map{m}
	}
	for _, site := range m.Sites().InOrder() {
		part := m.restricted(func(int) SiteID { return site.ID })
		part.Members, part.N = m.MembersOf(site.ID), site.Replicas
		parts = append(parts, part)
	}
	return parts
}

// restricted returns a copy whose lists have only the nodes of one site per partition. A target list that is empty,
// and not nil, says that the site gives the partition up.
func (m *Map) restricted(siteOf func(p int) SiteID) *Map {
	part := *m
	for _, lists := range []*[][]NodeID{&part.Owners, &part.Next, &part.Prior, &part.Left} {
		*lists = make([][]NodeID, m.Q)
	}
	moving := false
	for p, owners := range m.Owners {
		site := siteOf(p)
		part.Owners[p], part.Left[p] = m.InSite(site, owners), m.InSite(site, of(m.Left, p))
		if next := of(m.Next, p); next != nil && !sameNodes(m.InSite(site, next), part.Owners[p]) {
			part.Next[p], moving = m.InSite(site, next), true
		}
		for i, prior := range of(m.Prior, p) {
			if m.SiteOf(owners[i]) == site {
				part.Prior[p] = append(part.Prior[p], prior)
			}
		}
	}
	if !moving {
		part.Next = nil
	}
	return &part
}

// listsNear returns the current and target owners of a partition in a member's site, and that site's replicas.
func (m *Map) listsNear(p Partition, id NodeID) (have, want []NodeID, n int) {
	if !m.HasSites() {
		return m.Owners[p], m.NextOf(p), m.N
	}
	site := m.SiteOf(id)
	return m.InSite(site, m.Owners[p]), m.InSite(site, m.NextOf(p)), m.Sites().ByID(site).Replicas
}

// Shrinks reports whether a partition is to have fewer owners in a member's site.
func (m *Map) Shrinks(p Partition, id NodeID) bool {
	if m.NextOf(p) == nil {
		return false
	}
	have, want, _ := m.listsNear(p, id)
	return len(want) < len(have)
}

// sortBySite puts the lists of a successor in the order of the sites. The order within each site stays.
func (m *Map) sortBySite() {
	sites := m.Sites()
	order := func(a, b NodeID) int { return cmp.Compare(sites.rank(m.SiteOf(a)), sites.rank(m.SiteOf(b))) }
	sorted := func(list []NodeID) []NodeID {
		if !slices.IsSortedFunc(list, order) {
			list = slices.Clone(list)
			slices.SortStableFunc(list, order)
		}
		return list
	}
	for p := range m.Owners {
		m.reorder(Partition(p), sorted(m.Owners[p]))
	}
	for p := range m.Next {
		m.Next[p] = sorted(m.Next[p])
	}
}
