package executor

import (
	"cmp"
	"errors"
	"fmt"

	"shoal/internal/admin"
	"shoal/internal/member"
	"shoal/ring"
)

// members returns the members of the ring map, if there is one. The lock is held.
func (x *Executor) members() []ring.Member {
	if m := x.member.Map(); m != nil {
		return m.Members
	}
	return nil
}

// Install gives the member its first ring map of this boot.
func (x *Executor) Install(m *ring.Map, origin member.Origin) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.store.RaiseFormat(m.Level()); err != nil {
		return err
	}
	return x.member.Start(x.clock.Now(), m, origin)
}

// onInstalled passes on a ring map that the member has installed. The lock is held.
func (x *Executor) onInstalled(was, m *ring.Map) {
	x.scans.lister.Install(x.member.SiteMap())
	x.evictor.install(m)
	x.blocked.waiters.Install(m)
	x.followReadQuorum()
	x.observer.Installed(m)
	x.timers.stirred = true
	if was != nil {
		x.log.Info("ring map changed", "epoch", m.Epoch, "members", len(m.Members), "moving", m.Moving())
	}
	if was == nil && !hasReplicas(m, x.self.ID) {
		x.log.Info(fmt.Sprintf(`this node's site has no replicas, so it forwards its clients' commands: to give it `+
			`data, run "shoal site add %s"`, m.SiteName(x.self.ID)))
	}
	if was != nil && m.Level() > was.Level() {
		x.log.Info("all members support a higher feature level; older releases can no longer run in this cluster",
			"level", m.Level())
	}
}

// hasReplicas reports whether a member's site is to have replicas.
func hasReplicas(m *ring.Map, id ring.NodeID) bool { return m.Sites().ByID(m.SiteOf(id)).Replicas > 0 }

// onRemoved handles a ring map that no longer lists this node. The lock is held.
func (x *Executor) onRemoved(m *ring.Map) {
	if self, _ := x.member.Map().Member(x.self.ID); self.State != ring.Leaving {
		x.tasks.Fail(member.RemovalError(m, self))
		return
	}
	x.service.refusal, x.service.leftKnownBy = "this node has left the cluster", map[ring.NodeID]bool{}
	x.log.Info("the ring map no longer lists this node", "epoch", m.Epoch)
}

// Map returns the agreed ring map; nil until the node has one.
func (x *Executor) Map() *ring.Map {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.member.Map()
}

// Adopt installs a map of this cluster, if it is newer than the node's.
func (x *Executor) Adopt(m *ring.Map) {
	x.tick(func(now int64) { x.member.Adopt(now, m) })
}

// Propose proposes the successor of a ring map. plan runs under the lock.
func (x *Executor) Propose(m *ring.Map, plan admin.Planner) (err error) {
	x.tick(func(now int64) {
		if x.member.Map().Epoch != m.Epoch {
			err = errors.New("the ring map has just changed")
			return
		}
		var next *ring.Map
		if next, err = plan(m, func(id ring.NodeID) bool { return x.member.Roster.Away(now, id) }); err != nil {
			return
		}
		if err = x.member.Propose(now, next); err != nil {
			err = fmt.Errorf("another change of the ring map is in progress: %w", err)
		}
	})
	return err
}

// Withdraw is ring.Agreement.Withdraw.
func (x *Executor) Withdraw(next *ring.Map) (withdrawn bool) {
	x.locked(func() { withdrawn = x.member.Withdraw(next) })
	return withdrawn
}

// ProposeJoin proposes the successor of a ring map that admits a node; see member.Roster.Successor.
func (x *Executor) ProposeJoin(m *ring.Map, req member.JoinRequest, found member.Probe) error {
	return x.Propose(m, func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
		next, err := x.member.Roster.Successor(x.clock.Now(), m, req, found)
		if errors.As(err, new(member.Refusal)) {
			return nil, err
		}
		return next, cmp.Or(x.member.Roster.CheckMajority(m), err)
	})
}

// Away is member.Roster.Away.
func (x *Executor) Away(id ring.NodeID) (away bool) {
	x.locked(func() { away = x.member.Roster.Away(x.clock.Now(), id) })
	return away
}

// CheckGone is member.Roster.CheckGone.
func (x *Executor) CheckGone(old ring.Member, found member.Probe) (err error) {
	x.locked(func() { err = x.member.Roster.CheckGone(old, found) })
	return err
}

// Replaces is member.Roster.Replaces.
func (x *Executor) Replaces(id ring.NodeID) (replaces bool) {
	x.locked(func() { replaces = x.member.Roster.Replaces(id) })
	return replaces
}

// HasLeft reports whether this node has left the cluster at an operator's request.
func (x *Executor) HasLeft() (left bool) {
	x.locked(func() { left = x.service.leftKnownBy != nil })
	return left
}

// ConfirmLeft records that a member knows that this node has left. It requires HasLeft.
func (x *Executor) ConfirmLeft(id ring.NodeID) {
	x.locked(func() { x.service.leftKnownBy[id] = true })
}

// ErrLeft is the failure of a node that has finished leaving its cluster.
var ErrLeft = errors.New("the node has left the cluster: the other nodes have its data, and its data directory can " +
	"be deleted")

// proposeMove proposes a higher feature level, new Raft groups or the next step of moving partitions, if the member has
// one of them, and stops a node that has left.
func (x *Executor) proposeMove(now int64) {
	knownBy := x.service.leftKnownBy
	x.clients.Follow(x.member.SiteMap(), x.member.Moves.Draining())
	if knownBy != nil && x.member.MayExit(now, func(id ring.NodeID) bool { return knownBy[id] }) {
		x.tasks.Fail(ErrLeft)
	}
	if next := x.member.NextLevel(now); next != nil && x.member.Propose(now, next) == nil {
		return
	}
	if next := x.member.NextGenerations(now); next != nil && x.member.Propose(now, next) == nil {
		return
	}
	next, step := x.member.NextMove(now, func() bool { // a leaving node stays while it holds writes for others
		hints, _ := x.store.HintStats()
		return hints > 0
	})
	if next == nil || x.member.Propose(now, next) != nil { // an error means that another change is in progress
		return
	}
	x.log.Info("moving partitions", "step", string(step), "epoch", next.Epoch, "remaining", next.Moving())
}
