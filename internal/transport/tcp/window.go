package tcp

import "time"

// The bounds of the windows of all connections to one peer together, in bytes.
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
	least, first uint64 // its shares of minWindow and firstWindow

	size   uint64
	proven uint64 // the part of size that the link has been seen to carry

	// The current period:
	began    time.Duration
	received uint64 // before it
	standing uint64 // the fewest bytes that were on their way at any receipt; a lost segment delays only some
}

// newWindow returns the window of one of several connections, which share the link.
func newWindow(connections int) window {
	n := uint64(connections)
	return window{least: minWindow / n, first: firstWindow / n, size: firstWindow / n}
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
	case w.standing > max(carried, w.least): // a queue has stood for the whole period, so the link is full
		w.size = max(carried, w.least)
	case carried > w.size:
		w.size = carried
	case carried < w.size/2 && w.size < w.first: // the link is not full, and may have recovered
		w.size = min(w.size+w.size/8, w.first)
	}
	w.proven = min(max(w.proven, carried), w.size)
	w.began, w.received, w.standing = now, received, sent-received
}
