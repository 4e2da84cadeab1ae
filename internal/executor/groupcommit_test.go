package executor

import "testing"

// A lone client rarely yields. After a tick with several parts, the next few ticks yield.
func TestTicksYieldOnlyWhileOthersJoin(t *testing.T) {
	var g groupCommit
	tick := func(joins int) (waited bool) {
		g.joins = joins
		waited = g.expected()
		g.ended()
		return waited
	}
	waits := 0
	for range 10 * groupProbe {
		if tick(1) {
			waits++
		}
	}
	if waits != 10 {
		t.Errorf("alone, %d ticks of %d waited", waits, 10*groupProbe)
	}
	tick(2)
	for i := range groupLasts {
		if !tick(1) {
			t.Errorf("tick %d after a shared one did not wait", i)
		}
	}
	for range 100 {
		tick(3)
		if !tick(3) {
			t.Fatal("among others a tick did not wait")
		}
	}
}
