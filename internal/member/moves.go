package member

import (
	"slices"

	"shoal/handoff"
	"shoal/internal/wire"
	"shoal/ring"
)

// MovesConfig configures Moves. Times are in milliseconds.
type MovesConfig struct {
	Every int64 // minimum interval between proposals; jitter adds up to as much again
	Drain int64 // how long an empty member stays, so that clients notice; doubled while operations run
	Tell  int64 // interval at which a removed member resends the new map to the remaining ones
}

// Moves decides when a member proposes the next step of a partition move, and when a removed member may exit.
type Moves struct {
	m        *Member
	proposed int64     // when the member last proposed a step
	empty    int64     // since when the member has held no data; 0: it holds some
	drained  bool      // it has been empty at some time since startup
	farewell *ring.Map // the newest map that does not list the member
	sentAt   int64     // when that map was last sent to the remaining members
}

// rarerMoves multiplies the interval between proposals while the member has clients and full syncs are running, because
// each new map stalls all members for several fsyncs.
const rarerMoves = 10

// Next returns the map to propose now, or nil. busy reports whether the member still holds hints for others.
func (x *Moves) Next(now int64, busy func() bool) (*ring.Map, handoff.Step) {
	m, cfg := x.m, &x.m.cfg.Moves
	if m.Map() == nil || x.farewell != nil || m.Proposing() || m.Full() {
		return nil, ""
	}
	if now < x.proposed+rarerMoves*cfg.Every && !m.rate.alone(now) && m.FullSyncer.Progress().Asking > 0 {
		return nil, ""
	}
	next, step := m.Mover.Next(now, busy)
	if next == nil {
		x.empty = 0
		return nil, ""
	}
	if step == handoff.TakePositions && x.peerRestarting(now) {
		return nil, ""
	}
	if step == handoff.LeaveCluster {
		if x.empty == 0 {
			x.empty, x.drained = now, true
		}
		if now < x.empty+cfg.Drain || m.Coord.Pending() > 0 && now < x.empty+2*cfg.Drain {
			return nil, ""
		}
	}
	x.proposed = now
	m.Mover.PauseUntil(now + cfg.Every + int64(m.cfg.Random()%uint64(cfg.Every)))
	return next, step
}

// peerRestarting reports whether a member is disconnected but may be back in a moment. Transferring a position now
// would leave the partition two owners short.
func (x *Moves) peerRestarting(now int64) bool {
	m := x.m
	return slices.ContainsFunc(m.Map().Members, func(o ring.Member) bool {
		return o.ID != m.cfg.Self && o.State != ring.Lost && !m.Linked(o.ID) && !m.Roster.Away(now, o.ID)
	})
}

// Farewell returns the map that removed this member, or nil while it is still a member.
func (x *Moves) Farewell() *ring.Map { return x.farewell }

// onRemoved handles a map that does not list the member.
func (x *Moves) onRemoved(r *ring.Map) {
	first := x.farewell == nil
	if first || r.Epoch > x.farewell.Epoch {
		x.farewell = r
	}
	if first {
		x.m.cfg.Expelled(r)
	}
}

// MayEnd reports whether a majority of the remaining members has the Farewell map. Until then it resends the map,
// because the removed member may be the only node that knows the decision.
func (x *Moves) MayEnd(now int64, knows func(ring.NodeID) bool) bool {
	if x.m.Mover.Majority(x.farewell, knows) {
		return true
	}
	if now >= x.sentAt+x.m.cfg.Moves.Tell {
		x.sentAt = now
		for _, to := range x.farewell.Members {
			x.m.Send(to.ID, wire.Message{Kind: wire.MsgMap, Blob: x.farewell.Append(nil)})
		}
	}
	return false
}

// Draining reports whether the member is empty and about to leave, or has left.
func (x *Moves) Draining() bool { return x.drained || x.farewell != nil }
