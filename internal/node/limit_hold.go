package node

import (
	"sync"
	"sync/atomic"
	"time"

	"shoal/ring"
)

// limitHoldTime is the longest wait for the settings of members that may be down.
const limitHoldTime = 5 * time.Second

// limitHold suspends maxmemory on a node of a standalone cluster that may have missed a CONFIG SET, because it has just
// started or had no peer. By an outdated limit or policy, it would have the whole cluster evict keys.
type limitHold struct {
	self    ring.NodeID
	changed func() // called without the lock, after held has changed

	held atomic.Bool

	mu        sync.Mutex
	connected int
	unheard   map[ring.NodeID]bool // members whose settings have not arrived since the hold began
	until     time.Time
}

// update runs f under the lock, and then starts or ends the hold.
func (h *limitHold) update(f func()) {
	h.mu.Lock()
	f()
	held := len(h.unheard) > 0 && time.Now().Before(h.until)
	changed := h.held.Swap(held) != held
	h.mu.Unlock()
	if changed {
		h.changed()
	}
}

// awaitMembers begins a hold, if the cluster shares its settings. The lock is held.
func (h *limitHold) awaitMembers(m *ring.Map) {
	if !m.IsStandalone() {
		return
	}
	h.unheard, h.until = map[ring.NodeID]bool{}, time.Now().Add(limitHoldTime)
	for _, x := range m.Members {
		if x.ID != h.self && x.State != ring.Lost {
			h.unheard[x.ID] = true
		}
	}
}

// started must be called before the executors get their first ring map.
func (h *limitHold) started(m *ring.Map) { h.update(func() { h.awaitMembers(m) }) }

// peerUp must be called before the executors learn of the connection. m is nil until the node has a ring map.
func (h *limitHold) peerUp(m *ring.Map) {
	h.update(func() {
		h.connected++
		if h.connected == 1 {
			h.awaitMembers(m)
		}
	})
}

func (h *limitHold) peerDown() { h.update(func() { h.connected-- }) }

// learned records that a member's settings have been applied.
func (h *limitHold) learned(from ring.NodeID) { h.update(func() { delete(h.unheard, from) }) }

// expire ends a hold whose time is up.
func (h *limitHold) expire() { h.update(func() {}) }
