package sim

import (
	"slices"

	"shoal/ring"
)

// In some worlds with ring changes, a majority of the members loses its disks at once, so no further map can be
// decided. An operator restarts the survivors one by one with a forced map, while clients continue. Writes that were
// only on the lost nodes are excused. All other checks apply as before.

// majorityLoss is the state of such a world.
type majorityLoss struct {
	struck bool
	forced *ring.Map
	after  *ring.Map // the survivors' map until they get the forced one
}

// stepMajorityLoss takes the next step of the scenario, and reports whether that keeps the operator busy.
func (w *World) stepMajorityLoss() bool {
	c := &w.outage
	switch {
	case !c.struck:
		return !w.healing && w.rand.percent(15) && w.loseMajority()
	case c.forced == nil:
		return w.force()
	}
	return w.restartSurvivor()
}

// loseMajority destroys the disks of a random majority of the newest map's members. All processes stop.
func (w *World) loseMajority() bool {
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

// takeDisks destroys the disks of several nodes at once, even if they hold the only copy of a write. All processes
// stop.
func (w *World) takeDisks(lost []*node) {
	w.outage.struck = true
	w.trace("MAJORITY LOST: %d of %d members lose their disks", len(lost), len(w.newest().Members))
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
	for _, n := range w.survivors() { // frames in flight from the lost nodes are lost too
		if n.up {
			w.stop(n, nil)
		}
	}
}

// survivors returns the remaining nodes of the old cluster.
func (w *World) survivors() (list []*node) {
	for _, n := range w.nodes {
		if m := n.disk.ring; m != nil && m.Knows(n.id) {
			list = append(list, n)
		}
	}
	return list
}

// force builds the forced map from the newest surviving map.
func (w *World) force() bool {
	for _, n := range w.survivors() {
		if w.outage.after == nil || n.disk.ring.Epoch > w.outage.after.Epoch {
			w.outage.after = n.disk.ring
		}
	}
	var lost []ring.NodeID
	for _, x := range w.outage.after.Members {
		if w.byID(x.ID) < 0 {
			lost = append(lost, x.ID)
		}
	}
	next, err := w.outage.after.Forced(lost)
	if err != nil {
		w.fail("force: %v", err)
		return true
	}
	w.outage.forced = next
	w.trace("FORCED epoch %d: %s", next.Epoch, w.lists(next))
	return true
}

// restartSurvivor restarts one survivor with the forced map.
func (w *World) restartSurvivor() bool {
	for _, n := range w.survivors() {
		// The nodes that could tell it that it has left are lost.
		if w.outage.forced.Succeeds(n.disk.ring) && !w.outage.forced.Knows(n.id) {
			w.endFormerMember(n)
			return true
		}
		if w.outage.forced.Succeeds(n.disk.ring) {
			if n.up {
				w.stop(n, nil)
			}
			w.trace("node %d goes on by the forced map", n.index)
			w.stats.forced++
			n.disk.ring, n.lostTail = w.outage.forced, !bug(InSyncByForcedMap)
			return true
		}
	}
	return false
}

// foreign reports whether two nodes belong to different clusters, which never communicate.
func foreign(a, b *node) bool {
	return a.disk.ring != nil && b.disk.ring != nil && a.disk.ring.Cluster != b.disk.ring.Cluster
}

// forfeit withdraws the guarantee for writes that are only on these nodes. It does the same for writes on a learner
// whose move was cancelled, because no other node knows that it has data. A site that keeps no copy of a write must
// get it back, but may answer reads before that.
func (o *oracle) forfeit(lost []*node) {
	left := slices.DeleteFunc(slices.Clone(o.w.nodes), func(n *node) bool { return slices.Contains(lost, n) })
	m := o.w.newest()
	for _, f := range o.facts {
		keeps := func(n *node) bool {
			p := f.op.partition
			known := m.Assigned(p, n.id) || m.WasOwner(p, n.id)
			return known && o.reflects(n.disk.live, f) ||
				f.collected && n.disk.live[p] != nil && m.Position(p, n.id) >= 0
		}
		if !slices.ContainsFunc(left, keeps) {
			f.acked, f.shown = false, false
		}
		for site := range o.w.cfg.sites {
			f.goneFrom[site] = !slices.ContainsFunc(left, func(n *node) bool { return n.site() == site && keeps(n) })
		}
	}
}
