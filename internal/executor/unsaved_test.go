package executor

import "testing"

func TestWritesSinceAnEarlierTime(t *testing.T) {
	const end = 3_600_000
	var h writeHistory
	for now := int64(1); now <= end; now++ { // one write in each ms
		h.total++
		h.mark(now)
	}
	if len(h.marks) > maxMarks {
		t.Errorf("%d marks are kept", len(h.marks))
	}
	for _, want := range []int64{end, 600_000, 5000, 3, 0} {
		if got := h.since(end + 1 - want); got < want || got > want+want/markSpread {
			t.Errorf("got %d writes, want %d", got, want)
		}
	}
	for now := int64(end + 1); now <= 2*end; now++ {
		h.total++
		h.mark(now)
	}
	if got := h.since(end + 1); got != end {
		t.Errorf("got %d writes since a time that was asked about before, want %d", got, end)
	}
}
