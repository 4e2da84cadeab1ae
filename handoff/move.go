package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/ring"
)

// Hosting keeps the partition replicas of this node.
type Hosting interface {
	Replica(p ring.Partition) *causal.Replica
	// Host is antientropy.Store's; it makes the replicas that are not there.
	Host(g causal.Learner, ps ...ring.Partition) error
}

// AssignRoles makes the guests that a ring map asks for and takes its places from the replicas that it gives to others. whole
// is as of the map before: such a replica has all that was acknowledged with its place. Before anything else goes by
// the map.
func AssignRoles(m *ring.Map, self ring.NodeID, store Hosting, whole func(ring.Partition) bool) error {
	var guests [causal.LearnerRetired + 1][]ring.Partition // by kind
	for i := range m.Q {
		p := ring.Partition(i)
		rep, kind := store.Replica(p), causal.NoLearner
		switch {
		case m.Position(p, self) >= 0:
		case rep == nil && m.Coming(p, self), rep != nil && rep.Learner == causal.NoLearner && rep.Syncing:
			kind = causal.LearnerPartial
		case rep == nil || rep.Learner != causal.NoLearner:
		case whole(p):
			kind = causal.LearnerRetired
		default: // it may lack its tail, and still have the last good copy of a row
			kind = causal.LearnerReady
		}
		guests[kind] = append(guests[kind], p)
	}
	for kind := causal.LearnerPartial; kind <= causal.LearnerRetired; kind++ {
		if len(guests[kind]) == 0 {
			continue
		}
		if err := store.Host(kind, guests[kind]...); err != nil {
			return err
		}
	}
	return nil
}

// DoubtLearners is for a boot after which a tail may be lost: who held a place has not all any more that was acknowledged with
// it, and nobody will give it back.
func DoubtLearners(q int, store Hosting) error {
	var list []ring.Partition
	for i := range q {
		if rep := store.Replica(ring.Partition(i)); rep != nil && rep.Learner == causal.LearnerRetired {
			list = append(list, ring.Partition(i))
		}
	}
	if len(list) == 0 {
		return nil
	}
	return store.Host(causal.LearnerReady, list...)
}

// Step of a move.
type Step string

// The steps that a node proposes by itself.
const (
	Take Step = "takes places" // it has what their holders have
	Give Step = "gives places" // lists that are to get shorter
	Go   Step = "leaves"       // it has nothing left
	Bury Step = "buries"       // a member that is lost
)

// Mover proposes the maps by which places change hands. It is not safe for concurrent use.
type Mover struct {
	self     ring.NodeID
	patience int64 // a node that has just begun finds the others first
	store    Hosting
	puller   *antientropy.Syncer
	leaver   *Leaver
	ring     *ring.Map
	since    int64
	due      int64

	shared map[ring.Partition]causal.Clock // what the other owners must have before their list gets shorter
}

// NewMover makes a mover without a ring map. patience is in ms.
func NewMover(self ring.NodeID, patience int64, store Hosting, puller *antientropy.Syncer, leaver *Leaver) *Mover {
	return &Mover{
		self: self, patience: patience, store: store, puller: puller, leaver: leaver,
		shared: map[ring.Partition]causal.Clock{},
	}
}

// Install makes r the ring map.
func (m *Mover) Install(now int64, r *ring.Map) {
	before := m.ring
	if m.ring = r; before == nil {
		m.since = now
	}
	for i := range r.Q {
		p := ring.Partition(i)
		if r.Position(p, m.self) < 0 || !shrinks(r, p) {
			delete(m.shared, p)
		} else if before == nil || !shrinks(before, p) || len(r.OwnersOf(p)) < len(before.OwnersOf(p)) {
			if rep := m.store.Replica(p); rep != nil {
				m.shared[p] = rep.Clock.Clone()
			}
		}
	}
}

// shrinks reports whether a partition is to have fewer owners.
func shrinks(r *ring.Map, p ring.Partition) bool {
	want := r.NextOf(p)
	return want != nil && len(want) < len(r.OwnersOf(p))
}

// Rest lets the mover propose nothing before a time: proposals of several nodes must not meet again and again.
func (m *Mover) Rest(until int64) { m.due = until }

// Next is the map that this node wants next, nil: none. busy reports whether it has clients or hints to look after.
func (m *Mover) Next(now int64, busy func() bool) (*ring.Map, Step) {
	r := m.ring
	if r == nil || now < m.due ||
		r.Next == nil && !slices.ContainsFunc(r.Members, func(x ring.Member) bool { return x.State != ring.Staying }) {
		return nil, ""
	}
	if next := r.Taken(m.self, func(p ring.Partition, from ring.NodeID) bool {
		return (m.connected(p) || now >= m.since+m.patience) && m.puller.Near(p, from)
	}); next != nil {
		return next, Take
	}
	if next := r.GivenUp(m.self, m.served); next != nil {
		return next, Give
	}
	for _, x := range r.Members {
		if x.State != ring.Lost || x.ID == m.self {
			continue
		}
		if next := r.GivenUp(x.ID, m.served); next != nil {
			return next, Bury
		}
		if next := r.Without(x.ID); next != nil {
			return next, Bury
		}
	}
	if x, _ := r.Member(m.self); x.State == ring.Leaving && len(m.leaver.Holding()) == 0 && !busy() {
		if next := r.Without(m.self); next != nil && m.Majority(next, m.up) {
			return next, Go
		}
	}
	return nil, ""
}

func (m *Mover) up(id ring.NodeID) bool { return m.leaver.up[id] }

// connected reports whether all owners of a partition can be reached.
func (m *Mover) connected(p ring.Partition) bool {
	return !slices.ContainsFunc(m.ring.OwnersOf(p), func(id ring.NodeID) bool { return id != m.self && !m.up(id) })
}

// served reports whether this node's replica is whole and all other owners that are not lost have said that they act
// for their places.
//
// They also have on disk what this replica had when the list got shorter last, or was first to. What W of three owners
// have acknowledged may be with one of the two that are left, and nobody who is asked would have it when that one goes,
// too.
func (m *Mover) served(p ring.Partition) bool {
	before, known := m.shared[p]
	return m.puller.InSync(p) && !slices.ContainsFunc(m.ring.OwnersOf(p), func(id ring.NodeID) bool {
		if id == m.self || m.ring.Lost(id) {
			return false
		}
		has := m.puller.PeerClocks().Durable(p, id)
		return !m.up(id) || !m.puller.PeerClocks().Serves(p, id) || known && (has == nil || !has.Covers(&before))
	})
}

// Majority reports whether a majority of a map's members are such as said: those who stay must be able to decide the
// next map.
func (m *Mover) Majority(r *ring.Map, such func(ring.NodeID) bool) bool {
	n := 0
	for _, x := range r.Members {
		if such(x.ID) {
			n++
		}
	}
	return n > len(r.Members)/2
}
