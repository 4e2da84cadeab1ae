package webconsole

import (
	"context"
	"fmt"
	"net/http"
)

// Playground injects faults into a cluster that runs in this process. Nodes are given by name.
type Playground interface {
	State() PlaygroundState
	// SetLink cuts or heals the link between two nodes.
	SetLink(a, b string, cut bool) error
	// Split cuts the cluster into two sides that both accept writes, and lowers the quorums if that is necessary.
	Split(ctx context.Context) error
	// HealAll heals every link, and restores the quorums.
	HealAll() error
	Stop(name string) error
	Start(name string) error
}

// PlaygroundState is the faults that a Playground has injected.
type PlaygroundState struct {
	Nodes         []PlaygroundNode `json:"nodes"`
	Cuts          [][2]string      `json:"cuts"`
	Sides         [][]string       `json:"sides"` // groups of running nodes that are connected, perhaps through others
	QuorumLowered bool             `json:"quorum_lowered"`
}

// PlaygroundNode is one node of a PlaygroundState.
type PlaygroundNode struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Running bool   `json:"running"`
}

type playRequest struct {
	Action string `json:"action"`
	A      string `json:"a"`
	B      string `json:"b"`
}

// play runs an action of the playground. No command can cut a link or start a node, so the permission to stop one with
// SHUTDOWN stands for all actions.
func (a *api) play(r *http.Request, q playRequest) (state PlaygroundState, err error) {
	p, c := a.playground, callerOf(r)
	switch {
	case p == nil:
		return state, refuse(http.StatusNotFound, "the playground exists only in shoal dev")
	case q.Action == "state":
		return p.State(), nil
	case c.node.Entrance.Permits(c.who, [][]byte{[]byte("shutdown")}) != nil:
		return state, refuse(http.StatusForbidden, "only a user who may run SHUTDOWN can use the playground")
	}
	switch q.Action {
	case "cut", "heal":
		err = p.SetLink(q.A, q.B, q.Action == "cut")
	case "split":
		err = p.Split(r.Context())
	case "heal-all":
		err = p.HealAll()
	case "stop":
		err = p.Stop(q.A)
	case "start":
		err = p.Start(q.A)
	default:
		err = fmt.Errorf("the action %q is not state, cut, heal, split, heal-all, stop or start", q.Action)
	}
	return p.State(), err
}
