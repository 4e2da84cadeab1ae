//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"shoal/internal/tool/harness"
	"shoal/test/launch"
)

const (
	nodesPerSite  = 3
	siteRoundTrip = 80 * time.Millisecond
	homePrefix    = "home:" // has a home rule
)

// proxied is a cluster whose nodes reach each other through a proxy, which delays and counts what crosses sites.
type proxied struct {
	*launch.Group
	network *harness.Network
	sites   []string // by node
}

// startProxied starts nodesPerSite nodes in each site. A single site without a name is a cluster without sites.
func (l *launcher) startProxied(ctx context.Context, sites ...string) (*proxied, error) {
	group, err := launch.NewGroup(l.dir)
	if err != nil {
		return nil, err
	}
	c := &proxied{Group: group}
	for _, site := range sites {
		c.sites = append(c.sites, slices.Repeat([]string{site}, nodesPerSite)...)
	}
	if err := c.start(ctx, l.shoal); err != nil {
		return nil, errors.Join(err, c.stop())
	}
	return c, nil
}

func (c *proxied) start(ctx context.Context, program string) error {
	var fronts []string
	for i, site := range c.sites {
		port, err := c.Ports(2) // gossip needs UDP, which is free only on their peer ports
		if err != nil {
			return err
		}
		at := launch.Place{Addr: launch.Address(port), Peer: launch.Address(port + launch.PeerOffset)}
		fronts = append(fronts, launch.Address(port+1+launch.PeerOffset))
		n := c.NodeAt(at, fmt.Sprint("n", i+1), program, "--announce-peer", fronts[i])
		if site != "" {
			n.Args = append(n.Args, "--site", site)
		}
	}
	pids := make([]atomic.Int64, len(fronts))
	pidOf := func(i int) int { return int(pids[i].Load()) }
	network, err := harness.NewNetwork(launch.Peers(c.Processes), fronts, pidOf)
	if err != nil {
		return err
	}
	c.network = network
	for i, n := range c.Processes {
		for _, lane := range c.lanesAway(i) {
			lane.Slow(siteRoundTrip / 2)
		}
		n.Args = append(n.Args, launch.Bootstrapping(fronts)...)
		if err := n.Start(); err != nil {
			return err
		}
		pids[i].Store(int64(n.PID()))
		if err := network.Fronts[i].Listen(); err != nil {
			return err
		}
	}
	return launch.AwaitSettled(ctx, c.Processes)
}

// stop fails if a node had ended before.
func (c *proxied) stop() error {
	err := c.Stop()
	if c.network == nil {
		return err
	}
	return errors.Join(err, c.network.Close())
}

// setHomeRule returns once every node has the rule.
func (c *proxied) setHomeRule(ctx context.Context) error {
	if _, err := c.Processes[0].Ask(ctx, "SITE", "RULE", homePrefix, "home"); err != nil {
		return err
	}
	for _, n := range c.Processes {
		if err := n.AwaitReply(ctx, homePrefix, "SITE", "STATUS"); err != nil {
			return err
		}
	}
	return nil
}

// lanesAway returns the lanes from a node to those of other sites.
func (c *proxied) lanesAway(from int) (lanes []*harness.Lane) {
	for to, lane := range c.network.Lanes[from] {
		if c.sites[to] != c.sites[from] {
			lanes = append(lanes, lane)
		}
	}
	return lanes
}

// sentBy returns how many bytes a site has sent to the others.
func (c *proxied) sentBy(site string) (bytes int64) {
	for from := range c.sites {
		if c.sites[from] != site {
			continue
		}
		for _, lane := range c.lanesAway(from) {
			bytes += lane.Carried()
		}
	}
	return bytes
}

func (c *proxied) nodesOf(site string) []*launch.Process {
	first := slices.Index(c.sites, site)
	return c.Processes[first : first+nodesPerSite]
}
