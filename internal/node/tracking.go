package node

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// An owner of a key stores every write to it: its own, the copies of others', and what it missed and takes back. So
// clients of this node that keep values (CLIENT TRACKING) are told when the store is written to. While an owner may
// miss writes, since it cannot reach another one or has not caught up, nothing that it answers may be kept.

// changes are those of this tick, while clients track.
type changes struct {
	list  []resp.Change
	all   bool   // any key may have changed
	hears []bool // by partition: whether this node heard of each write when last looked at
	on    func() bool
	by    func() int64
}

// Put stores a row and notes that it changed: clients may keep its value, or wait for it.
func (s *store) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	s.Store.Put(ref, row, dots)
	s.written(ref.Key)
	if s.changes.on() {
		s.changes.list = append(s.changes.list, resp.Change{Key: slices.Clone(ref.Key), By: s.changes.by()})
	}
}

// Flush drops what a partition holds.
func (s *store) Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.Store.Flush(p, dot, dropped)
	s.changes.all = true
}

// tellChanges tells the clients of this node what has changed in this tick. The lock is held.
func (r *relay) tellChanges() {
	x := r.n.store.changes
	if r.n.server.Tracks() {
		for _, ref := range r.n.mu.Collector.Ended() {
			x.list = append(x.list, resp.Change{Key: ref.Key})
		}
		if x.all {
			r.n.server.ChangedAll()
		} else if len(x.list) > 0 {
			r.n.server.Changed(x.list)
		}
	}
	clear(x.list)
	x.list, x.all = x.list[:0], false
}

// hears reports whether this node stores each write to a partition, a moment after it was acknowledged at the latest.
// The lock is held.
func (r *relay) hears(p ring.Partition) bool {
	rep := r.n.store.Replica(p)
	if rep == nil || rep.Syncing || r.n.mu.Full() || r.n.mu.ring.Position(p, r.n.id.Node) < 0 ||
		!r.n.mu.Syncer.InSync(p) ||
		!r.n.mu.Syncer.Current(p) {
		return false
	}
	return !slices.ContainsFunc(r.n.mu.ring.OwnersOf(p), func(o ring.NodeID) bool {
		return o != r.n.id.Node && !r.n.mu.Linked(o)
	})
}

// listenForChanges tells all clients that everything may have changed if this node has begun to miss writes. The lock
// is held.
func (r *relay) listenForChanges() {
	x := r.n.store.changes
	if r.n.mu.ring == nil || !x.on() {
		x.hears = nil
		return
	}
	if len(x.hears) != r.n.mu.ring.Q {
		x.hears = make([]bool, r.n.mu.ring.Q)
	}
	for p := range x.hears {
		now := r.hears(ring.Partition(p))
		x.all = x.all || x.hears[p] && !now
		x.hears[p] = now
	}
}

// Unheard: see resp.Relay.
func (r *relay) Unheard(keys [][]byte) (unheard [][]byte) {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	if r.n.mu.ring == nil {
		return keys
	}
	if len(r.n.store.changes.hears) != r.n.mu.ring.Q {
		r.listenForChanges()
	}
	for _, key := range keys {
		p := r.n.mu.ring.PartitionOfSlot(ring.SlotOf(key))
		if hears := r.hears(p); !hears {
			unheard = append(unheard, key)
		} else if len(r.n.store.changes.hears) > 0 {
			r.n.store.changes.hears[p] = true
		}
	}
	return unheard
}
