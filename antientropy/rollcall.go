package antientropy

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// rollCall tracks which incarnation of each member this node is connected to. A survey names them all, so that its
// answers are about the same processes.
type rollCall struct {
	up    map[ring.NodeID]bool // this node is always up
	boots map[ring.NodeID]causal.Actor
}

func newRollCall(self ring.NodeID, incarnation causal.Actor) rollCall {
	return rollCall{up: map[ring.NodeID]bool{self: true}, boots: map[ring.NodeID]causal.Actor{self: incarnation}}
}

// allConnected reports whether every member is connected.
func (c *rollCall) allConnected(r *ring.Map) bool {
	for i := range r.Members {
		if !c.up[r.Members[i].ID] {
			return false
		}
	}
	return true
}

// of returns the members and their incarnations.
func (c *rollCall) of(r *ring.Map) (members []ring.NodeID, boots []wire.Boot) {
	for i := range r.Members {
		id := r.Members[i].ID
		members, boots = append(members, id), append(boots, wire.Boot{Node: id, Incarnation: c.boots[id]})
	}
	return members, boots
}

// matches reports whether every member that this node is connected to has the given incarnation.
func (c *rollCall) matches(boots []wire.Boot) bool {
	for _, b := range boots {
		if c.up[b.Node] && c.boots[b.Node] != b.Incarnation {
			return false
		}
	}
	return true
}
