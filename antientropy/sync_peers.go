package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Clocks gives access to the clocks of this node's replicas.
type Clocks interface {
	Replica(p ring.Partition) *causal.Replica
	// Durable returns the replica's clock as of the last fsync, which is never ahead of what survives a power failure,
	// or nil if there is no replica. The result is valid until the next call.
	Durable(p ring.Partition) *causal.Clock
	// Full reports whether the disk is full, in which case nothing may be written.
	Full() bool
}

// PeerClocks holds, for the other owners of this node's partitions, each replica's current actor ID and the last
// durable clock reported under it. It is kept in memory only. Entries survive a disconnection, because what was durable
// stays durable.
type PeerClocks struct {
	self       ring.NodeID
	store      Clocks
	ring       *ring.Map
	known      [][]peerClock // by partition
	inFullSync func(ring.Partition, ring.NodeID) bool
	up         map[ring.NodeID]bool
	retired    map[ring.Partition][]causal.Actor // actors that the Retirer has retired since startup
}

type peerClock struct {
	peer    ring.NodeID
	actor   causal.Actor
	durable causal.Clock
	whole   uint64 // digest of the last complete clock in a report under this actor ID; 0: none
	learner bool   // the peer has not been promoted yet
}

func newPeerClocks(self ring.NodeID, store Clocks) *PeerClocks {
	return &PeerClocks{self: self, store: store, retired: map[ring.Partition][]causal.Actor{}}
}

// SyncingIf sets the function that reports whether a peer's replica is in a full sync. nil means that none is.
func (m *PeerClocks) SyncingIf(inFullSync func(ring.Partition, ring.NodeID) bool) {
	m.inFullSync = inFullSync
}

func (m *PeerClocks) install(r *ring.Map) {
	known := make([][]peerClock, r.Q)
	for i := range known {
		if i < len(m.known) {
			known[i] = slices.DeleteFunc(m.known[i], func(x peerClock) bool {
				return !r.Assigned(ring.Partition(i), x.peer)
			})
		}
	}
	m.ring, m.known = r, known
}

// Heard records what a peer reported about its replica on the current connection. Under the same actor ID only a larger
// clock is accepted. A new actor ID replaces the entry even with a smaller clock, because the peer's disk may have been
// rolled back.
func (m *PeerClocks) Heard(
	p ring.Partition, peer ring.NodeID, actor causal.Actor, durable *causal.Clock, learner bool,
) {
	if m.ring == nil || int(p) >= len(m.known) || peer == m.self || !m.ring.Assigned(p, peer) || actor == 0 ||
		durable == nil {
		return
	}
	x := m.of(p, peer)
	if x != nil {
		x.learner = learner
	}
	switch {
	case x == nil:
		m.known[p] = append(m.known[p], peerClock{peer: peer, actor: actor, durable: durable.Clone(), learner: learner})
		x = m.of(p, peer)
	case x.actor != actor:
		x.actor, x.durable, x.whole = actor, durable.Clone(), 0
	case durable.Covers(&x.durable) && !x.durable.Covers(durable):
		x.durable = durable.Clone()
	}
	m.sharePast(p, x)
}

// reported records a clock of a report, and returns the peer's durable clock. The result is nil if the report has only
// the recent part of a clock whose rest this node did not receive.
func (m *PeerClocks) reported(peer ring.NodeID, c *wire.DurableClock) *causal.Clock {
	if c.Since == 0 {
		m.Heard(c.Partition, peer, c.Actor, &c.Clock, false)
	}
	if int(c.Partition) >= len(m.known) {
		return nil
	}
	x := m.of(c.Partition, peer)
	switch {
	case x == nil || x.actor != c.Actor:
		return nil
	case c.Since == 0:
		x.whole = c.Clock.Digest()
		return &c.Clock
	case c.Since != x.whole:
		return nil
	}
	x.learner = false
	x.durable.Union(&c.Clock)
	m.sharePast(c.Partition, x)
	return &x.durable
}

// sharePast keeps the comparison of a peer's clock with the local ones cheap.
func (m *PeerClocks) sharePast(p ring.Partition, x *peerClock) {
	if rep := m.store.Replica(p); rep != nil {
		x.durable.AdoptPast(&rep.Clock)
	}
}

// ownerDown reports whether an owner of a partition is unreachable.
func (m *PeerClocks) ownerDown(p ring.Partition) bool {
	return slices.ContainsFunc(m.ring.OwnersOf(p), func(o ring.NodeID) bool { return o != m.self && !m.up[o] })
}

func (m *PeerClocks) of(p ring.Partition, peer ring.NodeID) *peerClock {
	for i := range m.known[p] {
		if x := &m.known[p][i]; x.peer == peer {
			return x
		}
	}
	return nil
}

// Known reports whether every other owner of a partition has been heard from since startup.
func (m *PeerClocks) Known(p ring.Partition) bool {
	if m.ring == nil || int(p) >= len(m.known) {
		return false
	}
	for _, o := range m.ring.OwnersOf(p) {
		if o != m.self && m.of(p, o) == nil {
			return false
		}
	}
	return true
}

// isLearner reports whether an owner has said that it is not promoted yet.
func (m *PeerClocks) isLearner(p ring.Partition, o ring.NodeID) bool {
	x := m.of(p, o)
	return x != nil && x.learner
}

// Serves reports whether an owner has confirmed that it serves its replica position.
func (m *PeerClocks) Serves(p ring.Partition, o ring.NodeID) bool {
	return m.of(p, o) != nil && !m.isLearner(p, o) && !(m.inFullSync != nil && m.inFullSync(p, o))
}

// Current reports whether a is the current actor ID of this node's replica or, as far as known, of a peer's.
func (m *PeerClocks) Current(p ring.Partition, a causal.Actor) bool {
	if rep := m.store.Replica(p); rep != nil && rep.ActorID == a {
		return true
	}
	return int(p) < len(m.known) && slices.ContainsFunc(m.known[p], func(x peerClock) bool { return x.actor == a })
}

// currentActors returns the actor IDs for which Current is true.
func (m *PeerClocks) currentActors(p ring.Partition) []causal.Actor {
	list := []causal.Actor{m.store.Replica(p).ActorID}
	for i := range m.known[p] {
		list = append(list, m.known[p][i].actor)
	}
	return list
}

// maxRetired bounds the retired actors remembered per partition. A forgotten actor is retired again.
const maxRetired = 1024

// noteRetired records that the replica has every dot of an actor that any member had.
func (m *PeerClocks) noteRetired(p ring.Partition, a causal.Actor) {
	if list := m.retired[p]; !slices.Contains(list, a) {
		m.retired[p] = append(list[max(0, len(list)+1-maxRetired):], a)
	}
}

// mayBeHinted reports whether a hint may hold a dot of a that no owner knows about: a is no longer in use, may have
// lost its last writes, is not retired yet, and the cluster has non-owners that can hold hints.
func (m *PeerClocks) mayBeHinted(p ring.Partition, a causal.Actor) bool {
	return len(m.ring.Members) > len(m.ring.OwnersOf(p)) && !m.Current(p, a) && !slices.Contains(m.retired[p], a)
}

// Durable returns the last durable clock that an owner reported under its current actor ID, or nil. The caller must not
// modify it.
func (m *PeerClocks) Durable(p ring.Partition, peer ring.NodeID) *causal.Clock {
	if int(p) < len(m.known) {
		if x := m.of(p, peer); x != nil {
			return &x.durable
		}
	}
	return nil
}

// Stable returns, per actor, the sequence number up to which every owner of a partition, including this node, durably
// holds all dots. It is unknown while an owner's clock is unknown or a replica is in a full sync. Below it, tombstones
// may be collected and the log trimmed: no owner will request those entries again, and no power failure can bring back
// what they deleted.
func (m *PeerClocks) Stable(p ring.Partition) (v causal.Frontier, known bool) {
	if !m.Known(p) || m.ring.Position(p, m.self) < 0 {
		return v, false
	}
	rep, own := m.store.Replica(p), m.store.Durable(p)
	if rep == nil || rep.Syncing || own == nil {
		return v, false
	}
	for i := range m.known[p] {
		if peer := m.known[p][i].peer; m.inFullSync != nil && m.inFullSync(p, peer) {
			return v, false
		}
	}
	for _, x := range m.ring.NextOf(p) { // a connected learner must not be left behind
		if m.ring.IsLearner(p, x) && m.up[x] && (m.of(p, x) == nil || m.inFullSync != nil && m.inFullSync(p, x)) {
			return v, false
		}
	}
	v = own.Frontier()
	for i := range m.known[p] {
		if x := &m.known[p][i]; m.ring.Position(p, x.peer) >= 0 || m.up[x.peer] {
			v.LimitTo(&x.durable)
		}
	}
	return v, true
}
