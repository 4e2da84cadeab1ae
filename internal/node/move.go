package node

import (
	"errors"

	"shoal/internal/member"
	"shoal/ring"
)

// Partitions move one place at a time: what a node proposes for that is decided by member.Moves, as part of its
// timers.

const (
	moveEvery  = 500  // ms between two proposals of a node, and up to as much again
	movePause  = 2000 // ms that a node which has just begun looks for the others
	leaveEvery = 1000 // ms between two looks at what owners lack of a replica that lost its place
	leaveRows  = 512  // looked at for that in one timer tick
	// ms that a node without data stays, so that clients hear of it; up to as much again while operations are under way
	drainFor  = 3000
	tellEvery = 500  // ms between two words to those who stay
	awayAfter = 5000 // ms: who has just joined, or starts again, is not away
)

// ErrLeft is why a node ends that an operator has told to leave: it holds nothing, and is no member any more.
var ErrLeft = errors.New("the node has left the cluster: its data is with the others, and its folder can be deleted")

// moves proposes the next step, if there is one. The lock is held.
func (n *Node) moves(now int64) {
	n.server.Follow(n.mu.ring, n.mu.Moves.Draining())
	if n.mu.knowLeft != nil && n.mu.Moves.MayEnd(now, func(id ring.NodeID) bool { return n.mu.knowLeft[id] }) {
		n.fail(ErrLeft)
	}
	next, step := n.mu.Moves.Next(now, n.store.hasHints)
	if next == nil {
		return
	}
	if n.mu.Propose(now, next) != nil {
		return // another change comes first
	}
	n.log.Info("partitions move", "step", string(step), "epoch", next.Epoch, "still moving", next.Moving())
}

// hasHints reports whether this node still holds anything for others. Clients do not count: those that know one node
// alone would keep it for ever. They are told that it has left, and lose their connections.
func (s *store) hasHints() bool {
	hints, _ := s.HintStats()
	return hints > 0
}

// leave takes in a map that does not list this node any more.
func (n *Node) leave(m *ring.Map) {
	if x, _ := n.mu.ring.Member(n.id.Node); x.State != ring.Leaving {
		n.fail(member.Expulsion(m, x))
		return
	}
	n.mu.displaced, n.mu.knowLeft = "this node has left the cluster", map[ring.NodeID]bool{}
	n.log.Info("the ring map does not list this node any more", "epoch", m.Epoch)
}

// knowsOfLeaving notes that a member takes this node for none, and reports whether that is as it should be.
func (n *Node) knowsOfLeaving(id ring.NodeID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.knowLeft == nil {
		return false
	}
	n.mu.knowLeft[id] = true
	return true
}

// away says who is to be given nothing new, since it could not be reached for a while. The lock is held.
func (n *Node) away(id ring.NodeID) bool {
	return n.mu.Roster.Away(n.now(), id)
}
