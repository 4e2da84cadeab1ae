package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/ring"
)

// RoleStore reads replicas and changes their learner state.
type RoleStore interface {
	Replica(p ring.Partition) *causal.Replica
	// SetLearner is the same as antientropy.Store.SetLearner. It creates missing replicas.
	SetLearner(g causal.Learner, ps ...ring.Partition) error
}

// AssignRoles creates the learners that a ring map requires, and retires the replicas whose positions it gives to other
// nodes. inSync reports whether a replica had every acknowledged write under the previous map. Call AssignRoles before
// anything else uses the map.
func AssignRoles(m *ring.Map, self ring.NodeID, store RoleStore, inSync func(ring.Partition) bool) error {
	var learners [causal.LearnerRetired + 1][]ring.Partition // by learner state
	for i := range m.Q {
		p := ring.Partition(i)
		rep, kind := store.Replica(p), causal.NoLearner
		switch {
		case m.Position(p, self) >= 0:
		case rep == nil && m.IsLearner(p, self), rep != nil && rep.Learner == causal.NoLearner && rep.Syncing:
			kind = causal.LearnerPartial
		case rep == nil || rep.Learner != causal.NoLearner:
		case inSync(p):
			kind = causal.LearnerRetired
		default: // it may lack recent writes, but can still hold the last good copy of a row
			kind = causal.LearnerReady
		}
		learners[kind] = append(learners[kind], p)
	}
	for kind := causal.LearnerPartial; kind <= causal.LearnerRetired; kind++ {
		if len(learners[kind]) == 0 {
			continue
		}
		if err := store.SetLearner(kind, learners[kind]...); err != nil {
			return err
		}
	}
	if invariant.Enabled {
		checkRoles(m, self, store)
	}
	return nil
}

// checkRoles asserts that a node serves no replica without owning it. The position's new owner takes over what the
// retired replica has, so a write that it acknowledged later could be missed.
func checkRoles(m *ring.Map, self ring.NodeID, store RoleStore) {
	for p := range ring.Partition(m.Q) {
		rep := store.Replica(p)
		invariant.Check(rep == nil || rep.Syncing || m.Position(p, self) >= 0, "only an owner serves a replica")
	}
}

// DowngradeRetired downgrades retired replicas to LearnerReady after a restart that may have lost recent writes. They
// may now lack writes that they acknowledged, and no sync will restore those.
func DowngradeRetired(q int, store RoleStore) error {
	var list []ring.Partition
	for i := range q {
		if rep := store.Replica(ring.Partition(i)); rep != nil && rep.Learner == causal.LearnerRetired {
			list = append(list, ring.Partition(i))
		}
	}
	if len(list) == 0 {
		return nil
	}
	return store.SetLearner(causal.LearnerReady, list...)
}

// Step names a step of a partition move.
type Step string

// The steps that a node proposes on its own.
const (
	TakePositions    Step = "take replica positions"    // its learners have caught up with the holders
	ReleasePositions Step = "give up replica positions" // the partitions are to have fewer owners
	LeaveCluster     Step = "leave the cluster"         // it holds no more data
	RemoveLost       Step = "remove a lost member"      // it removes a member that was declared lost
	HandOverHome     Step = "hand over the home site"   // see HomeMover
)

// Mover proposes the ring maps that transfer replica positions. It is not safe for concurrent use.
type Mover struct {
	self   ring.NodeID
	span   ring.Span // it speaks only for these partitions
	grace  int64     // how long after startup to wait for all owners to connect
	store  RoleStore
	syncer *antientropy.Syncer
	leaver *Leaver
	ring   *ring.Map
	since  int64
	due    int64

	shared map[ring.Partition]causal.Clock // what the other owners must have before the owner list shrinks
}

// NewMover returns a Mover without a ring map. grace is in milliseconds.
func NewMover(
	self ring.NodeID, span ring.Span, grace int64, store RoleStore, syncer *antientropy.Syncer, leaver *Leaver,
) *Mover {
	return &Mover{
		self: self, span: span, grace: grace, store: store, syncer: syncer, leaver: leaver,
		shared: map[ring.Partition]causal.Clock{},
	}
}

// Install switches to the ring map r.
func (m *Mover) Install(now int64, r *ring.Map) {
	before := m.ring
	m.ring = r
	if before == nil {
		m.since = now
	}
	for p, end := m.span.Partitions(r.Q); p < end; p++ {
		if r.Position(p, m.self) < 0 || !r.Shrinks(p, m.self) {
			delete(m.shared, p)
		} else if before == nil || !before.Shrinks(p, m.self) || len(r.OwnersOf(p)) < len(before.OwnersOf(p)) {
			if rep := m.store.Replica(p); rep != nil {
				m.shared[p] = rep.Clock.Clone()
			}
		}
	}
}

// PauseUntil suppresses proposals until the given time, so that those of several nodes do not keep colliding.
func (m *Mover) PauseUntil(until int64) { m.due = until }

// Next returns the ring map that this node wants to propose, or nil. busy reports whether the node still has clients or
// hints.
func (m *Mover) Next(now int64, busy func() bool) (*ring.Map, Step) {
	r := m.ring
	if r == nil || now < m.due ||
		r.Next == nil && !slices.ContainsFunc(r.Members, func(x ring.Member) bool { return x.State != ring.Staying }) {
		return nil, ""
	}
	if next := r.WithPositionsTaken(m.self, func(p ring.Partition, from ring.NodeID) bool {
		return m.span.Has(p, r.Q) && (m.connected(p) || now >= m.since+m.grace) && m.syncer.NearlyCaughtUp(p, from)
	}); next != nil {
		return next, TakePositions
	}
	if next := r.WithPositionsReleased(m.self, m.served); next != nil {
		return next, ReleasePositions
	}
	for _, x := range r.Members {
		if x.State != ring.Lost || x.ID == m.self {
			continue
		}
		released := func(p ring.Partition) bool { return m.speaksFor(p, x.ID) && m.served(p) }
		if next := r.WithPositionsReleased(x.ID, released); next != nil {
			return next, RemoveLost
		}
		if next := r.Without(x.ID); next != nil {
			return next, RemoveLost
		}
	}
	if x, _ := r.Member(m.self); x.State == ring.Leaving && len(m.leaver.RetiredReplicas()) == 0 && !busy() {
		if next := r.Without(m.self); next != nil && m.Majority(next, m.up) {
			return next, LeaveCluster
		}
	}
	return nil, ""
}

func (m *Mover) up(id ring.NodeID) bool { return m.leaver.up[id] }

// connected reports whether all owners of a partition are reachable.
func (m *Mover) connected(p ring.Partition) bool {
	return !slices.ContainsFunc(m.ring.OwnersOf(p), func(id ring.NodeID) bool { return id != m.self && !m.up(id) })
}

// speaksFor reports whether this node may give up the position of a lost owner. Only the others in that owner's site
// know what they must share first, if there are any.
func (m *Mover) speaksFor(p ring.Partition, lost ring.NodeID) bool {
	survives := func(id ring.NodeID) bool { return m.ring.Near(id, lost) && !m.ring.Lost(id) }
	return m.ring.Near(m.self, lost) || !slices.ContainsFunc(m.ring.OwnersOf(p), survives)
}

// served reports whether this node's replica is in sync and all other owners, except lost ones, have confirmed that
// they serve their positions.
//
// They must also durably hold what this replica had when the owner list last shrank, or was first planned to. A write
// that W of three owners acknowledged may be on only one of the two that remain, and would be unreachable if that one
// left too.
func (m *Mover) served(p ring.Partition) bool {
	if !m.span.Has(p, m.ring.Q) {
		return false
	}
	before, known := m.shared[p]
	return m.syncer.InSync(p) && !slices.ContainsFunc(m.ring.OwnersOf(p), func(id ring.NodeID) bool {
		if id == m.self || m.ring.Lost(id) {
			return false
		}
		has := m.syncer.PeerClocks().Durable(p, id)
		return !m.up(id) || !m.syncer.PeerClocks().Serves(p, id) || known && (has == nil || !has.Covers(&before))
	})
}

// Majority reports whether ok holds for a majority of a map's members. The members that stay must be able to agree on
// the next map.
func (m *Mover) Majority(r *ring.Map, ok func(ring.NodeID) bool) bool {
	n := 0
	for _, x := range r.Members {
		if ok(x.ID) {
			n++
		}
	}
	return n > len(r.Members)/2
}
