package ring

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Every small cluster, grown one node at a time: lists are full, loads differ by one at most, and a join moves what
// the newcomer needs and nothing else.
func TestAssignGrowsEverySmallClusterExactly(t *testing.T) {
	for _, q := range []int{1, 2, 4, 8, 16, 32, 64} {
		for n := 1; n <= 5; n++ {
			var members []Member
			var lists [][]NodeID
			for size := 1; size <= 12; size++ {
				members = join(members, member(NodeID(mix(uint64(size))), "", 1))
				was := lists
				lists = assign(members, q, n, was, 0)
				what := fmt.Sprintf("Q=%d N=%d nodes=%d", q, n, size)
				checkLists(t, what, members, q, n, lists)
				load, first := loads(lists)
				evenly(t, what+" load", members, load, q*min(n, size))
				evenly(t, what+" first positions", members, first, q)
				if newcomer := load[NodeID(mix(uint64(size)))]; moved(was, lists) > newcomer {
					t.Fatalf("%s: %d copies moved for a newcomer that holds %d", what, moved(was, lists), newcomer)
				}
			}
		}
	}
}

// Any weights and zones, in any order of joining.
func TestAssignKeepsItsRulesOverAnyJoins(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := 1 << rapid.IntRange(0, 8).Draw(t, "log2 Q")
		n := rapid.IntRange(1, 6).Draw(t, "N")
		zones := rapid.IntRange(1, 5).Draw(t, "zones")
		size := rapid.IntRange(1, 14).Draw(t, "nodes")
		var members []Member
		var lists [][]NodeID
		for i := range size {
			zone := fmt.Sprintf("z%d", rapid.IntRange(1, zones).Draw(t, "zone"))
			weight := rapid.SampledFrom([]uint32{1, 1, 1, 2, 3, 10, MaxWeight}).Draw(t, "weight")
			members = join(members,
				member(NodeID(rapid.Uint64Range(1, 1<<40).Draw(t, "id")<<8|uint64(i)), zone, weight))
			lists = assign(members, q, n, lists, 0)
			what := fmt.Sprintf("Q=%d N=%d nodes=%d", q, n, len(members))
			checkLists(t, what, members, q, n, lists)
			checkWeights(t, what, members, q, n, lists)
			load, first := loads(lists)
			for _, m := range members { // each member is the preferred coordinator of 1/N of its replicas
				if d := float64(first[m.ID]) - float64(load[m.ID])/float64(min(n, len(members))); math.Abs(d) >= 1 {
					t.Fatalf("%s: node %v holds %d, first for %d", what, m.ID, load[m.ID], first[m.ID])
				}
			}
		}
		again := assign(members, q, n, lists, 0)
		if moved(lists, again) != 0 {
			t.Fatalf("assigning again with nothing changed moved %d copies", moved(lists, again))
		}
	})
}

// Without zones only the weights matter, so a join may move little more than the new node's share.
func TestAssignMovesLittle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q, n := 256, rapid.IntRange(1, 5).Draw(t, "N")
		var members []Member
		var lists [][]NodeID
		for i := range rapid.IntRange(2, 16).Draw(t, "nodes") {
			id := NodeID(mix(uint64(i) + 1))
			weight := rapid.Uint32Range(1, 8).Draw(t, "weight")
			members = join(members, member(id, "", weight))
			was := lists
			lists = assign(members, q, n, was, 0)
			load, _ := loads(lists)
			if got, most := moved(was, lists), load[id]*11/10+len(members); got > most {
				t.Fatalf("N=%d nodes=%d weight=%d: %d copies moved, newcomer holds %d",
					n, len(members), weight, got, load[id])
			}
		}
	})
}

// With zones, some replicas also move within a zone. There is no proven bound; this one guards against regressions.
func TestAssignMovesLittleAcrossZones(t *testing.T) {
	for _, zones := range []int{2, 3, 5} {
		var members []Member
		var lists [][]NodeID
		needed, all := 0, 0
		for i := range 15 {
			id := NodeID(mix(uint64(i) + 31))
			members = join(members, member(id, fmt.Sprintf("z%d", i%zones), 1))
			was := lists
			lists = assign(members, 256, 3, was, 0)
			if load, _ := loads(lists); i >= 5 {
				needed, all = needed+load[id], all+moved(was, lists)
			}
		}
		if all > needed*5/4 {
			t.Errorf("%d zones: %d copies moved, newcomers needed %d", zones, all, needed)
		}
	}
}

// One zone is added after another: once there are N of them, every list spans N zones, whatever it was before.
func TestAssignSpansZonesAsSoonAsItCan(t *testing.T) {
	var members []Member
	var lists [][]NodeID
	for i := range 9 {
		members = join(members, member(NodeID(mix(uint64(i)+77)), []string{"a", "b", "c"}[i/3], 1))
		lists = assign(members, 256, 3, lists, 0)
		checkLists(t, fmt.Sprintf("nodes=%d", len(members)), members, 256, 3, lists)
	}
	load, _ := loads(lists)
	evenly(t, "three zones of three", members, load, 256*3)
}

// A node that leaves is replaced, and the others' copies stay where they are.
func TestAssignWithoutALeaver(t *testing.T) {
	var members []Member
	var lists [][]NodeID
	for i := range 7 {
		members = join(members, member(NodeID(mix(uint64(i)+5)), "", 1))
		lists = assign(members, 256, 3, lists, 0)
	}
	load, _ := loads(lists)
	gone := members[3].ID
	rest := slices.Delete(slices.Clone(members), 3, 4)
	after := assign(rest, 256, 3, lists, 0)
	checkLists(t, "after leaving", rest, 256, 3, after)
	if got := moved(lists, after); got > load[gone]+len(rest) {
		t.Errorf("%d copies moved, the leaver held %d", got, load[gone])
	}
}

// Each node shares partitions with many others, so that its full sync or absence spreads load over all of them.
func TestAssignMixesTheOwners(t *testing.T) {
	var members []Member
	var lists [][]NodeID
	for i := range 10 {
		members = join(members, member(NodeID(mix(uint64(i)+5)), "", 1))
		lists = assign(members, 256, 3, lists, 0)
	}
	second := map[NodeID]map[NodeID]int{}
	for _, list := range lists {
		if second[list[0]] == nil {
			second[list[0]] = map[NodeID]int{}
		}
		second[list[0]][list[1]]++
	}
	for _, m := range members {
		if len(second[m.ID]) < 6 {
			t.Errorf("only %d of 9 nodes take over from %v", len(second[m.ID]), m.ID)
		}
	}
}

func BenchmarkAssignJoin(b *testing.B) {
	var members []Member
	for i := range 50 {
		members = join(members, member(NodeID(mix(uint64(i)+5)), "", 1))
	}
	lists := assign(members[1:], 1024, 3, nil, 0)
	for b.Loop() {
		assign(members, 1024, 3, lists, 0)
	}
}

type fataler interface {
	Helper()
	Fatalf(string, ...any)
}

func member(id NodeID, zone string, weight uint32) Member {
	name := fmt.Sprintf("n-%x", uint64(id))
	return Member{ID: id, Name: name, Client: name + ":6379", Peer: name + ":16379", Zone: zone, Weight: weight}
}

func join(members []Member, m Member) []Member {
	out := append(slices.Clone(members), m)
	slices.SortFunc(out, func(a, b Member) int {
		if a.ID < b.ID {
			return -1
		}
		return 1
	})
	return out
}

// checkLists checks the hard rule and the zones.
func checkLists(t fataler, what string, members []Member, q, n int, lists [][]NodeID) {
	t.Helper()
	zoneOf, zones := map[NodeID]string{}, map[string]bool{}
	for _, m := range members {
		zoneOf[m.ID], zones[m.Zone] = m.Zone, true
	}
	if len(lists) != q {
		t.Fatalf("%s: %d lists", what, len(lists))
	}
	for p, list := range lists {
		nodes, spanned := map[NodeID]bool{}, map[string]bool{}
		for _, id := range list {
			zone, ok := zoneOf[id]
			if !ok {
				t.Fatalf("%s: partition %d lists a stranger", what, p)
			}
			nodes[id], spanned[zone] = true, true
		}
		if want := min(n, len(members)); len(list) != want || len(nodes) != want {
			t.Fatalf("%s: partition %d has %v, want %d different nodes", what, p, list, want)
		}
		if want := min(n, len(zones)); len(spanned) != want {
			t.Fatalf("%s: partition %d spans %d zones, want %d", what, p, len(spanned), want)
		}
	}
}

// checkWeights checks that of two nodes in one zone, the one with more weight per replica does not hold fewer, unless
// it already holds every partition of the zone.
func checkWeights(t fataler, what string, members []Member, q, n int, lists [][]NodeID) {
	t.Helper()
	load, _ := loads(lists)
	zoneOf, reach := map[NodeID]string{}, map[string]int{}
	for _, m := range members {
		zoneOf[m.ID] = m.Zone
	}
	for _, list := range lists {
		seen := map[string]bool{}
		for _, id := range list {
			if z := zoneOf[id]; !seen[z] {
				seen[z] = true
				reach[z]++
			}
		}
	}
	for _, a := range members {
		for _, b := range members {
			if a.Zone != b.Zone || load[a.ID] >= reach[a.Zone] {
				continue
			}
			// a could hold more: it may lack at most the roundings of its own and of b's share.
			if lack := float64(load[b.ID]-1)*float64(a.Weight)/float64(b.Weight) - float64(load[a.ID]); lack > 1+1e-9 {
				t.Fatalf("%s: weights %d and %d hold %d and %d", what, a.Weight, b.Weight, load[a.ID], load[b.ID])
			}
		}
	}
}

func loads(lists [][]NodeID) (load, first map[NodeID]int) {
	load, first = map[NodeID]int{}, map[NodeID]int{}
	for _, list := range lists {
		first[list[0]]++
		for _, id := range list {
			load[id]++
		}
	}
	return load, first
}

func evenly(t fataler, what string, members []Member, load map[NodeID]int, total int) {
	t.Helper()
	for _, m := range members {
		if got := load[m.ID]; got < total/len(members) || got > (total+len(members)-1)/len(members) {
			t.Fatalf("%s: node %v has %d of %d with %d nodes", what, m.ID, got, total, len(members))
		}
	}
}

// moved counts the replicas that are on a new node.
func moved(before, after [][]NodeID) (n int) {
	for p := range before {
		for _, id := range after[p] {
			if !slices.Contains(before[p], id) {
				n++
			}
		}
	}
	return n
}
