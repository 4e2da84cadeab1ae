package ring

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// founded returns the first map of members 1 to size, at the latest level.
func founded(n, q, size int) *Map {
	var members []Member
	for i := range size {
		members = append(members, member(NodeID(i+1), "", 1))
	}
	return NewMap(testCluster, [32]byte{9}, n, q, members...).AtLevel(LatestLevel)
}

func preferring(t rapid.TB, m *Map, id NodeID) *Map {
	t.Helper()
	next, err := m.WithPreferred(id)
	if err != nil {
		t.Fatal(err)
	}
	onlyReorders(t, m, next)
	return next
}

// onlyReorders checks that a map differs from the one before in nothing but the order of its lists.
func onlyReorders(t rapid.TB, m, next *Map) {
	t.Helper()
	follows(t, m, next)
	if !next.OnlyReorders(m) {
		t.Fatal("the map does not count as a reordering")
	}
	sorted := func(list []NodeID) []NodeID { return slices.Sorted(slices.Values(list)) }
	for p := range Partition(m.Q) {
		if !slices.Equal(sorted(m.OwnersOf(p)), sorted(next.OwnersOf(p))) ||
			!slices.Equal(sorted(m.NextOf(p)), sorted(next.NextOf(p))) {
			t.Fatalf("partition %d: %v>%v became %v>%v", p, m.Owners[p], m.NextOf(p), next.Owners[p], next.NextOf(p))
		}
		for _, id := range m.OwnersOf(p) {
			if m.PriorOf(p, id) != next.PriorOf(p, id) {
				t.Fatalf("partition %d: %v has another predecessor", p, id)
			}
		}
	}
	if !reflect.DeepEqual(m.Left, next.Left) || !slices.Equal(m.Members, next.Members) {
		t.Fatal("the members or the former owners have changed")
	}
}

// prefers checks that a map prefers the named member, which is then first in all its lists, or none.
func prefers(t rapid.TB, m *Map, name string) {
	t.Helper()
	x, ok := m.Preferred()
	if x.Name != name || ok != (name != "") || ok != slices.ContainsFunc(m.Sections, isPreference) {
		t.Fatalf("%q is preferred, want %q; sections: %v", x.Name, name, m.Sections)
	}
	for p := range Partition(m.Q) {
		if m.Position(p, x.ID) > 0 || slices.Index(m.NextOf(p), x.ID) > 0 {
			t.Fatalf("partition %d: %v is not first in %v>%v", p, x.ID, m.Owners[p], m.NextOf(p))
		}
	}
}

// firstsAreEven checks that each member is first in 1/N of its partitions, apart from those of the preferred member.
func firstsAreEven(t rapid.TB, m *Map) {
	t.Helper()
	load, first := loads(slices.DeleteFunc(slices.Clone(m.Owners), func(list []NodeID) bool {
		return slices.Contains(list, m.preferredID())
	}))
	n := len(m.Owners[0])
	for id, held := range load {
		if first[id] < held/n || first[id] > (held+n-1)/n {
			t.Fatalf("%v is first in %d of %d partitions, with %d owners each", id, first[id], held, n)
		}
	}
}

func TestAPreferenceReordersAndItsEndRestoresTheFirstOrder(t *testing.T) {
	for _, size := range []int{1, 2, 3, 5, 9} {
		first := founded(3, 256, size)
		m := first
		for _, x := range first.Members {
			m = preferring(t, m, x.ID)
			prefers(t, m, x.Name)
			firstsAreEven(t, m)
		}
		undone := m.WithoutPreferred()
		onlyReorders(t, m, undone)
		prefers(t, undone, "")
		if !reflect.DeepEqual(undone.Owners, first.Owners) {
			t.Errorf("%d members do not return to the order of their first map", size)
		}
	}
}

func TestTheOtherOwnersShareTheWorkOfAPreferredMemberThatIsDown(t *testing.T) {
	m := preferring(t, founded(3, 256, 3), 1)
	seconds := map[NodeID]int{}
	for _, list := range m.Owners {
		seconds[list[1]]++
	}
	if len(seconds) != 2 || slices.Min(slices.Collect(maps.Values(seconds))) < 100 {
		t.Errorf("second owners: %v", seconds)
	}
}

func TestRepeatingAPreferenceOrItsEndKeepsTheOrder(t *testing.T) {
	even := grown(t, 3, 64, 5).AtLevel(LatestLevel)
	if !reflect.DeepEqual(even.WithoutPreferred().Owners, even.Owners) {
		t.Error("ending no preference has reordered the owners")
	}
	id := even.Members[0].ID
	joined, err := preferring(t, even, id).PlanJoin(member(99, "", 1), nil)
	if err != nil {
		t.Fatal(err)
	}
	m := proceed(t, joined)
	if !reflect.DeepEqual(preferring(t, m, id).Owners, m.Owners) {
		t.Error("the same preference has reordered the owners")
	}
}

func TestAPreferenceIsRefused(t *testing.T) {
	m := founded(3, 8, 4)
	if _, err := grown(t, 3, 8, 3).AtLevel(Level3).WithPreferred(1); !errors.Is(err, ErrPreferLevel) {
		t.Errorf("below level 4: %v", err)
	}
	if _, err := m.WithPreferred(77); !errors.Is(err, ErrUnknownID) {
		t.Errorf("of an unknown node: %v", err)
	}
	for _, state := range []MemberState{Leaving, Lost} {
		removing, _ := m.PlanState(2, nil, state)
		if _, err := removing.WithPreferred(2); !errors.Is(err, ErrPreferLeaving) {
			t.Errorf("in state %d: %v", state, err)
		}
	}
}

func TestAMalformedPreferenceIsRefused(t *testing.T) {
	for name, level := range map[string]Level{"": Level4, "a b": Level4, "a": Level3} {
		m := levelTestMap().AtLevel(level)
		m.Sections = append(m.Sections, Section{preferredTag, name})
		if _, err := DecodeMap(m.Append(nil)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%q at level %d: %v", name, level, err)
		}
	}
}

// The preference lasts until its member is removed, whatever else happens, and no step of a move sets it aside.
func TestAPreferenceHoldsThroughAllChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, q := rapid.IntRange(1, 4).Draw(t, "N"), 1<<rapid.IntRange(0, 5).Draw(t, "log2 Q")
		m := preferring(t, founded(n, q, rapid.IntRange(1, 5).Draw(t, "members")), 1)
		name := m.Members[0].Name
		for i := range rapid.IntRange(1, 16).Draw(t, "commands") {
			m, name = drawChange(t, m, name, member(NodeID(i+10), "", 1))
			prefers(t, m, name)
			by := rapid.SampledFrom(m.Members).Draw(t, "mover").ID
			if part := m.WithPositionsTaken(by, func(p Partition, _ NodeID) bool { return p%2 == 0 }); part != nil {
				follows(t, m, part)
				m = part
				prefers(t, m, name)
			}
		}
		m = proceed(t, m.Planned(nil))
		prefers(t, m, name)
		firstsAreEven(t, m)
		firstsAreEven(t, m.WithoutPreferred())
	})
}

// drawChange applies a random command to a map that prefers name. It returns the next map and whom that must prefer.
func drawChange(t *rapid.T, m *Map, name string, fresh Member) (*Map, string) {
	x := rapid.SampledFrom(m.Members).Draw(t, "member")
	absent := rapid.SampledFrom(m.Members).Draw(t, "away").ID
	away := func(id NodeID) bool { return id == absent }
	withoutX := name
	if x.Name == name {
		withoutX = ""
	}
	var next *Map
	var err error
	after := name
	switch rapid.IntRange(0, 9).Draw(t, "command") {
	case 0:
		next, err = m.PlanJoin(fresh, away)
	case 1:
		next, err = m.Staged(fresh)
	case 2:
		next, err = m.PlanState(x.ID, away, rapid.SampledFrom([]MemberState{Leaving, Lost}).Draw(t, "state"))
		after = withoutX
	case 3:
		weight := rapid.Uint32Range(1, 5).Draw(t, "weight")
		next, err = m.PlanChange(x.ID, away, func(x *Member) { x.Weight = weight })
	case 4:
		next = m.Cancelled()
	case 5:
		fresh.Name = x.Name
		next, err = m.WithReplacement(x.ID, fresh)
	case 6:
		next, err = m.WithReplacement(x.ID, fresh)
		after = withoutX
	case 7:
		next, err = m.Forced([]NodeID{x.ID})
		after = withoutX
	case 8:
		if x.State != Staying {
			return m, name
		}
		return preferring(t, m, x.ID), x.Name
	default:
		next = m.WithoutPreferred()
		onlyReorders(t, m, next)
		after = ""
	}
	if errors.Is(err, ErrLast) || errors.Is(err, ErrLost) || errors.Is(err, ErrNoSurvivors) {
		return m, name
	}
	if err == nil {
		err = next.validate()
	}
	if err != nil {
		t.Fatal(err)
	}
	return next, after
}
