package node

import (
	"context"
	"slices"

	"shoal/resp"
	"shoal/ring"
)

// nodeControl takes the commands of RING NODE to other nodes. It implements resp.NodeControl.
type nodeControl struct {
	env
	peers *peerConfig
}

func (c nodeControl) Reachable() []ring.Member {
	m := c.peers.ring()
	if m == nil {
		return nil
	}
	unreachable := func(x ring.Member) bool { return c.peers.courier.via(x.ID) == 0 }
	return slices.DeleteFunc(slices.Clone(m.Members), unreachable)
}

func (c nodeControl) AskClients(peers []ring.Member, q resp.ClientRequest) []resp.ClientResult {
	ctx, cancel := c.peers.courier.ask.within(c.tasks.Ctx, c.opts.Timeout+q.Delay())
	defer cancel()
	results := make([]resp.ClientResult, len(peers))
	forEach(ctx, peers, func(ctx context.Context, i int) { results[i] = c.askClients(ctx, peers[i], q) })
	return results
}

func (c nodeControl) askClients(ctx context.Context, peer ring.Member, q resp.ClientRequest) resp.ClientResult {
	result := resp.ClientResult{Node: peer, Err: errPeerDown}
	if c.peers.courier.via(peer.ID) == 0 {
		return result
	}
	q.To = peer.ID
	for _, a := range c.peers.courier.send(ctx, peer, request{Clients: &q}) {
		switch {
		case a.err != nil:
			result.Err = errPeerSilent
		case a.Clients == nil:
			result.Err = resp.ErrOldNode
		default:
			return resp.ClientResult{Node: peer, ClientReply: *a.Clients}
		}
	}
	return result
}

func (c nodeControl) ConfigOn(peer ring.Member, args []string) resp.ConfigResult {
	ctx, cancel := context.WithTimeout(c.tasks.Ctx, configTimeout)
	defer cancel()
	return c.peers.runOn(ctx, peer, args)
}

// ShareConfig ignores failures, because the announcements bring the values to the nodes that have missed them.
func (c nodeControl) ShareConfig(values resp.SharedValues) {
	ctx, cancel := c.peers.courier.ask.within(c.tasks.Ctx, c.opts.Timeout)
	defer cancel()
	peers := c.Reachable()
	forEach(ctx, peers, func(ctx context.Context, i int) {
		_, _ = c.peers.request(ctx, peers[i], configRequest{Share: values})
	})
}
