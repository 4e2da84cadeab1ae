package executor

import "testing"

func TestABusyPeerCountsAsDemand(t *testing.T) {
	var owner, newcomer demand
	now, commands := int64(0), int64(0)
	for _, phase := range []struct {
		what  string
		every int64 // ms between two commands at the owner
		minds bool
	}{
		{"somebody watches", 100, false},
		{"an application runs", 2, true},
		{"it has ended", 100, false},
	} {
		minds := false
		for range 1000 {
			now++
			if now%phase.every == 0 {
				commands++
			}
			owner.observe(now, commands)
			if owner.busy {
				newcomer.peerIsBusy(now)
			}
			minds = newcomer.observe(now, 0)
			if newcomer.busy {
				t.Fatalf("%s: the newcomer repeats what it has heard: the two would keep each other slow", phase.what)
			}
		}
		if minds != phase.minds {
			t.Errorf("%s: the newcomer minds clients: %v", phase.what, minds)
		}
	}
}
