package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// cluster sends the requests of packages admin and catalog to other nodes.
type cluster struct {
	env
	courier courier
	book    *addressBook
	own     func(withVitals bool) *admin.Report

	recoverOwn func(admin.RecoverRequest) error
}

var (
	_ admin.Peers   = (*cluster)(nil)
	_ catalog.Peers = (*cluster)(nil)
)

// reachable lists the other members of a map to which this node has a route.
func (c *cluster) reachable(m *ring.Map) (peers []ring.Member) {
	if m == nil {
		return nil
	}
	for _, x := range m.Members {
		if c.courier.via(x.ID) != 0 {
			peers = append(peers, x)
		}
	}
	return peers
}

// sendTo sends a request to some members, except this node, and returns the replies that arrive in time.
func (c *cluster) sendTo(members []ring.Member, timeout time.Duration, q request) []response {
	ctx, cancel := c.courier.ask.within(c.tasks.Ctx, timeout)
	defer cancel()
	responses := make([][]response, len(members))
	var all sync.WaitGroup
	for i, x := range members {
		if x.ID != c.self.ID {
			all.Go(func() { responses[i] = c.courier.send(ctx, x, q) })
		}
	}
	all.Wait()
	return slices.DeleteFunc(slices.Concat(responses...), func(r response) bool { return r.err != nil })
}

func (c *cluster) Reachable() []ring.Member { return c.reachable(c.book.current.Load()) }

func (c *cluster) Request(ctx context.Context, peer ring.Member, q catalog.Request) ([]byte, error) {
	err := errUnresolved
	for _, r := range c.courier.send(ctx, peer, request{Catalog: &q}) {
		switch {
		case r.err != nil:
			err = r.err
		case r.Refused != "":
			err = errors.New(r.Refused)
		default:
			return r.Catalog, nil
		}
	}
	return nil, err
}

// allowance implements catalog.Config.Allowance.
func (c *cluster) allowance() time.Duration { return c.courier.ask.transport.RequestAllowance() }

// broadcast implements catalog.Config.Broadcast.
func (c *cluster) broadcast(q catalog.Request) (replies [][]byte) {
	peers := c.Reachable()
	if q.SHA != "" { // EVALSHA must not wait for another site, and its client has the text
		m := c.book.current.Load()
		peers = slices.DeleteFunc(peers, func(x ring.Member) bool { return !m.Near(x.ID, c.self.ID) })
	}
	for _, r := range c.sendTo(peers, c.opts.Timeout, request{Catalog: &q}) {
		if r.Catalog != nil {
			replies = append(replies, r.Catalog)
		}
	}
	return replies
}

func (c *cluster) Reports(m *ring.Map) map[ring.NodeID]*admin.Report {
	return c.reports(m, c.opts.Timeout, false)
}

func (c *cluster) ReportsWithVitals(m *ring.Map, timeout time.Duration) map[ring.NodeID]*admin.Report {
	return c.reports(m, timeout, true)
}

func (c *cluster) reports(m *ring.Map, timeout time.Duration, withVitals bool) map[ring.NodeID]*admin.Report {
	all := map[ring.NodeID]*admin.Report{c.self.ID: c.own(withVitals)}
	for _, r := range c.sendTo(c.reachable(m), timeout, request{Holdings: true, Vitals: withVitals}) {
		if r.Holdings != nil && m.Knows(r.Node) {
			all[r.Node] = r.Holdings
		}
	}
	return all
}

func (c *cluster) SendForced(next *ring.Map) error {
	for _, r := range c.sendTo(next.Members, probeTimeout, request{Forced: next.Append(nil)}) {
		if r.Refused != "" {
			return errors.New(r.Refused)
		}
	}
	return nil
}

func (c *cluster) CheckJoinable(addr string) error {
	ctx, cancel := c.courier.ask.within(c.tasks.Ctx, probeTimeout)
	defer cancel()
	err, answered := errUnresolved, false
	for _, resolved := range c.courier.ask.addresses(ctx, addr) {
		var id tcp.Identity
		id, err = c.courier.ask.transport.Probe(ctx, resolved)
		if err == nil && id.Cluster != (ring.ClusterID{}) {
			return nil // the node joins through any one address of a name
		}
		answered = answered || err == nil
	}
	if answered {
		return fmt.Errorf("the node at %s has no cluster yet", addr)
	}
	return fmt.Errorf("the node at %s cannot be joined: %w", addr, err)
}
