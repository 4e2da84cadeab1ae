package member

import "shoal/ring"

// These checks are one member's part in finding out that all earlier writes have reached all their owners. Each returns
// the zero Obstacle when it is satisfied.

// Obstacle is what a member waits for.
type Obstacle struct {
	Why  ObstacleKind `json:"Why,omitempty"`
	Peer ring.NodeID  `json:"Peer,omitempty"` // that is involved; 0: none
}

// ObstacleKind is the reason of an Obstacle. The values are part of the peer protocol.
type ObstacleKind uint8

// The reasons.
const (
	NoObstacle   ObstacleKind = iota
	OtherMap                  // it has another ring map, or is stopping
	ClientsBusy               // its clients have not finished their commands
	Disconnected              // it has no connection to the peer
	WritesOpen                // it still coordinates or forwards a write
	HintsHeld                 // it holds hints
	NotSynced                 // it has not synced from the peer
	NoLeader                  // it does not reach the leader of a strong database
)

// AwaitWrites is satisfied when the writes that had reached the member by then have ended, and it holds no hints. It
// requires a connection to every member, because requests die only with their connection.
func (m *Member) AwaitWrites(then int64) Obstacle {
	for _, x := range m.Map().Members {
		if x.ID != m.cfg.Self && x.State != ring.Lost && !m.Connected(x.ID) {
			return Obstacle{Why: Disconnected, Peer: x.ID}
		}
	}
	if m.Coord.StillWrites(then) {
		return Obstacle{Why: WritesOpen}
	}
	if hints, _ := m.Keeper.Waiting(); hints > 0 {
		return Obstacle{Why: HintsHeld}
	}
	return Obstacle{}
}

// maxSettleFetches bounds the syncs that one AwaitSyncs keeps open.
const maxSettleFetches = 256

// AwaitSyncs is satisfied when each replica that may hold keys of some databases has everything that the other owners
// had by then. It requests what is missing.
func (m *Member) AwaitSyncs(dbs ring.DatabaseSet, now, then int64) (first Obstacle) {
	r, fetches := m.SpanMap(), 0
	for p := range ring.Partition(r.Q) {
		if r.Position(p, m.cfg.Self) < 0 || r.DatabasesIn(p)&dbs == 0 {
			continue
		}
		rep := m.store.Replica(p)
		if rep == nil || rep.Syncing {
			return Obstacle{Why: NotSynced}
		}
		for _, peer := range r.OwnersOf(p) {
			if peer == m.cfg.Self || m.Syncer.Complete(p, peer) > then {
				continue
			}
			first = (Obstacle{Why: NotSynced, Peer: peer})
			if now <= then || fetches == maxSettleFetches {
				return first
			}
			m.Syncer.CompleteSoon(now, p, peer)
			fetches++
		}
		if first.Why == NoObstacle && !m.Syncer.InSync(p) {
			first.Why = NotSynced
		}
	}
	return first
}
