package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/ring"
)

// HomeMover is a member's part in moving the home site away from its own: see ring.HomeMove.
//
// Once the member has the map that begins the move, it admits no operation that needs the home site. When the earlier
// ones have ended, each that won its vote is in the replica of its coordinator. So the new site has them all when its
// owners durably hold what every member of the old one had at that moment. It is not safe for concurrent use.
type HomeMover struct {
	self   ring.NodeID
	span   ring.Span
	store  RoleStore
	syncer *antientropy.Syncer
	ring   *ring.Map

	round uint64                          // see ring.Map.HomeMoveRound
	since int64                           // when it began here
	had   map[ring.Partition]causal.Clock // the replicas' clocks after the earlier operations; nil: not yet
}

// NewHomeMover returns a HomeMover without a ring map.
func NewHomeMover(self ring.NodeID, span ring.Span, store RoleStore, syncer *antientropy.Syncer) *HomeMover {
	return &HomeMover{self: self, span: span, store: store, syncer: syncer}
}

// Install switches to the ring map r.
func (m *HomeMover) Install(now int64, r *ring.Map) {
	m.ring = r
	if round := r.HomeMoveRound(); round != m.round {
		m.round, m.since, m.had = round, now, nil
	}
}

// Delivered returns the round of the move if this member has done its part of it, and otherwise 0. stillDecides reports
// whether a write that began no later than a given time is still coordinated here.
func (m *HomeMover) Delivered(stillDecides func(then int64) bool) (round uint64) {
	if m.round == 0 || !slices.Contains(m.ring.HomeMoveAwaits(), m.self) {
		return 0
	}
	if m.had == nil && !stillDecides(m.since) {
		m.had = m.clocks()
	}
	if m.had == nil || !m.delivered() {
		return 0
	}
	return m.round
}

// Next returns the map in which this member has handed over, or nil if it has not or need not. It waits for its turn,
// because all become ready at once, and their proposals would collide.
func (m *HomeMover) Next(stillDecides func(then int64) bool) *ring.Map {
	if m.Delivered(stillDecides) == 0 || m.ring.HomeMoveAwaits()[0] != m.self {
		return nil
	}
	return m.ring.WithHomeHandedOver(m.self)
}

// clocks returns those of this member's replicas, or nil while one may lack a write that it acknowledged.
func (m *HomeMover) clocks() map[ring.Partition]causal.Clock {
	had := map[ring.Partition]causal.Clock{}
	for p, end := m.span.Partitions(m.ring.Q); p < end; p++ {
		rep := m.store.Replica(p)
		switch {
		case m.ring.Position(p, m.self) < 0:
		case rep == nil || !m.syncer.InSync(p):
			return nil
		default:
			had[p] = rep.Clock.Clone()
		}
	}
	return had
}

// delivered reports whether all owners in the new site serve their positions, and durably hold those clocks.
func (m *HomeMover) delivered() bool {
	to, peers := m.ring.Sites().Move.To, m.syncer.PeerClocks()
	for p, had := range m.had { // order-free: a conjunction
		for _, id := range m.ring.InSite(to, m.ring.OwnersOf(p)) {
			if !m.ring.Lost(id) && (!peers.Serves(p, id) || !peers.Durable(p, id).Covers(&had)) {
				return false
			}
		}
	}
	return true
}
