package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Clocks shows what is known of this node's replicas.
type Clocks interface {
	Replica(p ring.Partition) *causal.Replica
	// Durable is the replica's clock as of the last fsync: never ahead of what a power cut leaves. Valid until the next
	// call. nil: no replica.
	Durable(p ring.Partition) *causal.Clock
	// Full reports whether the disk is full: then nothing may be written.
	Full() bool
}

// PeerClocks is what a node remembers of the other owners of its partitions: the current life of each replica, and the
// durable clock that this life told last. It is in memory only, and kept while a peer cannot be reached: what was
// durable stays so.
type PeerClocks struct {
	self    ring.NodeID
	store   Clocks
	ring    *ring.Map
	known   [][]remembered // per partition
	filling func(ring.Partition, ring.NodeID) bool
	up      map[ring.NodeID]bool
	closed  map[ring.Partition][]causal.Actor // by the Retirer, since this node's boot
}

type remembered struct {
	peer    ring.NodeID
	life    causal.Actor
	durable causal.Clock
	guest   bool // it has no place yet
}

func newLives(self ring.NodeID, store Clocks) *PeerClocks {
	return &PeerClocks{self: self, store: store, closed: map[ring.Partition][]causal.Actor{}}
}

// SyncingIf says how to tell that another owner's replica is being filled; nil: none is.
func (m *PeerClocks) SyncingIf(filling func(ring.Partition, ring.NodeID) bool) { m.filling = filling }

func (m *PeerClocks) install(r *ring.Map) {
	known := make([][]remembered, r.Q)
	for i := range known {
		if i < len(m.known) {
			known[i] = slices.DeleteFunc(m.known[i], func(x remembered) bool {
				return !r.Concerns(ring.Partition(i), x.peer)
			})
		}
	}
	m.ring, m.known = r, known
}

// Heard takes in what a frame of the current connection to an owner says of its replica. Of one life only a larger
// clock counts. A new life replaces what was remembered, also by a smaller clock: its disk may have gone back in time.
func (m *PeerClocks) Heard(p ring.Partition, peer ring.NodeID, life causal.Actor, durable *causal.Clock, guest bool) {
	if m.ring == nil || int(p) >= len(m.known) || peer == m.self || !m.ring.Concerns(p, peer) || life == 0 ||
		durable == nil {
		return
	}
	x := m.of(p, peer)
	if x != nil {
		x.guest = guest
	}
	switch {
	case x == nil:
		m.known[p] = append(m.known[p], remembered{peer, life, durable.Clone(), guest})
	case x.life != life:
		x.life, x.durable = life, durable.Clone()
	case durable.Covers(&x.durable) && !x.durable.Covers(durable):
		x.durable = durable.Clone()
	}
}

// away reports whether an owner of a partition cannot be reached.
func (m *PeerClocks) away(p ring.Partition) bool {
	return slices.ContainsFunc(m.ring.OwnersOf(p), func(o ring.NodeID) bool { return o != m.self && !m.up[o] })
}

func (m *PeerClocks) of(p ring.Partition, peer ring.NodeID) *remembered {
	for i := range m.known[p] {
		if x := &m.known[p][i]; x.peer == peer {
			return x
		}
	}
	return nil
}

// Known reports whether every other owner of a partition was heard of since this node's boot.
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

// guest reports whether an owner has not taken its place yet, as it said.
func (m *PeerClocks) guest(p ring.Partition, o ring.NodeID) bool {
	x := m.of(p, o)
	return x != nil && x.guest
}

// Serves reports whether an owner has said that it acts for its place. Silence does not mean that it does.
func (m *PeerClocks) Serves(p ring.Partition, o ring.NodeID) bool {
	return m.of(p, o) != nil && !m.guest(p, o) && !(m.filling != nil && m.filling(p, o))
}

// Current reports whether an actor is, as far as remembered, the current life of an owner's replica, own included.
func (m *PeerClocks) Current(p ring.Partition, a causal.Actor) bool {
	if rep := m.store.Replica(p); rep != nil && rep.ActorID == a {
		return true
	}
	return int(p) < len(m.known) && slices.ContainsFunc(m.known[p], func(x remembered) bool { return x.life == a })
}

// maxClosed bounds the closed actors that are remembered of a partition. One that is forgotten is closed once more.
const maxClosed = 1024

// noteClosed remembers that the replica has all dots of an actor that any member had.
func (m *PeerClocks) noteClosed(p ring.Partition, a causal.Actor) {
	if list := m.closed[p]; !slices.Contains(list, a) {
		m.closed[p] = append(list[max(0, len(list)+1-maxClosed):], a)
	}
}

// mayBeHinted reports whether a hint may hold a dot of an actor that no owner knows of: its life has ended, perhaps
// with the loss of its last writes, and there are members that stand in.
func (m *PeerClocks) mayBeHinted(p ring.Partition, a causal.Actor) bool {
	return len(m.ring.Members) > len(m.ring.OwnersOf(p)) && !m.Current(p, a) && !slices.Contains(m.closed[p], a)
}

// Durable is the durable clock that an owner's current life told last, nil when none did. It must not be changed.
func (m *PeerClocks) Durable(p ring.Partition, peer ring.NodeID) *causal.Clock {
	if int(p) < len(m.known) {
		if x := m.of(p, peer); x != nil {
			return &x.durable
		}
	}
	return nil
}

// Stable is, per actor, the seq up to which every owner of a partition, this node included, holds all dots durably,
// with no hole. It is not known while one owner's clock is not, or while a replica of the partition is being filled.
// Below it tombstones may be reaped and the log trimmed: nobody will ask for it again, and no power cut brings back
// what it deleted.
func (m *PeerClocks) Stable(p ring.Partition) (v causal.Vector, known bool) {
	if !m.Known(p) || m.ring.Position(p, m.self) < 0 {
		return nil, false
	}
	rep, own := m.store.Replica(p), m.store.Durable(p)
	if rep == nil || rep.Syncing || own == nil {
		return nil, false
	}
	for i := range m.known[p] {
		if peer := m.known[p][i].peer; m.filling != nil && m.filling(p, peer) {
			return nil, false
		}
	}
	for _, x := range m.ring.NextOf(p) { // who is to come must not be left behind, while it is there
		if m.ring.Coming(p, x) && m.up[x] && (m.of(p, x) == nil || m.filling != nil && m.filling(p, x)) {
			return nil, false
		}
	}
	counts := func(peer ring.NodeID) bool { return m.ring.Position(p, peer) >= 0 || m.up[peer] }
	for _, e := range own.Entries() {
		base := e.Base
		for i := range m.known[p] {
			if counts(m.known[p][i].peer) {
				base = min(base, m.known[p][i].durable.Base(e.Actor))
			}
		}
		if base > 0 {
			v = append(v, causal.Dot{Actor: e.Actor, Seq: base})
		}
	}
	return v, true
}
