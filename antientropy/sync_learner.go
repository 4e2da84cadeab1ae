package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// learnerState returns the learner state of this node's replica.
//
// A replica position changes hands as follows. The future owner creates a learner, which takes a full sync and then
// syncs incrementally like an owner, but counts toward no quorum. When it has nearly caught up, a new ring map gives it
// the position, and it syncs again under that map. A map is always delivered before any message that depends on it, so
// every peer that answers has the map too, and the previous holder has stopped serving. The learner is promoted as soon
// as it has every write that was acknowledged under older maps.

func (m *Syncer) learnerState(p ring.Partition) causal.Learner {
	if rep := m.store.Replica(p); rep != nil {
		return rep.Learner
	}
	return causal.NoLearner
}

// isRetired reports whether a replica has every write that was acknowledged while it held its former position.
func (m *Syncer) isRetired(p ring.Partition) bool { return m.learnerState(p) == causal.LearnerRetired }

// peersOf lists the peers to sync a partition from: its owners and former owners. It keeps the state in was for peers
// that remain owners.
func (m *Syncer) peersOf(now int64, p ring.Partition, was []peerSync) (list []peerSync) {
	if !m.ring.Assigned(p, m.cfg.Self) {
		return nil
	}
	for _, o := range m.ring.OwnersOf(p) {
		if o == m.cfg.Self {
			continue
		}
		if i := slices.IndexFunc(was, func(x peerSync) bool { return x.peer == o && !x.retired }); i >= 0 {
			list = append(list, was[i])
			continue
		}
		list = append(list, m.newSync(now, p, o, false))
	}
	if m.ring.Position(p, m.cfg.Self) < 0 {
		return list
	}
	for _, x := range m.ring.Members {
		if x.ID != m.cfg.Self && m.ring.Position(p, x.ID) < 0 &&
			(m.PeerHasRetired(x.ID, p) || m.ring.WasOwner(p, x.ID)) {
			list = append(list, m.newSync(now, p, x.ID, true))
		}
	}
	return list
}

func (m *Syncer) newSync(now int64, p ring.Partition, peer ring.NodeID, retired bool) peerSync {
	site := m.ring.SiteOf(peer)
	return peerSync{partition: p, peer: peer, due: now, retired: retired, site: site, far: site != m.site}
}

// takeOver makes all syncs of a partition due, because this node is now the preferred coordinator and only the other
// owners may have its predecessor's writes. It drops open requests, which may have been answered while the predecessor
// was still writing.
func takeOver(now int64, syncs []peerSync) {
	for i := range syncs {
		e := &syncs[i]
		e.id, e.parked, e.tries, e.due, e.current, e.idle = 0, false, 0, now, false, 0
	}
}

// PeerHasRetired reports whether a peer has announced a retired replica of p.
func (m *Syncer) PeerHasRetired(peer ring.NodeID, p ring.Partition) bool {
	f := m.retiredAt[peer]
	return f != nil && f.Has(p)
}

// onRetired handles a peer's list of retired replicas, which are synced from like those of owners.
func (m *Syncer) onRetired(now int64, from ring.NodeID, msg *wire.Message) {
	f := m.retiredAt[from]
	if f == nil || !f.Apply(msg) || m.ring == nil {
		return
	}
	for i := range m.syncs {
		p := ring.Partition(i)
		if !f.Has(p) || m.ring.Position(p, m.cfg.Self) < 0 || m.ring.Position(p, from) >= 0 {
			continue
		}
		if at := slices.IndexFunc(m.syncs[i], func(e peerSync) bool { return e.peer == from }); at >= 0 {
			m.hurry(now, &m.syncs[i][at]) // the peer waits for the durable clock in the next request
		} else {
			m.syncs[i] = append(m.syncs[i], m.newSync(now, p, from, true))
		}
	}
}

// shouldAsk reports whether to sync from a peer. A non-owner is asked if it holds a retired replica, if it may still
// act as the first owner, or if it might hold a replica and this one is not in sync. A retired local replica is in sync
// only for its former position, not for one that it is given again.
func (m *Syncer) shouldAsk(e *peerSync) bool {
	p := e.partition
	return !e.retired || m.PeerHasRetired(e.peer, p) || m.Succession.isRival(p, e.peer) ||
		!e.noReplica && (!m.inSync[p] || m.isRetired(p))
}

// checkReady queues a learner for promotion to the position that the ring map gives it. Under this map or a later one,
// the learner must have synced from one of:
//
//   - the previous holder of the position, which had stopped serving and was in sync;
//   - enough in-sync holders of the older positions to intersect every quorum;
//   - every current and former holder of a position, except those declared lost.
//
// Those are in its site. The first owner in a site must also have synced from another site.
func (m *Syncer) checkReady(p ring.Partition) {
	if m.learnerState(p) < causal.LearnerReady || m.ring.Position(p, m.cfg.Self) < 0 || slices.Contains(m.ready, p) {
		return
	}
	prior := m.ring.PriorOf(p, m.cfg.Self)
	if prior == m.cfg.Self && m.aloneInSite(p) && !m.syncedFromFar(p) {
		return
	}
	handed := slices.ContainsFunc(m.syncs[p], func(e peerSync) bool {
		return e.peer == prior && e.synced && e.peerInSync
	})
	positions := len(m.nearOwners(p))
	if prior == m.cfg.Self {
		positions-- // the position is new
	}
	if handed || m.coversQuorums(p, positions, m.cfg.W.Lower(m.cfg.R), prior) || m.allDrained(p) {
		m.ready = append(m.ready, p)
	}
}

// syncedFromFar reports whether the replica has synced from an in-sync owner in another site, or from all of them.
func (m *Syncer) syncedFromFar(p ring.Partition) bool {
	inSync := func(e peerSync) bool { return e.far && e.synced && e.peerInSync }
	open := func(e peerSync) bool { return e.far && !e.retired && !e.drained && !m.ring.Lost(e.peer) }
	return slices.ContainsFunc(m.syncs[p], inSync) || !slices.ContainsFunc(m.syncs[p], open)
}

// promote promotes all ready learners together, because each call to SetLearner costs an fsync.
func (m *Syncer) promote(now int64) {
	if len(m.ready) == 0 {
		return
	}
	if err := m.store.SetLearner(causal.NoLearner, m.ready...); err != nil {
		m.ready = m.ready[:0] // the next syncs queue them again
		return
	}
	for _, p := range m.ready {
		m.inSync[p], m.isCurrent[p], m.quietUntil = true, false, 0
		for i := range m.syncs[p] {
			e := &m.syncs[p][i]
			m.close(e)
			e.current, e.idle, e.due = false, 0, now
		}
	}
	m.ready, m.promoted, m.Eager = m.ready[:0], true, true
}

// coversQuorums reports whether the in-sync peers that this replica has synced from intersect every quorum of size w.
// That must hold among the n positions, and also among those plus the given-up positions whose holders still have data.
// prior held one of the n.
func (m *Syncer) coversQuorums(p ring.Partition, n int, w ring.Quorum, prior ring.NodeID) bool {
	all, inSync, inSyncAll := n, 0, 0
	for i := range m.syncs[p] {
		e := &m.syncs[p][i]
		if e.far {
			continue
		}
		held := !e.retired || e.peer == prior
		left := !held && m.ring.LeftBy(p, e.peer) && !e.noReplica
		if left {
			all++
		}
		if !e.synced || !e.peerInSync {
			continue
		}
		if held {
			inSync++
		}
		if held || left {
			inSyncAll++
		}
	}
	return inSync >= n-w.Of(n)+1 && inSyncAll >= all-w.Of(all)+1
}

// allDrained reports whether every current holder of a position, and every predecessor of one, has been drained or
// declared lost. Other sites do not count.
func (m *Syncer) allDrained(p ring.Partition) bool {
	return !slices.ContainsFunc(m.syncs[p], func(e peerSync) bool {
		return !e.drained && !e.far && (!e.retired || m.ring.WasOwner(p, e.peer)) && !m.ring.Lost(e.peer)
	})
}

// dependsOn reports whether a learner needs the rows of a retired replica for its promotion: those of its predecessor,
// or those of another former owner once the owners have nothing more to give.
//
// Invariant: a learner waits only for replicas that it can merge. A retired one offers its rows only to owners that
// serve, so it would wait for the learner in turn.
func (m *Syncer) dependsOn(p ring.Partition, retired ring.NodeID) bool {
	prior := m.ring.PriorOf(p, m.cfg.Self)
	if retired == prior {
		return true
	}
	hasMore := func(e peerSync) bool {
		return (!e.retired || e.peer == prior) && !e.far && !e.drained && !m.ring.Lost(e.peer)
	}
	return m.ring.WasOwner(p, retired) && m.ring.Near(retired, m.cfg.Self) && !slices.Contains(m.ready, p) &&
		!slices.ContainsFunc(m.syncs[p], hasMore)
}

// NearlyCaughtUp reports whether a learner has nearly caught up: on the current connections, its last sync completed
// with the first answer, either from the owner that it replaces or from enough other owners, or from all that are
// not lost. It reports false while another owner is still syncing or awaiting promotion. Other sites count only
// for the first owner in a site, which needs one of their owners.
func (m *Syncer) NearlyCaughtUp(p ring.Partition, from ring.NodeID) bool {
	if m.learnerState(p) < causal.LearnerReady || !m.ring.IsLearner(p, m.cfg.Self) {
		return false
	}
	if m.aloneInSite(p) {
		caughtUp := func(e peerSync) bool { return e.far && e.current && e.caughtUp && m.up[e.peer] }
		holds := func(e peerSync) bool { return !e.retired && !m.ring.Lost(e.peer) }
		return slices.ContainsFunc(m.syncs[p], caughtUp) || !slices.ContainsFunc(m.syncs[p], holds)
	}
	current, handing := 0, false
	for i := range m.syncs[p] {
		e := &m.syncs[p][i]
		if e.retired || e.far || m.ring.Lost(e.peer) { // a lost node may have been awaiting promotion
			continue
		}
		if m.peers.inFullSync != nil && m.peers.inFullSync(p, e.peer) || m.peers.isLearner(p, e.peer) {
			return false
		}
		if e.current && e.caughtUp && m.up[e.peer] {
			current++
			handing = handing || e.peer == from
		}
	}
	owners := m.nearOwners(p)
	n, surviving := len(owners), 0
	for _, id := range owners {
		if !m.ring.Lost(id) {
			surviving++
		}
	}
	return handing || current >= min(n-m.cfg.W.Lower(m.cfg.R).Of(n)+1, surviving)
}

// Awaited returns a current or former owner that a learner still has to sync from, or 0. It prefers an unreachable one.
func (m *Syncer) Awaited(p ring.Partition) (id ring.NodeID) {
	for i := range m.syncs[p] {
		e := &m.syncs[p][i]
		needed := (!e.retired || e.peer == m.ring.PriorOf(p, m.cfg.Self)) && (!e.far || m.aloneInSite(p))
		if !needed || e.synced && e.current && e.caughtUp && m.up[e.peer] {
			continue
		}
		if id == 0 || !m.up[e.peer] {
			id = e.peer
		}
	}
	return id
}

// TakePromoted reports whether a learner was promoted since the last call.
func (m *Syncer) TakePromoted() (some bool) {
	some, m.promoted = m.promoted, false
	return some
}
