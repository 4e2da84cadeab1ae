package ring

import (
	"errors"
	"reflect"
	"strconv"
	"testing"
)

func fiveMembers() *Map {
	var members []Member
	for id := range NodeID(5) {
		name := "n" + strconv.Itoa(int(id))
		members = append(members, Member{ID: id + 1, Name: name, Client: name + ":1", Peer: name + ":2"})
	}
	return NewMap(ClusterID{1}, [32]byte{}, 3, 16, members...)
}

func TestOwnerListsFollowNOnePositionAtATime(t *testing.T) {
	if _, err := fiveMembers().PlanReplicas(5, nil); !errors.Is(err, ErrResizeLevel) {
		t.Fatalf("below level 4: %v", err)
	}
	m := fiveMembers().AtLevel(Level4)
	step := func(next *Map) {
		t.Helper()
		if next == nil {
			return
		}
		if decoded, err := m.decodeNext(next.Append(nil)); err != nil || !reflect.DeepEqual(decoded, next) {
			t.Fatalf("epoch %d: %v", next.Epoch, err)
		}
		for p := range m.Q {
			if change := len(next.Owners[p]) - len(m.Owners[p]); change*change > 1 {
				t.Fatalf("partition %d goes from %v to %v", p, m.Owners[p], next.Owners[p])
			}
		}
		m = next
	}
	for _, n := range []int{5, 3, 1, 4} {
		next, err := m.PlanReplicas(n, nil)
		if err != nil {
			t.Fatal(err)
		}
		step(next)
		for range MaxN {
			for _, x := range m.Members {
				step(m.WithPositionsTaken(x.ID, func(Partition, NodeID) bool { return true }))
				step(m.WithPositionsReleased(x.ID, func(Partition) bool { return true }))
			}
		}
		for p, list := range m.Owners {
			if len(list) != n || m.Next != nil || m.MostOwners() != 5 {
				t.Fatalf("with N=%d, partition %d has the owners %v, of at most %d", n, p, list, m.MostOwners())
			}
		}
	}
}

func TestQuorumSizes(t *testing.T) {
	large := &Map{N: 5}
	resized, _ := fiveMembers().AtLevel(Level4).PlanReplicas(5, nil)
	for name, x := range map[string]struct {
		quorum Quorum
		want   [5]int // of 1 to 5 owners
	}{
		"a number":                 {3, [5]int{1, 2, 3, 3, 3}},
		"a majority":               {Majority, [5]int{1, 2, 2, 3, 3}},
		"the lower of both":        {Majority.Lower(2), [5]int{1, 2, 2, 2, 2}},
		"and of a larger number":   {Quorum(4).Lower(Majority), [5]int{1, 2, 2, 3, 3}},
		"the default with N=5":     {large.Resolve(DefaultQuorum), [5]int{1, 2, 2, 2, 2}},
		"the default after N grew": {resized.Resolve(DefaultQuorum), [5]int{1, 2, 2, 3, 3}},
	} {
		for i, want := range x.want {
			if got := x.quorum.Of(i + 1); got != want {
				t.Errorf("%s: %d of %d owners, want %d", name, got, i+1, want)
			}
		}
	}
}
