package tcp

import (
	"testing"
	"time"
)

// fillLink offers bytes to a link through a window, and returns the longest wait behind them after the first seconds
// and the bytes that were refused. Rates are per second.
func fillLink(w *window, offered, capacity uint64) (longest time.Duration, refused uint64) {
	var sent, received uint64
	for step := range time.Duration(120) {
		taken := min(offered/4, received+w.size-min(sent, received+w.size))
		sent += taken
		if step > 60 {
			longest = max(longest, time.Duration(sent-received)*time.Second/time.Duration(capacity))
			refused += offered/4 - taken
		}
		received = min(sent, received+capacity/4)
		w.onReceipt(step*time.Second/4, sent, received)
	}
	return longest, refused
}

func TestAWindowKeepsTheWaitOnAFullLinkShort(t *testing.T) {
	for _, offered := range []uint64{220_000, 400_000, 50_000_000} {
		if longest, _ := fillLink(new(newWindow(1)), offered, 200_000); longest > 750*time.Millisecond {
			t.Errorf("at %d bytes a second, a frame waits for %v", offered, longest)
		}
	}
}

func TestConnectionsThatShareAFullLinkKeepTheWaitShort(t *testing.T) {
	const connections = 16
	longest, _ := fillLink(new(newWindow(connections)), 400_000/connections, 100_000/connections)
	if longest > 750*time.Millisecond {
		t.Errorf("a frame waits for %v", longest)
	}
}

func TestAWindowGrowsToAFastLink(t *testing.T) {
	w := newWindow(16)
	w.size = w.least
	if _, refused := fillLink(&w, 50_000_000, 100_000_000); refused > 0 {
		t.Errorf("%d bytes were refused", refused)
	}
}
