package member

import "testing"

func TestADiskIsStalledFromAnOverdueFsyncUntilItHasBeenQuickForAWhile(t *testing.T) {
	changes := 0
	var s DiskStall
	for _, x := range []struct {
		now, running, bytes int64
		stalled             bool
	}{
		{1000, 900, 100, false},
		{9000, 8000, 500 << 20, false},
		{10_000, 1100, 100, true},
		{14_000, 0, 0, true},
		{15_000, 0, 0, false},
	} {
		if s.observe(x.now, x.running, x.bytes) {
			changes++
		}
		if s.Stalled() != x.stalled {
			t.Errorf("%+v: got %v", x, s.Stalled())
		}
	}
	if changes != 2 {
		t.Errorf("%d changes were reported", changes)
	}
}
