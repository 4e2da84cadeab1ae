package tcp

import "time"

// The bounds of a window, in bytes.
const (
	minWindow   = 32 << 10
	firstWindow = 1 << 20
)

const (
	windowPeriod = time.Second
	// windowHolds is the traffic that a window allows on a full link. It includes the round trip, and leaves a command
	// that is queued behind it time to return within the default timeout.
	windowHolds = 500 * time.Millisecond
)

// window estimates, from a peer's receipts, how many bytes may be on their way to it. Receipts also cover what waits in
// the socket, in routers and in proxies, which the length of the outbox does not show.
type window struct {
	size   uint64
	proven uint64 // the part of size that the link has been seen to carry

	// The current period:
	began    time.Duration
	received uint64 // before it
	standing uint64 // the fewest bytes that were on their way at any receipt; a lost segment delays only some
}

// onReceipt is given the time since the connection began, and the bytes that have been sent and received until then.
func (w *window) onReceipt(now time.Duration, sent, received uint64) {
	w.standing = min(w.standing, sent-received)
	elapsed := now - w.began
	if elapsed < windowPeriod {
		return
	}
	carried := uint64(float64(received-w.received) * windowHolds.Seconds() / elapsed.Seconds())
	switch {
	case w.standing > max(carried, minWindow): // a queue has stood for the whole period, so the link is full
		w.size = max(carried, minWindow)
	case carried > w.size:
		w.size = carried
	case carried < w.size/2 && w.size < firstWindow: // the link is not full, and may have recovered
		w.size = min(w.size+w.size/8, firstWindow)
	}
	w.proven = min(max(w.proven, carried), w.size)
	w.began, w.received, w.standing = now, received, sent-received
}
