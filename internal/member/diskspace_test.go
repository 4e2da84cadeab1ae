package member

import "testing"

// The state of a nearly full disk rarely flips: it becomes full at once, but clears only after the engine has had free
// space for a while.
func TestADiskAtTheEdgeCountsAsFull(t *testing.T) {
	x := diskSpace{after: 3000}
	changes := 0
	for now := int64(1); now < 60_000; now += 10 {
		if x.update(now, now < 30_000 && now/10%3 != 0) {
			changes++
		}
	}
	if changes != 2 || x.full {
		t.Fatalf("%d changes, and at the end full: %v", changes, x.full)
	}
	if x.update(60_001, false) {
		t.Error("nothing has changed")
	}
}
