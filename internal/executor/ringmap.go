package executor

import (
	"errors"
	"fmt"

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

func (x *Executor) install(m *ring.Map, origin member.Origin) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.member.Start(x.clock.Now(), m, origin)
}

// onInstalled passes on a ring map that the member has installed. The lock is held.
func (x *Executor) onInstalled(was, m *ring.Map) {
	x.scans.lister.Install(x.member.SiteMap().Within(x.span))
	x.evictor.install(m)
	x.blocked.waiters.Install(x.member.SpanMap())
	x.followReadQuorum()
	x.observer.Adopted(m)
	x.board.installed(x.span, m, x.observer.Installed)
	if was != nil {
		x.board.spread(x.span, m)
	}
	x.timers.stirred = true
	if was != nil {
		x.nodeLog.Info("ring map changed", "epoch", m.Epoch, "members", len(m.Members), "moving", m.Moving())
	}
	if was == nil && !hasReplicas(m, x.self.ID) {
		x.nodeLog.Info(fmt.Sprintf(`this node's site has no replicas, so it forwards its clients' commands: to give `+
			`it data, run "shoal site add %s"`, m.SiteName(x.self.ID)))
	}
	if was != nil && m.Level() > was.Level() {
		x.nodeLog.Info("all members support a higher feature level; older releases can no longer run in this cluster",
			"level", m.Level())
	}
}

// hasReplicas reports whether a member's site is to have replicas.
func hasReplicas(m *ring.Map, id ring.NodeID) bool { return m.Sites().ByID(m.SiteOf(id)).Replicas > 0 }

// onRemoved handles a ring map that no longer lists this node. The lock is held.
func (x *Executor) onRemoved(m *ring.Map) {
	x.board.spread(x.span, m)
	if self, _ := x.member.Map().Member(x.self.ID); self.State != ring.Leaving {
		x.tasks.Fail(member.RemovalError(m, self))
		return
	}
	x.service.refusal, x.service.leftKnownBy = "this node has left the cluster", map[ring.NodeID]bool{}
	x.nodeLog.Info("the ring map no longer lists this node", "epoch", m.Epoch)
}

// ErrLeft is the failure of a node that has finished leaving its cluster.
var ErrLeft = errors.New("the node has left the cluster: the other nodes have its data, and its data directory can " +
	"be deleted")

// proposeMove proposes a higher feature level, new Raft groups or the next step of moving partitions, if the member has
// one of them, and stops a node that has left.
func (x *Executor) proposeMove(now int64) {
	if x.span.IsFirst() {
		x.followLeaving(now)
	} else {
		x.publishStanding()
	}
	if next := x.member.NextLevel(now); next != nil && x.member.Propose(now, next) == nil {
		return
	}
	if next := x.member.NextGenerations(now); next != nil && x.member.Propose(now, next) == nil {
		return
	}
	next, step := x.member.NextMove(now, x.hasHints)
	if next == nil || x.member.Propose(now, next) != nil { // an error means that another change is in progress
		return
	}
	x.log.Info("moving partitions", "step", string(step), "epoch", next.Epoch, "remaining", next.Moving())
}

// hasHints reports whether the store holds writes for others, for which a leaving node stays.
func (x *Executor) hasHints() bool {
	hints, _ := x.store.HintStats()
	return hints > 0
}

func (x *Executor) followLeaving(now int64) {
	knownBy := x.service.leftKnownBy
	x.clients.Follow(x.member.SiteMap(), x.member.Moves.Draining())
	idle := x.clients.Dismiss(x.member.Moves.Closing())
	x.member.Moves.SetServing(!idle)
	if knownBy != nil && x.member.MayExit(now, func(id ring.NodeID) bool { return knownBy[id] }) {
		x.tasks.Fail(ErrLeft)
	}
}

// publishStanding tells the first executor what this one can vouch for.
func (x *Executor) publishStanding() {
	if standing := x.member.Standing(x.hasHints); standing != *x.entry.standing.Load() {
		x.entry.standing.Store(new(standing))
		x.board.entries[0].mail.stir()
	}
}
