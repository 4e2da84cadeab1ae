package ring

// OwnersNear returns the owners of a partition in Map.SeenFrom, without computing that map. The caller must not change
// the result.
func (m *Map) OwnersNear(p Partition, id NodeID) []NodeID {
	owners := m.OwnersOf(p)
	if !m.HasSites() {
		return owners
	}
	if near := m.InSite(m.SiteOf(id), owners); len(near) > 0 {
		return near
	}
	return m.InSite(m.SiteOf(owners[0]), owners)
}
