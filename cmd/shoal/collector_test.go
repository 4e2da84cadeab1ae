package main

import "testing"

const mib = 1 << 20

func TestHeadroomFollowsWhatACollectionCosts(t *testing.T) {
	for name, c := range map[string]struct {
		heap heap
		want int64
	}{
		"empty":                {heap{live: 2 * mib, scanned: mib}, 32 * mib},
		"strings":              {heap{live: 160 * mib, scanned: 4 * mib}, 32 * mib},
		"many strings":         {heap{live: 8000 * mib, scanned: 4 * mib}, 500 * mib},
		"collections":          {heap{live: 1000 * mib, scanned: 700 * mib}, 700 * mib},
		"large values":         {heap{live: 20 * mib, scanned: 4 * mib, perSecond: 2000 * mib}, 64 * mib},
		"large values in bulk": {heap{live: 1000 * mib, scanned: 4 * mib, perSecond: 2000 * mib}, 250 * mib},
	} {
		// what Go makes of the percentage
		if got := max(c.heap.live, 4*mib) * c.heap.percent() / 100; got > c.want || got < c.want*9/10 {
			t.Errorf("%s: %d MiB of headroom, want %d", name, got/mib, c.want/mib)
		}
	}
}

func TestTheLimitKeepsTheProcessWithinItsSetting(t *testing.T) {
	const code = 40 * mib
	for _, rows := range []int64{16 * mib, 64 * mib, 1 << 30, 64 << 30} {
		full := heap{live: rows + rows/16 + 8*mib, scanned: 8 * mib, overhead: 8*mib + rows/100}
		cache := min(64*mib, max(rows/10, 8*mib))
		if got, most := full.limit(limitsFor(rows, 0))+cache+code, rows*13/10+100e6; got > most {
			t.Errorf("--memory %d MiB: the process may take %d MiB, want at most %d", rows/mib, got/mib, most/mib)
		}
	}
}

func TestTheLimitLeavesRoomAboveAnyLiveHeap(t *testing.T) {
	l := limitsFor(16*mib, 0)
	for live := int64(mib); live < 64<<30; live += live / 2 {
		for _, scanned := range []int64{0, live} {
			h := heap{live: live, scanned: scanned, overhead: 8*mib + live/50}
			if room := h.limit(l)*97/100 - h.overhead - live; room < max(15*mib, live/17, scanned/5) {
				t.Errorf("%+v: only %d bytes may be allocated between collections", h, room)
			}
		}
	}
}

func TestAProcessStaysBelowItsContainersLimit(t *testing.T) {
	for _, live := range []int64{0, 400 * mib, 600 * mib} {
		if got := (heap{live: live}).limit(limitsFor(480*mib, 500*mib)); got != 450*mib {
			t.Errorf("with %d MiB live the limit is %d MiB", live/mib, got/mib)
		}
	}
}
