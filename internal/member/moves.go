package member

import (
	"slices"

	"shoal/handoff"
	"shoal/internal/wire"
	"shoal/ring"
)

// MovesConfig has times in ms.
type MovesConfig struct {
	Every int64 // between two proposals, and up to as much again
	Drain int64 // a member without data stays, so that clients hear of it; twice as long while operations are under way
	Tell  int64 // between two words of a member that has left to those who stay
}

// Moves decides when a member proposes the steps by which partitions move, and when a member that has left may end.
type Moves struct {
	m        *Member
	proposed int64     // when the member last had a step to propose
	empty    int64     // since when the member holds nothing; 0: it holds something
	drained  bool      // it has held nothing at some time of this boot
	farewell *ring.Map // the newest map that does not list the member
	told     int64     // when those who stay were last sent that map
}

// rarerMoves is how many times longer a member waits between two proposals while it has clients and more is being
// copied: each map holds up all members for several fsyncs.
const rarerMoves = 10

// Next is the map to propose now, nil if there is none. busy reports whether the member still keeps anything for
// others.
func (x *Moves) Next(now int64, busy func() bool) (*ring.Map, handoff.Step) {
	m, cfg := x.m, &x.m.cfg.Moves
	if m.Map() == nil || x.farewell != nil || m.Proposing() || m.Full() {
		return nil, ""
	}
	if now < x.proposed+rarerMoves*cfg.Every && !m.pace.alone(now) && m.FullSyncer.Progress().Asking > 0 {
		return nil, ""
	}
	next, step := m.Mover.Next(now, busy)
	if next == nil {
		x.empty = 0
		return nil, ""
	}
	if step == handoff.Take && x.restarts(now) {
		return nil, ""
	}
	if step == handoff.Go {
		if x.empty == 0 {
			x.empty, x.drained = now, true
		}
		if now < x.empty+cfg.Drain || m.Coord.Pending() > 0 && now < x.empty+2*cfg.Drain {
			return nil, ""
		}
	}
	x.proposed = now
	m.Mover.Rest(now + cfg.Every + int64(m.cfg.Random()%uint64(cfg.Every)))
	return next, step
}

// restarts reports whether a member is missing that may be back in a moment. A place that changed hands meanwhile would
// leave its partition with two owners less.
func (x *Moves) restarts(now int64) bool {
	m := x.m
	return slices.ContainsFunc(m.Map().Members, func(o ring.Member) bool {
		return o.ID != m.cfg.Self && o.State != ring.Lost && !m.Linked(o.ID) && !m.Roster.Away(now, o.ID)
	})
}

// Farewell is the map that does not list the member any more, nil while it is one.
func (x *Moves) Farewell() *ring.Map { return x.farewell }

// unlisted takes in a map that does not list the member.
func (x *Moves) unlisted(r *ring.Map) {
	first := x.farewell == nil
	if first || r.Epoch > x.farewell.Epoch {
		x.farewell = r
	}
	if first {
		x.m.cfg.Expelled(r)
	}
}

// MayEnd reports whether a majority of those who stay knows the Farewell. Until then they are told: the member that has
// left may be the only one that knows what was decided.
func (x *Moves) MayEnd(now int64, knows func(ring.NodeID) bool) bool {
	if x.m.Mover.Majority(x.farewell, knows) {
		return true
	}
	if now >= x.told+x.m.cfg.Moves.Tell {
		x.told = now
		for _, to := range x.farewell.Members {
			x.m.Send(to.ID, wire.Item{Kind: wire.ItemMap, Blob: x.farewell.Append(nil)})
		}
	}
	return false
}

// Draining reports whether the member holds nothing and is about to leave, or has left.
func (x *Moves) Draining() bool { return x.drained || x.farewell != nil }
