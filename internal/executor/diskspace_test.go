package executor

import "testing"

func TestTheWaitAfterAMissedCopyGrowsAndIsBounded(t *testing.T) {
	var m missedCopy
	now := int64(1)
	for _, want := range []int64{4000, 8000, 16_000, 32_000, 60_000, 60_000} {
		m.note(now, 1<<20)
		m.note(now+1000, 1<<20) // a frame during the wait does not prolong it
		if got := m.until - now; got != want {
			t.Fatalf("the wait is %d ms, want %d", got, want)
		}
		now = m.until
	}
	now += longestMissedWait
	m.note(now, 1<<20)
	if m.until-now != firstMissedWait {
		t.Errorf("after a quiet minute, the wait is %d ms", m.until-now)
	}
}
