package admin

import (
	"fmt"
	"strings"
	"testing"

	"shoal/ring"
)

func TestATakeoverIsAdvisedOnlyIfASiteCanTakeOver(t *testing.T) {
	for _, reachable := range []int{0, 1} {
		for _, replicas := range []int{0, 3} {
			st := sitesStatus{Sites: []siteStatus{
				{Name: "eu", Home: true, Replicas: 3, Members: []string{"n1", "n2", "n3"}, Reachable: reachable},
				{Name: "us", Replicas: replicas, Members: []string{"n4", "n5", "n6"}, Reachable: 3},
			}}
			text := st.problems().text()
			if !strings.Contains(text, "site eu") || strings.Contains(text, "site-takeover") != (replicas > 0) {
				t.Errorf("%d nodes answer at home, and the other site has %d replicas: %q", reachable, replicas, text)
			}
		}
	}
}

func TestTheStatusNamesASiteWhoseRemovalWasCancelled(t *testing.T) {
	st := sitesStatus{Partitions: 16, Sites: []siteStatus{
		{Name: "eu", Home: true, Replicas: 1, Members: []string{"n1"}, Reachable: 1, Filled: 16},
		{Name: "us", Members: []string{"n2"}, Reachable: 1, Filled: 9},
	}}
	if text := st.text(); !strings.Contains(text, "site us is to have no replicas, but still holds partitions") {
		t.Error(text)
	}
}

// The moves of lost nodes' partitions can be cancelled. The nodes that remain then all answer, but lack a quorum.
func TestTheStatusCountsNoReplicasOfLostNodes(t *testing.T) {
	var members []ring.Member
	reports := map[ring.NodeID]*Report{}
	for i, site := range []string{"eu", "eu", "eu", "us", "us", "us"} {
		id := ring.NodeID(i + 1)
		name := fmt.Sprint("n", i+1)
		members = append(members, ring.Member{
			ID: id, Name: name, Client: name + ":6379", Peer: name + ":16379", Weight: 1, Site: site,
		})
		reports[id] = &Report{}
	}
	m, err := ring.NewMap(ring.ClusterID{1}, [32]byte{1}, 3, 16, members...).AtLevel(ring.Level4).
		WithFoundingSites(members)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []struct{ filled, noQuorum int }{{16, 0}, {16, 16}, {0, 16}} {
		m.Members[i].State = ring.Lost
		st := newSurvey(m, reports).sitesStatus()
		eu := st.Sites[0]
		if eu.Filled != want.filled || eu.NoQuorum != want.noQuorum {
			t.Errorf("%d nodes are lost: %+v", i+1, eu)
		}
		const problem = "in the site eu, too few owners of 16 partitions answer"
		if text := st.text(); strings.Contains(text, problem) != (eu.NoQuorum > 0 && !eu.Leaving) {
			t.Errorf("%d nodes are lost: %s", i+1, text)
		}
	}
}

func TestTheStatusExplainsAnIncompleteSite(t *testing.T) {
	six := strings.Fields("n1 n2 n3 n4 n5 n6")
	st := sitesStatus{Partitions: 16, Sites: []siteStatus{
		{Name: "eu", Home: true, Replicas: 3, Members: six, Reachable: 2, Filled: 16, NoQuorum: 13},
		{Name: "us", Replicas: 1, Members: []string{"n7"}, Reachable: 1, Filled: 9},
	}}
	for _, want := range []string{"too few owners of 13 partitions answer", "site us lacks 7 partitions: RING STATUS"} {
		if text := st.text(); !strings.Contains(text, want) {
			t.Errorf("want %q in %s", want, text)
		}
	}
}
