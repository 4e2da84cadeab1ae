package sim

import (
	"errors"
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/ring"
)

// In some worlds an operator adds, removes and reweighs nodes and cancels plans at random, with overlapping commands,
// while everything else continues. Nodes that have left rejoin with new identities.

func (c *Config) shapeMoves(r *random) {
	c.start = c.members
	if !r.percent(movesShare) || c.sequence || c.fulls || c.locks {
		return
	}
	if c.r+c.w != c.n+1 || min(c.r, c.w) < 2 { // shrinking owner lists are unsafe if R or W is 1
		c.n, c.r, c.w = 3, 2, 2
	}
	c.joins, c.vanish, c.careful, c.anything = false, false, true, false
	c.moves = r.between(50, 1500)
	c.members = c.n + r.between(1, 3)
	// A corrupt row of the last copy would block every move.
	c.force = c.faults && !c.counts && c.corruptions == 0 && c.moves%3 == 0
	c.start = r.between(c.n, c.members)
	if r.percent(25) {
		c.start = r.between(1, c.n)
	}
	c.load, c.ranges, c.every = max(c.load, 4000), r.between(1, 3), min(c.every, 1000)
	if c.hints {
		c.strict = false
	}
	switch {
	case !c.faults: // no client may notice, so no value may travel longer than an operation's deadline
		c.bulk = false
		c.entries, c.skew, c.moves = max(c.entries, 20), min(c.skew, 300), r.between(30, 600)
		c.flushes, c.wild, c.latency = c.flushes && c.clients == 1, false, min(c.latency, 8)
	case !c.hints && r.percent(40): // maps that spread slowly, while quorums are read
		c.strict, c.cuts, c.kills, c.contexts, c.owned = true, true, r.percent(50), true, false
		c.keys, c.q, c.clients, c.flushes = r.between(1, 2), r.between(1, 2), 4, false
		c.moves, c.pause, c.latency = r.between(40, 300), r.between(100, 500), r.between(1, 30)
		c.wild = r.percent(40)
		c.lostWrites, c.loss, c.late = min(c.lostWrites, 20), min(c.loss, 5), min(c.late, 2)
		c.every = min(c.every, 400)
	}
}

// movesShare is the percentage of worlds with ring changes.
var movesShare = 12

// promised returns the number of copies that a write is guaranteed, whichever map its coordinator has.
func (w *World) promised(p ring.Partition) int {
	least := min(w.cfg.w, w.owners())
	if w.cfg.moves == 0 {
		return least
	}
	for _, n := range w.nodes {
		if n.disk.ring != nil {
			least = min(least, fewestOwners(n.disk.ring, p))
		}
	}
	return least
}

// change runs an operator's command, and schedules the next.
func (w *World) change() {
	if w.cfg.moves == 0 || w.ending {
		return
	}
	w.push(event{at: w.now + int64(w.rand.between(w.cfg.moves/20+1, w.cfg.moves)), kind: evChange})
	if w.cfg.force && w.stepMajorityLoss() {
		return
	}
	at := w.nodes[w.rand.below(len(w.nodes))]
	if !at.up || at.disk.ring == nil || at.Proposing() {
		return
	}
	m, x := at.disk.ring, w.nodes[w.rand.below(len(w.nodes))]
	for _, dead := range m.Members {
		if w.byID(dead.ID) < 0 && !w.waits(dead) {
			checkGC := func(away func(ring.NodeID) bool) (*ring.Map, error) {
				return m.PlanState(dead.ID, away, ring.Lost)
			}
			if !m.Lost(dead.ID) && !w.command(at, "FORGET", checkGC) { // all others are to leave
				w.command(at, "CANCEL", func(func(ring.NodeID) bool) (*ring.Map, error) { return m.Cancelled(), nil })
			}
			return
		}
	}
	if w.healing || w.resize(at) {
		return
	}
	switch k := w.rand.below(100); {
	case !m.Knows(x.id):
		if x.up && x.disk.ring == nil && !w.newest().Knows(x.id) {
			w.push(event{at: w.now + int64(w.rand.between(10, 150)), kind: evJoin, node: x.index, bootID: x.bootID})
			w.command(at, "JOIN", func(func(ring.NodeID) bool) (*ring.Map, error) {
				return at.Roster.Successor(at.now(), at.Map(), member.JoinRequest{Member: x.member, Staged: k < 25},
					member.Probe{})
			})
		}
	case k < 40:
		if staying(m) > 1+w.rand.below(w.cfg.n) {
			w.command(at, "LEAVE", func(away func(ring.NodeID) bool) (*ring.Map, error) {
				return m.PlanState(x.id, away, ring.Leaving)
			})
		}
	case k < 80:
		w.command(at, "WEIGHT", func(away func(ring.NodeID) bool) (*ring.Map, error) {
			return m.PlanChange(x.id, away, func(x *ring.Member) {
				x.Weight, x.State = uint32(w.rand.between(1, 3)), ring.Staying
			})
		})
	default:
		w.command(at, "CANCEL", func(func(ring.NodeID) bool) (*ring.Map, error) { return m.Cancelled(), nil })
	}
}

func staying(m *ring.Map) (n int) {
	for _, x := range m.Members {
		if x.State == ring.Staying {
			n++
		}
	}
	return n
}

// command reports whether the ring accepts the change.
func (w *World) command(at *node, what string, plan func(away func(ring.NodeID) bool) (*ring.Map, error)) bool {
	next, err := plan(func(id ring.NodeID) bool { return at.Roster.Away(at.now(), id) })
	if err == nil {
		w.propose(at, next, what)
	}
	return err == nil
}

// waits reports whether a new node is waiting to replace a member whose disk was lost.
func (w *World) waits(dead ring.Member) bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool {
		return n.disk.replaces && n.disk.ring == nil && n.member.Name == dead.Name
	})
}

func (w *World) propose(at *node, next *ring.Map, what string) {
	err := at.Propose(at.now(), next)
	if err != nil && !errors.Is(err, ring.ErrBusy) && !errors.Is(err, ring.ErrNotMember) {
		w.fail("propose: %v", err)
	}
	if err == nil {
		w.stats.changes++
		w.trace("%s, proposed by node %d for epoch %d: %s", what, at.index, next.Epoch, w.lists(next))
	}
	at.take(input{kind: evWork})
}

func (w *World) lists(m *ring.Map) (s string) {
	for p := range m.Q {
		for i, list := range [][]ring.NodeID{m.Owners[p], m.NextOf(ring.Partition(p))} {
			if i > 0 && list != nil {
				s += ">"
			}
			for _, id := range list {
				s += string(rune('A' + w.byID(id))) // @: its disk was lost
			}
		}
		s += " "
	}
	return s
}

// move proposes the next map that this node wants.
func (n *node) move(now int64) {
	busy := func() bool { return n.busy() && !bug(LeavesWithHints) }
	if next, what := n.NextMove(now, busy); next != nil {
		n.w.propose(n, next, string(what))
	}
}

// busy reports whether a leaving node has work left.
func (n *node) busy() bool {
	return len(n.disk.live.hints()) > 0 || n.Coord.Pending() > 0 ||
		slices.ContainsFunc(n.w.ops, func(op *operation) bool { return op.node == n.index && op.begun > 0 && !op.done })
}

// goes handles a map that does not list this node.
func (n *node) goes(*ring.Map) {
	n.w.push(event{at: n.w.now, kind: evOut, node: n.index, bootID: n.bootID})
}

// exitRemoved stops a removed node once a majority of the remaining members has the map that removed it. Until then it
// may be the only node that knows the decision.
func (w *World) exitRemoved(n *node) {
	m := n.Moves.Removal()
	if n.MayExit(n.now(), func(id ring.NodeID) bool {
		i := w.byID(id)
		return i >= 0 && w.nodes[i].disk.ring != nil && w.nodes[i].disk.ring.Epoch >= m.Epoch
	}) || bug(LeftUnannounced) {
		w.endFormerMember(n)
		return
	}
	n.take(input{kind: evWork})
	w.push(event{at: w.now + 50, kind: evOut, node: n.index, bootID: n.bootID})
}

// endFormerMember stops a removed node. A new one may take its machine.
func (w *World) endFormerMember(n *node) {
	w.trace("OUT node %d", n.index)
	for p, r := range n.disk.live[:w.cfg.q] {
		if old, restored := n.drained[p]; r != nil && !(restored && old.Covers(&r.Clock)) {
			w.fail("gone with data: node %d is no member any more and holds a replica of partition %d", n.index, p)
		}
	}
	for key, hint := range n.disk.live.hints() {
		if !causal.Same(hint, n.delivered[key]) {
			w.fail("gone with data: node %d is no member any more and holds hints", n.index)
			break
		}
	}
	w.stats.gone++
	w.stop(n, newState(w.cfg.q))
	w.renewIdentity(n)
	n.disk.replaces = false
}

// settleMoves checks that all moves finish after the last command and the last fault.
func (w *World) settleMoves() {
	for limit := w.now + 60_000; w.cfg.moves > 0 && w.broken == nil && w.moving() != ""; w.advance(w.now + 100) {
		if w.now > limit {
			w.fail("moving: 60 s after the last fault partitions still move: %s: %s", w.lists(w.newest()), w.moving())
		}
	}
}

// moving describes a move in progress, or returns "".
func (w *World) moving() string {
	m := w.newest()
	if m.Moving() > 0 {
		return "partitions have other owners than wanted"
	}
	for _, x := range m.Members {
		if w.byID(x.ID) < 0 {
			return "a member whose disk was lost is still in the map"
		}
	}
	for _, n := range w.nodes {
		x, member := m.Member(n.id)
		switch {
		case !member && n.disk.ring != nil && n.up:
			return fmt.Sprintf("node %d has not heard that it is no member", n.index)
		case !member:
		case !n.up || n.disk.ring == nil || n.disk.ring.Epoch != m.Epoch:
			return fmt.Sprintf("node %d has another map", n.index)
		case len(n.Leaver.RetiredReplicas()) > 0:
			return fmt.Sprintf("node %d holds partitions %v without a position", n.index, n.Leaver.RetiredReplicas())
		case x.State == ring.Leaving && m.Without(n.id) != nil:
			return fmt.Sprintf("node %d is to leave", n.index)
		}
		for p, r := range n.disk.live[:w.cfg.q] {
			if member && r != nil && r.Syncing {
				return fmt.Sprintf("node %d does not act for its position in partition %d", n.index, p)
			}
		}
	}
	return ""
}

// serves reports whether clients are sent to a node. It must not be about to leave and, in worlds without faults, must
// be connected to the others.
func (w *World) serves(n *node) bool {
	if !n.up || n.disk.ring == nil || n.Moves.Draining() {
		return false
	}
	if w.cfg.moves > 0 && !w.cfg.faults {
		for _, x := range n.disk.ring.Members {
			if i := w.byID(x.ID); i >= 0 && i != n.index && n.session[i] == 0 {
				return false
			}
		}
	}
	return true
}

// members are the nodes that the newest map lists.
func (w *World) members() (out []*node) {
	for _, n := range w.nodes {
		if w.newest().Knows(n.id) {
			out = append(out, n)
		}
	}
	return out
}

// checkDropping checks that no copy is deleted that is still needed. Writes since the position was lost have their
// copies elsewhere.
func (o *oracle) checkDropping(d *disk, p ring.Partition) {
	for _, f := range o.facts {
		if f.op.partition != p || f.at > d.hosted[p] || f.collected || f.forgotten || f.void || !f.acked && f.op.done ||
			!o.holds(d.live[p].rows[f.key], f) || o.removedWithoutTrace(f) || o.evictedForGood(f) {
			continue
		}
		copies := 0
		for _, n := range o.w.nodes { // an owner may have confirmed it, and lost its disk since
			if n.index != d.node && (f.broken.has(n.index) || n.disk.synced[p] != nil && o.reflects(n.disk.synced, f)) {
				copies++
			}
		}
		if copies < min(max(1, f.want), len(o.w.newest().OwnersOf(p))) {
			o.w.fail("deleted too early: node %d deletes its replica of partition %d with %s of key %s (%s, op %d), "+
				"which %d others hold durably",
				d.node, p, o.name(f.dot), f.key, f.value, f.op.id, copies)
			return
		}
	}
}

// admits reports whether the rest of a frame may be processed after its maps.
func (n *node) admits(now int64, in *input, from ring.NodeID, epoch uint64, msgs []wire.Message) bool {
	if bug(QuorumOfOldOwners) && n.Coord.Pending() > 0 {
		defer n.SetCoordinator(n.Coord)
		n.NewCoordinator(n.coordinator(), n.Syncer.InSync) // it gets the map instead
	}
	if bug(NewerEpochAccepted) || n.Admit(now, from, epoch, msgs) {
		return true
	}
	// In such a world, the frame with the map merely arrives later.
	if !n.w.cfg.faults && epoch > n.disk.ring.Epoch && n.Moves.Removal() == nil {
		n.w.push(event{
			at: n.w.now + 3, kind: evFrame, node: n.index, peer: in.peer, session: n.session[in.peer],
			frame: in.frame, sent: in.sent, doubled: in.twice, actor: in.actor,
		})
	}
	return false
}
