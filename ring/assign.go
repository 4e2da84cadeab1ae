package ring

import (
	"cmp"
	"slices"
)

// assign computes the owners of every partition. It is a pure function, so every node gets the same lists. members is
// sorted by ID, and previous holds the lists of the previous map (nil at bootstrap). preferred is the member that comes
// first wherever it is an owner, or 0; it has no effect on who the owners are.
//
// Every partition gets min(n, len(members)) distinct nodes. The further goals, in order, are as many distinct zones per
// partition as possible, load proportional to weight (also for preferred coordinators), and few moved replicas.
//
// assign works in three layers, each a flow of partitions to bins (see spread): how many replicas of a partition each
// zone gets, which nodes of the zone hold them, and which holder is the preferred coordinator. Each layer's targets are
// the exact shares that the layers above allow, so an integer solution within one of the targets always exists, and
// augmenting paths find it.
func assign(members []Member, q, n int, previous [][]NodeID, preferred NodeID) [][]NodeID {
	n = min(n, len(members))
	p := newPlacement(members, q, n, previous)
	perZone := p.spreadZones()
	held := make([]bool, q*len(members)) // by partition, then member
	for z := range p.zones {
		p.spreadNodes(z, perZone, held)
	}
	out := make([][]NodeID, q)
	for k, has := range held {
		if has {
			i := k / len(members)
			out[i] = append(out[i], members[k%len(members)].ID)
		}
	}
	for i, first := range spreadFirsts(members, out, p.previous, preferred) {
		out[i] = ordered(Partition(i), out[i], first)
	}
	return out
}

// placement is the working state of one call to assign.
type placement struct {
	members  []Member
	q, n     int
	previous [][]int // per partition, the indexes of previous owners that are still members
	zones    []zone  // sorted by name
	zoneOf   []int   // member -> index into zones
}

type zone struct {
	name    string
	members []int // indexes
	weight  int
}

func newPlacement(members []Member, q, n int, previous [][]NodeID) *placement {
	p := &placement{members: members, q: q, n: n, zoneOf: make([]int, len(members)), previous: make([][]int, q)}
	for _, m := range members {
		i, found := slices.BinarySearchFunc(p.zones, m.Zone, func(z zone, s string) int {
			return cmp.Compare(z.name, s)
		})
		if !found {
			p.zones = slices.Insert(p.zones, i, zone{name: m.Zone})
		}
	}
	for i, m := range members {
		z, _ := slices.BinarySearchFunc(p.zones, m.Zone, func(z zone, s string) int { return cmp.Compare(z.name, s) })
		p.zoneOf[i] = z
		p.zones[z].members = append(p.zones[z].members, i)
		p.zones[z].weight += int(m.Weight)
	}
	for i, list := range previous {
		for _, id := range list {
			if at, ok := searchMembers(members, id); ok {
				p.previous[i] = append(p.previous[i], at)
			}
		}
	}
	return p
}

// spreadZones returns per partition and zone the number of copies. With enough zones it is 0 or 1; with fewer zones
// than copies every zone has at least one.
func (p *placement) spreadZones() []uint8 {
	zones := len(p.zones)
	want := make([]want, zones)
	s := newSpread(p.q, zones)
	for z, x := range p.zones {
		s.key[z] = zoneKey(x.name)
		most := 1
		if zones < p.n {
			most = min(len(x.members), p.n-zones+1)
		}
		want[z] = newWant(x.weight, 0, most*p.q)
		if zones <= p.n {
			want[z].least = int64(p.q)
		}
	}
	s.lo, s.hi = shares(want, p.q*p.n)
	for z := range p.zones { // keeping each partition near the average spreads copies evenly and is always possible
		s.min[z] = uint8(s.lo[z] / p.q)
		for i := range p.q {
			s.max[i*zones+z] = uint8((s.hi[z] + p.q - 1) / p.q)
		}
	}
	for i, list := range p.previous {
		s.need[i] = p.n
		for _, m := range list {
			s.was[i*zones+p.zoneOf[m]]++
		}
	}
	return s.solve()
}

// spreadNodes decides which members of zone z hold the copies that perZone gives it, and marks them in held.
func (p *placement) spreadNodes(z int, perZone []uint8, held []bool) {
	in := p.zones[z].members
	s := newSpread(p.q, len(in))
	total, partitions := 0, 0
	for i := range p.q {
		s.need[i] = int(perZone[i*len(p.zones)+z])
		total += s.need[i]
		partitions += min(1, s.need[i])
		for _, m := range p.previous[i] {
			if b := slices.Index(in, m); b >= 0 {
				s.was[i*len(in)+b] = 1
			}
		}
	}
	want := make([]want, len(in))
	for b, m := range in {
		s.key[b] = uint64(p.members[m].ID)
		want[b] = newWant(int(p.members[m].Weight), 0, partitions)
	}
	for k := range s.max {
		s.max[k] = 1
	}
	s.lo, s.hi = shares(want, total)
	for k, x := range s.solve() {
		if x > 0 {
			held[k/len(in)*len(p.members)+in[k%len(in)]] = true
		}
	}
}
