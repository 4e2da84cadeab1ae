package admin

import (
	"strings"
	"testing"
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
