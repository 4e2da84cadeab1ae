package ring

import "slices"

// A plan gives each partition as many owners as N and the staying members allow, whoever is unreachable. Otherwise a
// departing owner would give up its position without a successor, and no later step would restore the copy.

// reachable replaces the unreachable new owners in a target list. One for which there is no substitute remains, so its
// position stays with the current holder until it returns or is removed.
func (m *Map) reachable(p Partition, want []NodeID, away func(NodeID) bool) []NodeID {
	for i, id := range want {
		if m.Position(p, id) >= 0 || away == nil || !away(id) {
			continue
		}
		zones := m.zoneCount(want)
		for _, other := range m.substitutes(p, want, away) {
			want[i] = other
			if m.zoneCount(want) >= zones {
				break
			}
			want[i] = id
		}
	}
	return want
}

// substitutes returns the staying members that could be added to a target list: first the owners, which need no copy,
// and then those that are reachable.
func (m *Map) substitutes(p Partition, want []NodeID, away func(NodeID) bool) []NodeID {
	var owners, others []NodeID
	for _, x := range m.staying() {
		switch {
		case slices.Contains(want, x.ID):
		case m.Position(p, x.ID) >= 0:
			owners = append(owners, x.ID)
		case !away(x.ID):
			others = append(others, x.ID)
		}
	}
	byScore(owners, p)
	byScore(others, p)
	return append(owners, others...)
}

// zoneCount returns the number of distinct zones of some members.
func (m *Map) zoneCount(list []NodeID) int {
	zones := make([]string, len(list))
	for i, id := range list {
		x, _ := m.Member(id)
		zones[i] = x.Zone
	}
	slices.Sort(zones)
	return len(slices.Compact(zones))
}

// Replenished returns the next map, in which the ShortPlans are made again, or nil if there are none. Staged members
// get nothing.
func (m *Map) Replenished(away func(NodeID) bool) *Map {
	short := m.ShortPlans()
	if short == nil {
		return nil
	}
	next, targets := m.successor(), m.withoutIdle().targets(away)
	for _, p := range short {
		next.Next[p] = toFront(targets[p], m.preferredID())
		next.settle(p)
	}
	return next.tidy()
}

// ShortPlans returns the partitions that a move leaves with too few owners, which releases up to 0.3 plan while a
// member is unreachable. The move must be under way, or its departing owner still be a member: a list that is short for
// any other reason may be so because an operator has cancelled its move.
func (m *Map) ShortPlans() (short []Partition) {
	if m.Next == nil && m.Left == nil {
		return nil
	}
	departs := func(id NodeID) bool {
		x, _ := m.Member(id)
		return x.State != Staying
	}
	for _, site := range m.withoutIdle().bySite() {
		n := min(site.N, len(site.staying()))
		for p := range Partition(m.Q) {
			moves := m.NextOf(p) != nil || slices.ContainsFunc(of(m.Left, int(p)), departs)
			if moves && len(site.FinalOwnersOf(p)) < n {
				short = append(short, p)
			}
		}
	}
	slices.Sort(short)
	return slices.Compact(short)
}

// withoutIdle returns a copy for planning that does not list the Idle members.
func (m *Map) withoutIdle() *Map {
	part := *m
	part.Members = slices.DeleteFunc(slices.Clone(m.Members), func(x Member) bool { return m.Idle(x.ID) })
	return &part
}
