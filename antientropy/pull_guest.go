package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// How a place of a partition changes hands. The node that is to have it makes a guest, which is filled and then pulls
// as an owner does, and counts for nothing. When it has nearly all, the map gives it the place. From then on it pulls
// again, by that map: whoever answers has the map as well, since a map goes before anything that is said by it, so that
// the old holder has stopped. The guest acts for the place as soon as everything is here that was acknowledged by older
// maps.

func (m *Syncer) guest(p ring.Partition) causal.Learner {
	if rep := m.store.Replica(p); rep != nil {
		return rep.Learner
	}
	return causal.NoLearner
}

// former reports whether a replica has all that was acknowledged with the place that it had.
func (m *Syncer) former(p ring.Partition) bool { return m.guest(p) == causal.LearnerRetired }

// peersOf lists whom a partition is pulled from: its owners, and who had a place before. With an owner that was one
// before it goes on as it was.
func (m *Syncer) peersOf(now int64, p ring.Partition, was []pull) (list []pull) {
	if !m.ring.Concerns(p, m.cfg.Self) {
		return nil
	}
	for _, o := range m.ring.OwnersOf(p) {
		if o == m.cfg.Self {
			continue
		}
		if i := slices.IndexFunc(was, func(x pull) bool { return x.peer == o && !x.extra }); i >= 0 {
			list = append(list, was[i])
			continue
		}
		list = append(list, pull{partition: p, peer: o, due: now})
	}
	if m.ring.Position(p, m.cfg.Self) < 0 {
		return list
	}
	for _, x := range m.ring.Members {
		if x.ID != m.cfg.Self && m.ring.Position(p, x.ID) < 0 && (m.Holds(x.ID, p) || m.ring.Gave(p, x.ID)) {
			list = append(list, pull{partition: p, peer: x.ID, due: now, extra: true})
		}
	}
	return list
}

// lead makes all pulls of a partition due: this node is to coordinate from now on, and what the one before it has
// written the others may have alone. What they were asked before the map came they may have answered while that one
// still wrote.
func lead(now int64, pulls []pull) {
	for i := range pulls {
		e := &pulls[i]
		e.id, e.parked, e.tries, e.due, e.current, e.quiet = 0, false, 0, now, false, 0
	}
}

// Holds reports whether a peer has a replica without a place, as it said.
func (m *Syncer) Holds(peer ring.NodeID, p ring.Partition) bool {
	f := m.theirs[peer]
	return f != nil && f.Has(p)
}

// onFormer takes in which replicas a peer holds that nobody acts for any more: what they have is pulled like an
// owner's.
func (m *Syncer) onFormer(now int64, from ring.NodeID, it *wire.Item) {
	f := m.theirs[from]
	if f == nil || !f.Take(it) || m.ring == nil {
		return
	}
	for i := range m.pulls {
		p := ring.Partition(i)
		if !f.Has(p) || m.ring.Position(p, m.cfg.Self) < 0 || m.ring.Position(p, from) >= 0 {
			continue
		}
		if !slices.ContainsFunc(m.pulls[i], func(e pull) bool { return e.peer == from }) {
			m.pulls[i] = append(m.pulls[i], pull{partition: p, peer: from, due: now, extra: true})
		}
	}
}

// worth reports whether a peer is asked: one that is no owner if it holds something, or may while this replica has not
// all that it should. A former replica is whole by the place that it had, not by one that it is given again.
func (m *Syncer) worth(e *pull) bool {
	p := e.partition
	return !e.extra || m.Holds(e.peer, p) || !e.none && (!m.whole[p] || m.former(p))
}

// arrive notes a guest that may take the place which the map gives it. It has pulled, by this map or a later one,
//
//   - from who held the place before, which had stopped by then and had lost nothing since it held the place;
//   - or from so many whole holders of the older places that every quorum had one of them;
//   - or from everybody who has, or had, a place, but for those who are lost.
func (m *Syncer) arrive(p ring.Partition) {
	if m.guest(p) < causal.LearnerReady || m.ring.Position(p, m.cfg.Self) < 0 || slices.Contains(m.ready, p) {
		return
	}
	prior := m.ring.PriorOf(p, m.cfg.Self)
	handed := slices.ContainsFunc(m.pulls[p], func(e pull) bool { return e.peer == prior && e.pulled && e.sound })
	places := len(m.ring.OwnersOf(p))
	if prior == m.cfg.Self {
		places-- // the list got longer
	}
	if handed || m.heard(p, places, min(m.cfg.W, m.cfg.R), prior) || m.toldAll(p) {
		m.ready = append(m.ready, p)
	}
}

// seat lets the guests that are ready take their places, together, since each time costs an fsync.
func (m *Syncer) seat(now int64) {
	if len(m.ready) == 0 {
		return
	}
	if err := m.store.Host(causal.NoLearner, m.ready...); err != nil {
		m.ready = m.ready[:0] // the next pulls find them again
		return
	}
	for _, p := range m.ready {
		m.whole[p] = true
		for i := range m.pulls[p] {
			e := &m.pulls[p][i]
			m.close(e)
			e.current, e.quiet, e.due = false, 0, now
		}
	}
	m.ready, m.seated, m.Eager = m.ready[:0], true, true
}

// heard reports whether so many whole holders have told everything that each quorum of w had one of them: of n places,
// and also of those together with the places that were given up, as long as their holders have something. prior held
// one of the n.
func (m *Syncer) heard(p ring.Partition, n, w int, prior ring.NodeID) bool {
	all, sound, soundAll := n, 0, 0
	for i := range m.pulls[p] {
		e := &m.pulls[p][i]
		held := !e.extra || e.peer == prior
		left := !held && m.ring.LeftBy(p, e.peer) && !e.none
		if left {
			all++
		}
		if !e.pulled || !e.sound {
			continue
		}
		if held {
			sound++
		}
		if held || left {
			soundAll++
		}
	}
	return sound >= n-min(w, n)+1 && soundAll >= all-min(w, all)+1
}

// toldAll reports whether everybody has told everything who has a place of the partition, or had one before its present
// owner.
func (m *Syncer) toldAll(p ring.Partition) bool {
	return !slices.ContainsFunc(m.pulls[p], func(e pull) bool {
		return !e.told && (!e.extra || m.ring.Gave(p, e.peer)) && !m.ring.Lost(e.peer)
	})
}

// Near reports whether a guest has, or nearly has, what the owners have: in the connections that stand its last pull
// from whose place it is to take, or from enough others, ended with the first answer. Nobody else may be just taking a
// place.
func (m *Syncer) Near(p ring.Partition, from ring.NodeID) bool {
	if m.guest(p) < causal.LearnerReady || !m.ring.Coming(p, m.cfg.Self) {
		return false
	}
	current, handing := 0, false
	for i := range m.pulls[p] {
		e := &m.pulls[p][i]
		if e.extra || m.ring.Lost(e.peer) { // who is lost may have been just taking one
			continue
		}
		if m.lives.filling != nil && m.lives.filling(p, e.peer) || m.lives.guest(p, e.peer) {
			return false
		}
		if e.current && e.close && m.up[e.peer] {
			current++
			handing = handing || e.peer == from
		}
	}
	owners := m.ring.OwnersOf(p)
	if !slices.ContainsFunc(owners, func(id ring.NodeID) bool { return !m.ring.Lost(id) }) { // nobody is left to hear
		return true
	}
	n := len(owners)
	return handing || current >= n-min(m.cfg.W, m.cfg.R, n)+1
}

// Awaited is an owner, or a former one, whose word a guest lacks; 0: none. One that cannot be reached comes first.
func (m *Syncer) Awaited(p ring.Partition) (id ring.NodeID) {
	for i := range m.pulls[p] {
		e := &m.pulls[p][i]
		if e.extra && e.peer != m.ring.PriorOf(p, m.cfg.Self) || e.pulled && e.current && e.close && m.up[e.peer] {
			continue
		}
		if id == 0 || !m.up[e.peer] {
			id = e.peer
		}
	}
	return id
}

// TakePromoted reports whether guests have taken their places since it was called last.
func (m *Syncer) TakePromoted() (some bool) {
	some, m.seated = m.seated, false
	return some
}
