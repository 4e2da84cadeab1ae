package ring

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// proceed lets each node in turn take the positions that the plan gives it, and give up the others.
func proceed(t rapid.TB, m *Map) *Map {
	t.Helper()
	for range 10_000 {
		next := (*Map)(nil)
		for _, x := range m.Members {
			if next = m.WithPositionsTaken(x.ID, func(Partition, NodeID) bool { return true }); next == nil {
				next = m.WithPositionsReleased(x.ID, func(Partition) bool { return true })
			}
			if next == nil && x.State != Staying {
				next = m.Without(x.ID)
			}
			if next != nil {
				break
			}
		}
		if next == nil {
			return m
		}
		follows(t, m, next)
		m = next
	}
	t.Fatalf("still moving: %d partitions", m.Moving())
	return nil
}

// follows checks the invariants of every step: the map is a valid successor, it survives encoding, and no partition
// changes more than one position or is left without an owner.
func follows(t rapid.TB, m, next *Map) {
	t.Helper()
	if err := m.checkNext(next); err != nil {
		t.Fatal(err)
	}
	again, err := DecodeMap(next.Append(nil))
	if err != nil || !bytes.Equal(again.Append(nil), next.Append(nil)) {
		t.Fatalf("not the same after a round trip: %v", err)
	}
	for p, list := range next.Owners {
		gone := 0
		for _, id := range m.Owners[p] {
			if !slices.Contains(list, id) {
				gone++
			}
		}
		if gone > 1 {
			t.Fatalf("partition %d: %v became %v in one step", p, m.Owners[p], list)
		}
	}
}

// Any sequence of commands, even during other moves, ends with the owner lists of the staying members.
func TestCommandsEndWithTheOwnersWanted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, q := rapid.IntRange(1, 4).Draw(t, "N"), 1<<rapid.IntRange(0, 5).Draw(t, "log2 Q")
		m := NewMap(testCluster, [32]byte{9}, n, q, member(1, "", 1))
		for i := range rapid.IntRange(1, 12).Draw(t, "commands") {
			var next *Map
			var err error
			at := m.Members[rapid.IntRange(0, len(m.Members)-1).Draw(t, "member")].ID
			switch rapid.IntRange(0, 4).Draw(t, "command") {
			case 0, 1:
				next, err = m.PlanJoin(member(NodeID(i+2), "", 1), nil)
			case 2:
				next, err = m.PlanState(at, nil, Leaving)
			case 3:
				next, err = m.PlanChange(at, nil, func(x *Member) {
					x.Weight = uint32(rapid.IntRange(1, 3).Draw(t, "weight"))
				})
			case 4:
				next = m.Cancelled()
			}
			if err != nil {
				if !errors.Is(err, ErrLast) {
					t.Fatal(err)
				}
				continue
			}
			follows(t, m, next)
			m = next
			if rapid.Bool().Draw(t, "settled") {
				m = proceed(t, m)
			} else if part := m.WithPositionsTaken(at, func(p Partition,
				_ NodeID) bool {
				return p%2 == 0
			}); part != nil {
				m = part
			}
		}
		last, err := m.PlanChange(m.Members[0].ID, nil, func(*Member) {})
		if errors.Is(err, ErrLast) {
			return
		}
		if m = proceed(t, last); m.Moving() > 0 {
			t.Fatalf("%d partitions still move", m.Moving())
		}
		for p, list := range m.Owners {
			if len(list) != min(n, len(m.Members)) {
				t.Fatalf("partition %d of %d members is owned by %v", p, len(m.Members), list)
			}
		}
	})
}

// A newcomer takes its share and not more: 3 -> 4 nodes moves a quarter of the copies.
func TestAJoinMovesOnlyTheNewNodesShare(t *testing.T) {
	m := grown(t, 3, 256, 3)
	next, err := m.PlanJoin(member(99, "", 1), nil)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(m.Owners, next.Owners, func(a, b []NodeID) bool { return len(a) == len(b) && same(a, b) }) {
		t.Error("a plan has moved a partition")
	}
	took := 0
	for p := range next.Owners {
		if next.IsLearner(Partition(p), 99) {
			took++
		}
	}
	if took != 192 {
		t.Errorf("%d places, want 192", took)
	}
}

func same(a, b []NodeID) bool {
	return !slices.ContainsFunc(a, func(id NodeID) bool { return !slices.Contains(b, id) })
}

// A staged node takes the positions of a leaving node with the same weight and zone, and almost nothing else moves.
func TestAStagedNodeReplacesAnother(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zones := rapid.SampledFrom([]int{1, 3, 20}).Draw(t, "zones")
		zone := func(i int) string { return string(rune('a' + i%zones)) }
		nodes := rapid.IntRange(2, 8).Draw(t, "nodes")
		m := NewMap(testCluster, [32]byte{9}, rapid.IntRange(1, 4).Draw(t, "N"), 64, member(1, zone(1), 1))
		for i := 2; i <= nodes; i++ {
			next, err := m.PlanJoin(member(NodeID(i), zone(i), 1), nil)
			if err != nil {
				t.Fatal(err)
			}
			m = proceed(t, next)
		}
		old := rapid.IntRange(1, nodes).Draw(t, "old")
		spare, err := m.Staged(member(99, zone(old), 1))
		if err != nil || spare.Moving() > 0 || !spare.Idle(99) || spare.Idle(NodeID(old)) {
			t.Fatalf("%v: %d partitions move", err, spare.Moving())
		}
		follows(t, m, spare)
		next, err := spare.PlanState(NodeID(old), nil, Leaving)
		if err != nil {
			t.Fatal(err)
		}
		moves, places := 0, 0
		for p, list := range m.Owners {
			if slices.Contains(list, NodeID(old)) {
				places++
			}
			for _, id := range next.NextOf(Partition(p)) {
				if !slices.Contains(list, id) {
					moves++
				}
			}
		}
		if moves < places || moves > places+nodes { // the remainder after balancing goes to other nodes
			t.Fatalf("%d places change hands for the %d of the node that leaves", moves, places)
		}
	})
}

// Zones as an operator changes them: with three of them no zone holds two copies.
func TestCopiesFollowTheZones(t *testing.T) {
	m := grown(t, 3, 64, 6)
	for i, x := range m.Members {
		next, err := m.PlanChange(x.ID, nil, func(x *Member) { x.Zone = string(rune('a' + i%3)) })
		if err != nil {
			t.Fatal(err)
		}
		m = next
	}
	m = proceed(t, m)
	for p, list := range m.Owners {
		zones := map[string]bool{}
		for _, id := range list {
			x, _ := m.Member(id)
			zones[x.Zone] = true
		}
		if len(zones) != 3 {
			t.Fatalf("partition %d lies in %d zones", p, len(zones))
		}
	}
}

// An unreachable member gets nothing new, and keeps what it has.
func TestAnUnreachableMemberGetsNothingNew(t *testing.T) {
	m := grown(t, 3, 64, 5)
	gone, leaves := m.Members[0].ID, m.Members[1].ID
	next, err := m.PlanState(leaves, func(id NodeID) bool { return id == gone }, Leaving)
	if err != nil {
		t.Fatal(err)
	}
	for p := range next.Owners {
		if next.IsLearner(Partition(p), gone) {
			t.Fatalf("partition %d is to go to a node that is away", p)
		}
		if want := next.NextOf(Partition(p)); want != nil && slices.Contains(want, leaves) {
			t.Fatalf("partition %d is to stay with a node that leaves", p)
		}
	}
}

// Whoever is unreachable, a removal plans as many owners, in as many zones, as if all members answered.
func TestARemovalDuringAnOutageKeepsTheCopies(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, zones := rapid.IntRange(1, 4).Draw(t, "N"), rapid.IntRange(1, 4).Draw(t, "zones")
		members := make([]Member, rapid.IntRange(3, 7).Draw(t, "nodes"))
		for i := range members {
			members[i] = member(NodeID(i+1), string(rune('a'+i%zones)), 1)
		}
		m := NewMap(testCluster, [32]byte{9}, n, 16, members...)
		down := rapid.SliceOfN(rapid.IntRange(2, len(members)), 1, 3).Draw(t, "unreachable")
		away := func(id NodeID) bool { return slices.Contains(down, int(id)) }
		next, err := m.PlanState(1, away, rapid.SampledFrom([]MemberState{Leaving, Lost}).Draw(t, "state"))
		if err != nil {
			t.Fatal(err)
		}
		follows(t, m, next)
		if next.Replenished(away) != nil {
			t.Fatal("the plan needs to be replenished")
		}
		for p, list := range proceed(t, next).Owners {
			if len(list) != min(n, len(members)-1) {
				t.Fatalf("partition %d is owned by %v", p, list)
			}
			if zones >= n && len(members) > zones && m.zoneCount(list) != n {
				t.Fatalf("the owners %v of partition %d share a zone", list, p)
			}
		}
	})
}

// Releases up to 0.3 leave an unreachable member out of a plan, and put no other in its place.
func TestAShortPlanIsReplenished(t *testing.T) {
	m := grown(t, 3, 8, 4)
	leaves, down := m.Members[0].ID, m.Members[1].ID
	m, _ = m.PlanState(leaves, nil, Leaving)
	for p, list := range m.Next {
		if m.IsLearner(Partition(p), down) {
			m.Next[p] = slices.DeleteFunc(list, func(id NodeID) bool { return id == down })
		}
	}
	m, _ = m.Staged(member(99, "", 1))
	released := m.WithPositionsReleased(leaves, func(Partition) bool { return true })
	for _, short := range []*Map{m, released} {
		next := short.Replenished(nil)
		follows(t, short, next)
		if next.Replenished(nil) != nil || !next.Idle(99) {
			t.Fatalf("the plan is %v", next.Next)
		}
		for p, list := range proceed(t, next).Owners {
			if len(list) != 3 {
				t.Errorf("partition %d is owned by %v", p, list)
			}
		}
	}
	if released.Cancelled().Replenished(nil) != nil {
		t.Error("moves resume after they were cancelled")
	}
}

func TestTheLastMemberCannotLeave(t *testing.T) {
	m := grown(t, 3, 4, 1)
	if _, err := m.PlanState(m.Members[0].ID, nil, Leaving); !errors.Is(err, ErrLast) {
		t.Error(err)
	}
	if _, err := m.PlanState(98, nil, Leaving); !errors.Is(err, ErrUnknownID) {
		t.Error(err)
	}
}

func TestALostMemberStaysLost(t *testing.T) {
	m := grown(t, 3, 4, 4)
	id := m.Members[3].ID
	m, err := m.PlanState(id, nil, Lost)
	if err != nil {
		t.Fatal(err)
	}
	for _, to := range []MemberState{Staying, Leaving} {
		if _, err := m.PlanState(id, nil, to); !errors.Is(err, ErrLost) {
			t.Errorf("to state %d: %v", to, err)
		}
	}
}

func TestReplenishingLeavesASiteOfIdleMembersAlone(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu", "us").successor()
	for p, list := range m.Owners {
		m.Owners[p] = m.InSite(m.SiteOf(1), list)
	}
	m.Next[0] = m.Owners[0][:2]
	if next := m.Replenished(nil); next.Moving() > 0 || !next.Idle(4) {
		t.Errorf("the plan is %v", next.Next)
	}
}
