package ring

import "slices"

// wholePartition is divisible by every length of an owner list, so an owner's part of a partition is an integer.
const wholePartition = 720720

// spreadFirsts chooses each partition's first owner among its candidates, who are members. The preferred member, if not
// 0, gets every partition for which it is a candidate. Of the others, a member gets 1/n of those in which it is one of
// n candidates. previous holds the indexes of each partition's previous owners, and may be nil; the first of them keeps
// its place where balance allows.
func spreadFirsts(members []Member, candidates [][]NodeID, previous [][]int, preferred NodeID) []NodeID {
	bins := len(members)
	s := newSpread(len(candidates), bins)
	share := make([]int64, bins)
	for p, list := range candidates {
		if slices.Contains(list, preferred) {
			list = []NodeID{preferred}
		}
		s.need[p] = min(1, len(list)) // a site may have no owner
		for _, id := range list {
			b, _ := searchMembers(members, id)
			s.max[p*bins+b] = 1
			share[b] += wholePartition / int64(len(list))
		}
	}
	for b := range bins {
		s.key[b] = ^uint64(members[b].ID) // differs from the placement key, or new nodes would always come first
		s.lo[b] = int(share[b] / wholePartition)
		s.hi[b] = int((share[b] + wholePartition - 1) / wholePartition)
	}
	for p, list := range previous {
		if len(list) > 0 {
			s.was[p*bins+list[0]] = 1
		}
	}
	first := make([]NodeID, len(candidates))
	for k, x := range s.solve() {
		if x > 0 {
			first[k/bins] = members[k%bins].ID
		}
	}
	return first
}

// ordered returns a partition's owners with the given one first, if it is among them. The rest follow by score, so that
// many nodes share the work of one that is down.
func ordered(p Partition, owners []NodeID, first NodeID) []NodeID {
	list := slices.Clone(owners)
	byScore(list, p)
	return toFront(list, first)
}
