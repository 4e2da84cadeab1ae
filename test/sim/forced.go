package sim

import (
	"slices"

	"shoal/ring"
)

// In some worlds in which the ring changes, a majority of the members loses its disks in one moment. Nothing can be
// decided any more. An operator has those that are left go on: they start again by a forced map, one after the other,
// while clients go on. What stood only on the lost ones is not held against anybody. Everything else must hold as
// before.

// calamity is where such a world stands.
type calamity struct {
	struck bool
	forced *ring.Map
	after  *ring.Map // which the survivors have until they are told
}

// calamity goes on with it, and reports whether an operator has his hands full.
func (w *World) calamity() bool {
	c := &w.bad
	switch {
	case !c.struck:
		return !w.healing && w.rand.percent(15) && w.strike()
	case c.forced == nil:
		return w.force()
	}
	return w.bringOver()
}

// strike takes the disks of a random majority of the newest map's members. All processes end.
func (w *World) strike() bool {
	m, members := w.newest(), w.members()
	if len(members) < max(2, len(m.Members)) { // one is dead as it is
		return false
	}
	first := w.rand.below(len(members))
	members = slices.Concat(members[first:], members[:first])
	keep := w.rand.between(1, len(members)/2)
	left, lost := members[:keep], members[keep:]
	if !slices.ContainsFunc(left, func(n *node) bool {
		x, _ := m.Member(n.id)
		return x.State != ring.Lost && n.disk.ring != nil
	}) {
		return false
	}
	w.takeDisks(lost)
	return true
}

// takeDisks takes the disks of several nodes at once, whatever stood there alone. All processes end.
func (w *World) takeDisks(lost []*node) {
	w.bad.struck = true
	w.trace("CALAMITY: %d of %d members lose their disks", len(lost), len(w.newest().Members))
	w.oracle.forfeit(lost)
	for _, n := range lost {
		w.oracle.loses(n, newState(w.cfg.q))
	}
	for _, n := range lost {
		w.stop(n, newState(w.cfg.q))
		w.renewIdentity(n)
		w.stats.disks++
		n.disk.replaces = false
		n.member.Name += "-again"
	}
	for _, n := range w.survivors() { // what was on its way from the lost ones is lost, too
		if n.up {
			w.stop(n, nil)
		}
	}
}

// survivors are the nodes that are left of the old cluster.
func (w *World) survivors() (list []*node) {
	for _, n := range w.nodes {
		if m := n.disk.ring; m != nil && m.Knows(n.id) {
			list = append(list, n)
		}
	}
	return list
}

// force makes the map, by the newest one that is left.
func (w *World) force() bool {
	for _, n := range w.survivors() {
		if w.bad.after == nil || n.disk.ring.Epoch > w.bad.after.Epoch {
			w.bad.after = n.disk.ring
		}
	}
	var lost []ring.NodeID
	for _, x := range w.bad.after.Members {
		if w.byID(x.ID) < 0 {
			lost = append(lost, x.ID)
		}
	}
	next, err := w.bad.after.Forced(lost)
	if err != nil {
		w.fail("force: %v", err)
		return true
	}
	w.bad.forced = next
	w.trace("FORCED epoch %d: %s", next.Epoch, w.lists(next))
	return true
}

// bringOver has one survivor begin again with the forced map.
func (w *World) bringOver() bool {
	for _, n := range w.survivors() {
		// who could tell it that it has left is gone
		if w.bad.forced.Succeeds(n.disk.ring) && !w.bad.forced.Knows(n.id) {
			w.endFormerMember(n)
			return true
		}
		if w.bad.forced.Succeeds(n.disk.ring) {
			if n.up {
				w.stop(n, nil)
			}
			w.trace("node %d goes on by the forced map", n.index)
			w.stats.forced++
			n.disk.ring, n.lostTail = w.bad.forced, !bug(InSyncByForcedMap)
			return true
		}
	}
	return false
}

// foreign reports whether two nodes are of different clusters: they never talk.
func foreign(a, b *node) bool {
	return a.disk.ring != nil && b.disk.ring != nil && a.disk.ring.Cluster != b.disk.ring.Cluster
}

// forfeit releases everybody from what stands on none but these nodes, or on one that was to come to the partition
// once, and is not any more: nobody knows that it has something.
func (o *oracle) forfeit(lost []*node) {
	left := slices.DeleteFunc(slices.Clone(o.w.nodes), func(n *node) bool { return slices.Contains(lost, n) })
	m := o.w.newest()
	for _, f := range o.facts {
		if !slices.ContainsFunc(left, func(n *node) bool {
			p := f.op.partition
			known := m.Assigned(p, n.id) || m.WasOwner(p, n.id)
			return known && o.reflects(n.disk.live, f) || f.reaped && n.disk.live[p] != nil && m.Position(p, n.id) >= 0
		}) {
			f.acked, f.shown = false, false
		}
	}
}
