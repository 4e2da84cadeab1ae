package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"shoal/internal/catalog"
	"shoal/ring"
)

// fetchCatalogTimeout bounds the delay that silent members add to a start.
const fetchCatalogTimeout = time.Second

// fetchCatalog fetches the users, libraries and policies of the other members before the node serves. An edit of its
// configuration or a client's command would otherwise build on outdated entries, and undo the changes that it has
// missed on all nodes. It returns once a majority of the members, counting this node, has answered.
func fetchCatalog(ctx context.Context, c *catalog.Catalog, ask requester, m *ring.Map, others []ring.Member) {
	ctx, cancel := context.WithTimeout(ctx, fetchCatalogTimeout)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	outcomes := make(chan error, len(others))
	for _, x := range others {
		all.Go(func() { outcomes <- c.Fetch(ctx, unconnectedPeers{ask, m.Cluster}, x) })
	}
	for asked, answered := 0, 1; asked < len(others) && 2*answered <= len(m.Members); asked++ {
		if <-outcomes == nil {
			answered++
		}
	}
}

// unconnectedPeers implements catalog.Peers for a node that has no peer connections yet.
type unconnectedPeers struct {
	ask     requester
	cluster ring.ClusterID
}

var errOtherNode = errors.New("another node answers at the member's address")

func (unconnectedPeers) Reachable() []ring.Member { return nil }

// Request first checks who answers, because a node of another cluster may have the address by now.
func (p unconnectedPeers) Request(ctx context.Context, peer ring.Member, q catalog.Request) ([]byte, error) {
	failure := errUnresolved
	for _, addr := range p.ask.addresses(ctx, peer.Peer) {
		switch id, err := p.ask.transport.Probe(ctx, addr); {
		case err != nil:
			failure = err
		case id.Node != peer.ID || id.Cluster != p.cluster:
			failure = errOtherNode
		default:
			r, err := p.ask.send(ctx, addr, request{Catalog: &q})
			return r.Catalog, err
		}
	}
	return nil, failure
}
