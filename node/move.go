package node

import (
	"errors"

	"shoal/antientropy"
	"shoal/ring"
	"shoal/wire"
)

// Partitions move one place at a time: what a node proposes for that is decided by antientropy.Mover, as part of its
// timers.

const (
	moveEvery  = 500  // ms between two proposals of a node, and up to as much again
	movePause  = 2000 // ms that a node which has just begun looks for the others
	leaveEvery = 1000 // ms between two looks at what owners lack of a replica that lost its place
	leaveRows  = 512  // looked at for that in one timer tick
	drainFor   = 3000 // ms that a node without data stays, so that clients hear of it; up to as much again while operations are under way
	tellEvery  = 500  // ms between two words to those who stay
	awayAfter  = 5000 // ms: who has just joined, or starts again, is not away
)

// ErrLeft is why a node ends that an operator has told to leave: it holds nothing, and is no member any more.
var ErrLeft = errors.New("the node has left the cluster: its data is with the others, and its folder can be deleted")

// leaving is a node on its way out.
type leaving struct {
	since    int64                // unix ms since when it holds nothing; 0: it does
	farewell *ring.Map            // the map that does not list this node any more
	know     map[ring.NodeID]bool // members that have it
	said     int64                // when they were told last, unix ms

	gone map[ring.NodeID]int64 // members without a connection, and since when, unix ms
}

// moves proposes the next step, if there is one. The lock is held.
func (n *Node) moves(now int64) {
	if n.mu.farewell != nil {
		n.saysGoodbye(now)
		return
	}
	if n.mu.ring == nil || n.mu.Proposing() || n.mu.room.full {
		return
	}
	next, step := n.mu.Mover.Next(now, n.busy)
	if next == nil {
		n.mu.since = 0
		return
	}
	if step == antientropy.Go {
		if n.mu.since == 0 {
			n.mu.since = now
		}
		if now < n.mu.since+drainFor || n.mu.Coord.Pending() > 0 && now < n.mu.since+2*drainFor {
			return
		}
	}
	n.mu.Mover.Rest(now + moveEvery + int64(n.world.Random()%moveEvery))
	if n.mu.Propose(now, next) != nil {
		return // another change comes first
	}
	n.log.Info("partitions move", "step", string(step), "epoch", next.Epoch, "still moving", next.Moving())
}

// busy reports whether this node still holds anything for others. Clients do not count: those that know one node alone
// would keep it for ever. They are told that it has left, and lose their connections.
func (n *Node) busy() bool {
	hints, _ := n.store.HintStats()
	return hints > 0
}

// leave takes in a map that does not list this node any more.
func (n *Node) leave(m *ring.Map) {
	if x, _ := n.mu.ring.Member(n.id.Node); x.State != ring.Leaving {
		n.fail(errors.New(expelled(m, x)))
		return
	}
	if n.mu.farewell == nil {
		n.mu.displaced = "this node has left the cluster"
		n.mu.know = map[ring.NodeID]bool{}
		n.log.Info("the ring map does not list this node any more", "epoch", m.Epoch)
	}
	if n.mu.farewell == nil || m.Epoch > n.mu.farewell.Epoch {
		n.mu.farewell = m
	}
}

// saysGoodbye ends the node once a majority of those who stay has the map without it: it may be the only one that knows
// what was decided.
func (n *Node) saysGoodbye(now int64) {
	if n.mu.Mover.Majority(n.mu.farewell, func(id ring.NodeID) bool { return n.mu.know[id] }) {
		n.fail(ErrLeft)
		return
	}
	if now < n.mu.said+tellEvery {
		return
	}
	n.mu.said = now
	for _, x := range n.mu.farewell.Members {
		n.mu.Send(x.ID, wire.Item{Kind: wire.ItemMap, Blob: n.mu.farewell.Append(nil)})
	}
}

// knowsOfLeaving notes that a member takes this node for none, and reports whether that is as it should be.
func (n *Node) knowsOfLeaving(id ring.NodeID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.farewell == nil {
		return false
	}
	n.mu.know[id] = true
	return true
}

// away says who is to be given nothing new, since it could not be reached for a while. The lock is held.
func (n *Node) away(id ring.NodeID) bool {
	since, gone := n.mu.gone[id]
	return gone && n.now() > since+awayAfter
}

// awaits notes since when the members of a new map are missing. The lock is held.
func (n *Node) awaits(m *ring.Map) {
	for _, x := range m.Members {
		if _, gone := n.mu.gone[x.ID]; !gone && x.ID != n.id.Node && !n.mu.Linked(x.ID) {
			n.mu.gone[x.ID] = n.now()
		}
	}
}
