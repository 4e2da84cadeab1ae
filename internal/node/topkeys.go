package node

import (
	"context"
	"errors"

	"shoal/internal/catalog"
	"shoal/internal/executor"
	"shoal/internal/snapshot/online"
	"shoal/internal/topkeys"
	"shoal/ring"
)

// The node's side of the interfaces of package topkeys.

// newTopKeys returns the part that ranks this node's keys, and the one that asks all nodes.
func newTopKeys(
	e env, source executor.Snapshots, post courier, users *catalog.Users,
) (*topkeys.Responder, *topkeys.Cluster) {
	sampler := new(topkeys.Sampler)
	own := topkeys.NewResponder(rankedNode{source, users}, sampler)
	return own, &topkeys.Cluster{Members: rankedMembers{memberView{e.self.ID, post}, own}, Sampler: sampler}
}

// rankedNode implements topkeys.Node.
type rankedNode struct {
	executor.Snapshots
	*catalog.Users
}

func (n rankedNode) Freeze(p ring.Partition) (rows topkeys.Rows, at int64, err error) {
	freeze := func(r online.Replica) { rows, at, err = online.FreezeKeys(r, p, false) }
	if refused := n.WithReplica(p, freeze); refused != nil {
		return nil, 0, refused
	}
	return rows, at, err
}

// rankedMembers implements topkeys.Members.
type rankedMembers struct {
	memberView
	own *topkeys.Responder
}

// Map has the owners in this node's site only, so that no walk waits for another.
func (m rankedMembers) Map() *ring.Map { return m.memberView.Map().SeenFrom(m.self) }

func (m rankedMembers) Ask(ctx context.Context, to ring.Member, q topkeys.Request) (topkeys.Reply, error) {
	if to.ID == m.self {
		return m.own.Answer(ctx, q), nil
	}
	switch r, err := m.await(ctx, to, request{TopKeys: &q}); {
	case err != nil:
		return topkeys.Reply{}, errors.New("it does not answer")
	case r.TopKeys == nil:
		return topkeys.Reply{}, errors.New("it runs a release without TOPKEYS")
	default:
		return *r.TopKeys, nil
	}
}
