package member

import (
	"cmp"

	"shoal/handoff"
	"shoal/internal/wire"
	"shoal/ring"
)

// MovesConfig configures Moves. Times are in milliseconds.
type MovesConfig struct {
	Every    int64 // minimum interval between proposals; jitter adds up to as much again
	Drain    int64 // how long an empty member stays, so that clients notice; doubled while operations run
	Notice   int64 // how long a member stays at least once it is leaving, so that load balancers notice
	Dismiss  int64 // how long it then waits at most for its clients' running commands
	Announce int64 // interval at which a removed member resends the new map to the remaining ones
}

// Moves decides when a member proposes the next step of a partition move, and when a removed member may exit.
type Moves struct {
	cfg    MovesConfig
	random func() uint64

	short    bool      // the ring map has ring.Map.ShortPlans
	proposed int64     // when the member last proposed a step
	empty    int64     // since when the member has held no data; 0: it holds some
	leaving  int64     // since when it has been leaving, or has run if that is shorter; 0: it is not
	drained  bool      // it has been empty at some time while leaving
	closing  int64     // since when it has taken no new commands; 0: it takes them
	serving  bool      // see SetServing
	removal  *ring.Map // the newest map that does not list the member
	sentAt   int64     // when that map was last sent to the remaining members
}

// loadedInterval multiplies the interval between proposals while the member has clients and full syncs are running,
// because each new map stalls all members for several fsyncs.
const loadedInterval = 10

// planner chooses the steps of partition moves. See handoff.Mover.
type planner interface {
	Next(now int64, busy func() bool) (*ring.Map, handoff.Step)
	PauseUntil(until int64)
}

// moveConditions are the facts about a member that can delay a step.
type moveConditions struct {
	syncingUnderLoad bool // clients are active and a full sync is running
	peerRestarting   bool // transferring a position now would leave the partition two owners short
	operations       bool // client operations are in progress
}

// next returns the planner's next step, or nil if there is none or it must wait.
func (x *Moves) next(now int64, p planner, c moveConditions, busy func() bool) (*ring.Map, handoff.Step) {
	cfg := &x.cfg
	if x.removal != nil || c.syncingUnderLoad && now < x.proposed+loadedInterval*cfg.Every {
		return nil, ""
	}
	next, step := p.Next(now, busy)
	if next == nil {
		x.empty = 0
		return nil, ""
	}
	if step == handoff.TakePositions && c.peerRestarting {
		return nil, ""
	}
	if step == handoff.LeaveCluster {
		if x.empty == 0 {
			x.empty, x.drained = now, true
		}
		if now < x.leaving+cfg.Notice || now < x.empty+cfg.Drain || c.operations && now < x.empty+2*cfg.Drain {
			return nil, ""
		}
		x.closing = cmp.Or(x.closing, now)
		if x.serving && now < x.closing+cfg.Dismiss {
			return nil, ""
		}
	}
	x.proposed = now
	p.PauseUntil(now + cfg.Every + int64(x.random()%uint64(cfg.Every)))
	return next, step
}

// install notes the member's state in a new map.
func (x *Moves) install(now int64, state ring.MemberState) {
	if state != ring.Leaving {
		x.leaving, x.drained, x.closing = 0, false, 0
	} else if x.leaving == 0 {
		x.leaving = now
	}
}

// Removal returns the map that removed this member, or nil while it is still a member.
func (x *Moves) Removal() *ring.Map { return x.removal }

// Draining reports whether the member is empty and about to leave, or has left.
func (x *Moves) Draining() bool { return x.drained || x.removal != nil }

// Closing reports whether the member must take no new commands, because it is about to propose its removal. From then
// on any other proposer may complete that, and the members disconnect it at once. A command that it had forwarded would
// lose its reply.
func (x *Moves) Closing() bool { return x.closing != 0 }

// SetServing records whether clients' commands may be running. The proposal of the removal waits until none is.
func (x *Moves) SetServing(serving bool) { x.serving = serving }

// onRemoved records a map that does not list the member, and reports whether it is the first.
func (x *Moves) onRemoved(r *ring.Map) (first bool) {
	first = x.removal == nil
	if first || r.Epoch > x.removal.Epoch {
		x.removal = r
	}
	return first
}

// announce returns the messages that resend the Removal map to the remaining members, or nil if it is too early.
func (x *Moves) announce(now int64) (outs []wire.Out) {
	if now < x.sentAt+x.cfg.Announce {
		return nil
	}
	x.sentAt = now
	for _, to := range x.removal.Members {
		outs = append(outs, wire.Out{To: to.ID, Msg: wire.Message{Kind: wire.MsgMap, Blob: x.removal.Append(nil)}})
	}
	return outs
}

// NextMove returns the map to propose now, or nil. busy reports whether the member still holds hints for others. A
// leaving member stays while it does, and while it has a replica of a strong database.
func (m *Member) NextMove(now int64, busy func() bool) (*ring.Map, handoff.Step) {
	if m.maps.ring == nil || m.Proposing() || m.Full() {
		return nil, ""
	}
	handedOver := func(s Standing) bool { return s.HandedOver == m.maps.ring.HomeMoveRound() }
	if next := m.HomeMover.Next(m.Coord.StillDecides); next != nil && m.speaksForNode(handedOver) {
		return next, handoff.HandOverHome
	}
	if m.maps.agree.Yields(now) {
		return nil, ""
	}
	if m.Moves.short {
		return m.nextPlan(now), replenish
	}
	return m.Moves.next(now, m.Mover, moveConditions{
		syncingUnderLoad: !m.rate.idle(now) && m.FullSyncer.Progress().Asking > 0,
		peerRestarting:   m.Roster.anyRestarting(now, m.maps.ring),
		operations:       m.Coord.Pending() > 0,
	}, func() bool { return m.holdsMore(busy) || !m.speaksForNode(func(s Standing) bool { return s.Empty }) })
}

// replenish is the step that completes a plan with too few owners. It precedes the moves, which could give up a copy.
const replenish handoff.Step = "plan missing replicas"

// nextPlan returns the map of that step, or nil if this member should not propose it now.
func (m *Member) nextPlan(now int64) *ring.Map {
	x := &m.Moves
	if !m.cfg.Span.IsFirst() || x.removal != nil || now < x.proposed+x.cfg.Every {
		return nil
	}
	x.proposed = now
	return m.maps.ring.Replenished(func(id ring.NodeID) bool { return m.Roster.Away(now, id) })
}

// MayExit reports whether a majority of the remaining members has the map that removed this member. Until then it
// resends the map, because the removed member may be the only node that knows the decision.
func (m *Member) MayExit(now int64, knows func(ring.NodeID) bool) bool {
	if m.Mover.Majority(m.Moves.Removal(), knows) {
		return true
	}
	m.out.own = append(m.out.own, m.Moves.announce(now)...)
	return false
}
