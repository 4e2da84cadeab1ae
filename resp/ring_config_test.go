package resp

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"shoal/ring"
)

func TestATakeoverExcusesOnlyTheFailuresOfTheHomeSite(t *testing.T) {
	var members []ring.Member
	for i, site := range []string{"eu", "eu", "us"} {
		name := fmt.Sprint("n", i+1)
		members = append(members, ring.Member{
			ID: ring.NodeID(i + 1), Name: name, Client: name + ":6379", Peer: name + ":16379", Weight: 1, Site: site,
		})
	}
	m, err := ring.NewMap(ring.ClusterID{1}, [32]byte{1}, 1, 16, members...).AtLevel(ring.Level4).
		WithFoundingSites(members)
	if err != nil {
		t.Fatal(err)
	}
	away := errors.New("no answer")
	results := []ConfigResult{{Node: "n1"}, {Node: "n2", Err: away}, {Node: "n3", Err: away}}
	for parameter, want := range map[string][]string{SiteTakeover: {"n1", "n3"}, "timeout": {"n1", "n2", "n3"}} {
		var got []string
		for _, r := range excuseHomeSite(m, []string{parameter, "1"}, slices.Clone(results)) {
			got = append(got, r.Node)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the results of %v count, want %v", parameter, got, want)
		}
	}
}
