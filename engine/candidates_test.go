package engine

import (
	"testing"

	"shoal/internal/causal"
)

func TestEndedActorsLeaveNoListsOfWaitingRows(t *testing.T) {
	var d deadRows
	d.wait("blocked", causal.Dot{Actor: 1, Seq: 1}, deadLeast)
	for actor := causal.Actor(2); actor < 100; actor++ {
		dot := causal.Dot{Actor: actor, Seq: 1}
		d.wait("deleted", dot, deadLeast)
		if name, _ := d.next(0, causal.FrontierOf(causal.Vector{dot})); name != "deleted" {
			t.Fatalf("the candidate of actor %d is %q", actor, name)
		}
	}
	stable := causal.FrontierOf(causal.Vector{{Actor: 1, Seq: 1}})
	if name, _ := d.next(0, stable); name != "blocked" || len(d.waits) > 2 {
		t.Errorf("the last candidate is %q, and %d lists remain", name, len(d.waits))
	}
}
