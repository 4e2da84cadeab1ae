package ring

import (
	"errors"
	"slices"
	"testing"
)

func memberIn(id NodeID, site string) Member {
	x := member(id, "", 1)
	x.Site = site
	return x
}

// foundedIn returns the first map of members 1, 2, ... in the given sites, with 3 replicas per site.
func foundedIn(t *testing.T, sites ...string) *Map {
	t.Helper()
	var members []Member
	for i, site := range sites {
		members = append(members, memberIn(NodeID(i+1), site))
	}
	m, err := NewMap(ClusterID{1}, [32]byte{1}, 3, 16, members...).AtLevel(Level4).WithFoundingSites(members)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// stepper returns a function that checks a change of *m, completes its moves, and stores the result.
func stepper(t *testing.T, m **Map) func(*Map, error) {
	return func(next *Map, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		follows(t, *m, next)
		*m = proceed(t, next)
	}
}

// checkOwners checks the sites of every partition's owners, in order.
func checkOwners(t *testing.T, m *Map, want ...string) {
	t.Helper()
	for p, owners := range m.Owners {
		var got []string
		for _, id := range owners {
			got = append(got, m.SiteName(id))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("partition %d has owners in %v, want %v", p, got, want)
		}
	}
}

func TestTheLargestFoundingSiteIsHome(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu", "us", "us", "us", "us", "witness")
	checkOwners(t, m, "us", "us", "us", "eu", "eu", "eu")
	view := m.SeenFrom(1)
	checkOwners(t, view, "eu", "eu", "eu")
	if view.N != 3 || m.N != 6 {
		t.Errorf("N is %d in a site and %d in all", view.N, m.N)
	}
	checkOwners(t, m.SeenFrom(8), "us", "us", "us")
}

func TestASiteIsAddedAndRemoved(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu")
	step := stepper(t, &m)
	for id := range NodeID(3) {
		step(m.PlanJoin(memberIn(10+id, "us"), nil))
	}
	checkOwners(t, m, "eu", "eu", "eu")
	if _, err := m.PlanJoin(memberIn(20, ""), nil); !errors.Is(err, ErrSiteRequired) {
		t.Errorf("a member without a site: %v", err)
	}
	if _, err := m.WithHome("us"); !errors.Is(err, ErrHomeEmpty) {
		t.Errorf("a home site without replicas: %v", err)
	}
	step(m.PlanSiteReplicas("us", 2, nil))
	checkOwners(t, m, "eu", "eu", "eu", "us", "us")
	if _, err := m.PlanSiteReplicas("eu", 0, nil); !errors.Is(err, ErrHomeEmpty) {
		t.Errorf("removing the home site: %v", err)
	}
	step(m.PlanSiteReplicas("us", 0, nil))
	for id := range NodeID(3) {
		step(m.PlanState(10+id, nil, Leaving))
	}
	checkOwners(t, m, "eu", "eu", "eu")
	if m.HasSites() {
		t.Errorf("sites after the last member has left: %+v", m.Sites().List)
	}
}

func TestASecondSiteNeedsLevel4(t *testing.T) {
	if _, err := grown(t, 3, 4, 3).AtLevel(Level3).PlanJoin(memberIn(10, "us"), nil); !errors.Is(err, ErrSiteLevel) {
		t.Error(err)
	}
}

func TestTheHomeSiteMovesWhenAllItsMembersHaveHandedOver(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu", "us", "us", "us")
	step := stepper(t, &m)
	step(m.WithHome("us"))
	if m.WithHomeHandedOver(4) != nil {
		t.Error("a member of the new home site hands over")
	}
	for id := range NodeID(3) {
		checkOwners(t, m, "eu", "eu", "eu", "us", "us", "us")
		step(m.WithHomeHandedOver(1+id), nil)
	}
	checkOwners(t, m, "us", "us", "us", "eu", "eu", "eu")
	if m.Sites().Move.Active() {
		t.Error("the move has not ended")
	}
}

// A member that is lost may have passed a write to one that has handed over already.
func TestALossRestartsTheHandover(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu", "us", "us", "us")
	m, _ = m.WithHome("us")
	m, err := m.WithHomeHandedOver(1).PlanState(3, nil, Lost)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.HomeMoveAwaits(); !slices.Equal(got, []NodeID{1, 2}) {
		t.Errorf("the move awaits %v", got)
	}
}

func TestAForcedMapWithoutTheHomeSiteHasAnother(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu", "eu", "us", "us", "us")
	m, _ = m.PlanState(4, nil, Leaving)
	m = m.WithPositionsTaken(1, func(Partition, NodeID) bool { return true }) // so that there are predecessors
	forced, err := m.Forced([]NodeID{1, 2, 3, 4})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := DecodeMap(forced.Append(nil)); err != nil {
		t.Fatal(err)
	}
	checkOwners(t, forced, "us", "us", "us")
	if sites := forced.Sites(); sites.ByID(sites.Home).Name != "us" {
		t.Errorf("%+v", sites)
	}
}

func TestACancellationLeavesTheHomeSiteWithAnOwnerOfEachPartition(t *testing.T) {
	m := foundedIn(t, "eu", "eu", "eu", "eu", "eu", "us", "us", "us")
	home := m.Sites().Home
	forced, err := m.Forced([]NodeID{2, 3, 4, 5})
	if err != nil || forced.Unfilled(home) == 0 {
		t.Fatalf("the home site lacks no partition: %v", err)
	}
	cancelled := forced.Cancelled()
	follows(t, forced, cancelled)
	if cancelled.Cancellable() {
		t.Error("the cancellation never ends")
	}
	if n := proceed(t, cancelled).Unfilled(home); n > 0 {
		t.Errorf("the home site has no owner of %d partitions", n)
	}
}

func TestTheMostSpecificRuleApplies(t *testing.T) {
	m := foundedIn(t, "eu", "us")
	step := stepper(t, &m)
	step(m.WithSiteRule(SiteRule{Database: AnyDatabase, Prefix: "a", Place: AlwaysHome}))
	step(m.WithSiteRule(SiteRule{Database: AnyDatabase, Prefix: "ab", Place: ByCommand}))
	step(m.WithSiteRule(SiteRule{Database: 0, Prefix: "a", Place: AlwaysHere}))
	check := func(key string, want Place) {
		t.Helper()
		if got := m.Sites().Rules.PlaceOf([]byte(key)); got != want {
			t.Errorf("%q: %s, want %s", key, got, want)
		}
	}
	check("ax", AlwaysHere)
	check("abc", ByCommand)
	check("b", ByCommand)
	step(m.WithoutSiteRule(0, "a"), nil)
	check("ax", AlwaysHome)
}
