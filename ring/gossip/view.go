package gossip

import (
	"cmp"
	"slices"
	"sync"

	"shoal/ring"
)

// view holds the nodes that seem alive, and the changes that the callbacks have not seen yet: at most one per node, the
// newest.
type view struct {
	self ring.NodeID
	wake chan struct{} // signals a change

	mu       sync.Mutex
	members  map[ring.NodeID]Member
	changed  []ring.NodeID // the nodes whose state changed, in order, without duplicates
	notified map[ring.NodeID]Member
}

func newView(self ring.NodeID) *view {
	return &view{
		self: self, wake: make(chan struct{}, 1),
		members:  make(map[ring.NodeID]Member),
		notified: make(map[ring.NodeID]Member),
	}
}

func (v *view) alive(m Member) {
	v.change(m.ID, func() { v.members[m.ID] = m })
}

func (v *view) dead(id ring.NodeID) {
	v.change(id, func() { delete(v.members, id) })
}

func (v *view) change(id ring.NodeID, f func()) {
	v.mu.Lock()
	f()
	if id != v.self && !slices.Contains(v.changed, id) {
		v.changed = append(v.changed, id)
	}
	v.mu.Unlock()
	select {
	case v.wake <- struct{}{}:
	default:
	}
}

// full reports whether adding id would exceed maxMembers.
func (v *view) full(id ring.NodeID) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	_, known := v.members[id]
	return !known && len(v.members) >= maxMembers
}

// next returns the oldest pending change. ok is false if there is none.
func (v *view) next() (m Member, alive, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for len(v.changed) > 0 {
		id := v.changed[0]
		v.changed = v.changed[1:]
		now, isAlive := v.members[id]
		before, wasAlive := v.notified[id]
		switch {
		case isAlive && !(wasAlive && before.Meta == now.Meta):
			v.notified[id] = now
			return now, true, true
		case !isAlive && wasAlive:
			delete(v.notified, id)
			return before, false, true
		}
	}
	return Member{}, false, false
}

// list returns the members sorted by id.
func (v *view) list() []Member {
	v.mu.Lock()
	defer v.mu.Unlock()
	out := make([]Member, 0, len(v.members))
	for _, m := range v.members {
		out = append(out, m)
	}
	slices.SortFunc(out, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return out
}
