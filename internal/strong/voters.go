package strong

import (
	"slices"

	"shoal/ring"
)

// maxVoters bounds the voters of a database in a cluster with sites. More would only add traffic between them.
const maxVoters = 5

// Voters returns the nodes that should vote on a database, the preferred leader first. The caller must not change the
// list. Without sites they are the owners of the database's partition, including lost ones.
//
// With sites they are at most five of the owners that are not lost. Two sites get three and two, so that the home site
// commits alone. More sites take turns, which gives three sites two, two and one, so that any of them may fail.
func Voters(m *ring.Map, db int) []ring.NodeID {
	owners := m.OwnersOf(m.Home(db))
	if !m.HasSites() {
		return owners
	}
	live := slices.DeleteFunc(slices.Clone(owners), m.Lost)
	if len(live) == 0 {
		return owners
	}
	var bySite [][]ring.NodeID
	var available []int
	for _, site := range m.Sites().InOrder() {
		if list := m.InSite(site.ID, live); len(list) > 0 {
			bySite = append(bySite, list)
			available = append(available, len(list))
		}
	}
	var voters []ring.NodeID
	for i, n := range seats(available) {
		voters = append(voters, bySite[i][:n]...)
	}
	return voters
}

// seats returns the number of voters in each site, given its number of owners. The first site is home.
func seats(owners []int) []int {
	if len(owners) == 2 {
		away := min(owners[1], maxVoters/2)
		if owners[0] > 1 { // a single owner is a majority only without a copy elsewhere
			away = min(away, owners[0]-1)
		}
		return []int{min(owners[0], maxVoters-away), away}
	}
	taken := make([]int, len(owners))
	left := maxVoters
	for round := range maxVoters {
		for i, n := range owners {
			if n > round && left > 0 {
				taken[i]++
				left--
			}
		}
	}
	return taken
}
