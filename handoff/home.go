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
	store  RoleStore
	syncer *antientropy.Syncer
	ring   *ring.Map

	round uint64                          // see ring.Map.HomeMoveRound
	since int64                           // when it began here
	had   map[ring.Partition]causal.Clock // the replicas' clocks after the earlier operations; nil: not yet
}

// NewHomeMover returns a HomeMover without a ring map.
func NewHomeMover(self ring.NodeID, store RoleStore, syncer *antientropy.Syncer) *HomeMover {
	return &HomeMover{self: self, store: store, syncer: syncer}
}

// Install switches to the ring map r.
func (m *HomeMover) Install(now int64, r *ring.Map) {
	m.ring = r
	if round := r.HomeMoveRound(); round != m.round {
		m.round, m.since, m.had = round, now, nil
	}
}

// Next returns the map in which this member has handed over, or nil if it has not or need not. stillDecides reports
// whether a write that began no later than a given time is still coordinated here.
func (m *HomeMover) Next(stillDecides func(then int64) bool) *ring.Map {
	if m.round == 0 {
		return nil
	}
	turn := slices.Index(m.ring.HomeMoveAwaits(), m.self)
	if turn < 0 {
		return nil
	}
	if m.had == nil && !stillDecides(m.since) {
		m.had = m.clocks()
	}
	if turn > 0 || m.had == nil || !m.delivered() { // all become ready at once, and their proposals would collide
		return nil
	}
	return m.ring.WithHomeHandedOver(m.self)
}

// clocks returns those of this member's replicas, or nil while one may lack a write that it acknowledged.
func (m *HomeMover) clocks() map[ring.Partition]causal.Clock {
	had := map[ring.Partition]causal.Clock{}
	for p := range ring.Partition(m.ring.Q) {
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
