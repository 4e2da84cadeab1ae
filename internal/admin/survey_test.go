package admin

import (
	"strings"
	"testing"

	"shoal/ring"
)

// A cancelled join, or a removal under an earlier release, can leave owner lists shorter than an unchanged N.
func TestStatusCountsPartitionsWithTooFewReplicas(t *testing.T) {
	m := threeMembers()
	status := func() string {
		s := newSurvey(m, map[ring.NodeID]*Report{1: {}, 2: {}, 3: {}})
		return s.status(func(ring.NodeID) bool { return true }).text()
	}
	m.Owners[0] = []ring.NodeID{1, 2}
	if got := status(); !strings.Contains(got, "settled, but RING COMMIT must still add replicas to 1 partition\n") {
		t.Errorf("with a short list:\n%s", got)
	}
	if short := shortPartitions(m.Planned(nil)); short != 0 {
		t.Errorf("%d partitions are short after a commit", short)
	}
	m.Members = m.Members[:2]
	m.Owners[1] = []ring.NodeID{2, 1}
	if got := status(); !strings.Contains(got, "settled\n") {
		t.Errorf("with fewer than N members:\n%s", got)
	}
}
