package strong

import (
	"slices"

	"shoal/internal/binread"
	"shoal/ring"
)

// A replica invalidates the keys that its node's clients cache when it applies an entry. A follower does that after the
// leader has answered, so a client could write a key and then read the old value from its cache. While a node's clients
// cache keys, the leader therefore tells it of each commit at once, and its replies wait for its own replica.

// heldReply is a local client's request that has ended, and waits for the local replica to apply request.applied.
type heldReply struct {
	request *request
	until   int64
}

// Times in ms.
const (
	holdAtMost     = 200    // after which all cached keys are invalidated instead
	cachingLingers = 10_000 // so that a client that reconnects gets no invalidations for its earlier writes
)

// SetCaching sets whether any client of this node caches keys. The driver calls it in every tick.
func (m *Machine) SetCaching(now int64, caching bool) {
	if caching {
		m.cachingUntil = now + cachingLingers
	}
	if e := m.env; e.caching != (now < m.cachingUntil) {
		e.caching, e.touched = !e.caching, e.touched|m.active
	}
}

// caches reports whether a peer's clients cache keys of a database.
func (e *env) caches(peer ring.NodeID, db int) bool {
	a := e.advertOf(peer, db)
	return a != nil && a.caching
}

// release settles a request as the leader, whose replica has applied all that the results depend on.
func (e *env) release(r *request, applied uint64) {
	if r.from != 0 && !r.ended && e.caches(r.from, r.db) {
		e.send(r.from, appendNumbers(newMessage(msgApplied, r.db, 0, 0), r.token, applied))
	}
	e.settle(r)
}

func (r *router) onApplied(from ring.NodeID, body *binread.Reader) {
	if f := r.forwarded.find(body.Uvarint()); f != nil && f.to == from {
		f.request.applied = body.Uvarint()
	}
}

// releaseReplies delivers the held replies of a database, as far as the local replica allows. It may be nil.
func (r *router) releaseReplies(db int, local *replica) {
	r.held[db] = slices.DeleteFunc(r.held[db], func(h heldReply) bool {
		if needed := h.request.applied; local != nil && local.disk.state.index < needed {
			if needed <= local.disk.last && r.now < h.until {
				return false
			}
			r.effects.Unsettled |= ring.OneDatabase(db)
		}
		h.request.reply(&r.effects, r.stats)
		return true
	})
}
