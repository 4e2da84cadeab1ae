package node

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"shoal/engine"
	"shoal/internal/stats"
	"shoal/internal/transport/tcp"
	"shoal/resp"
	"shoal/ring"
)

// configuration is what the node knows about its settings and those of its peers.
type configuration struct {
	tunables tunables
	peers    peerConfig
	// ignored is the zone and weight that the node was started with, where its first ring map contradicted them.
	ignored atomic.Pointer[stats.Placement]
}

// newConfiguration connects the settings to the node. The parts that it reaches need not exist yet.
func newConfiguration(n *Node) *configuration {
	c := &configuration{}
	t := &c.tunables
	t.r.Store(int64(n.opts.R))
	t.w.Store(int64(n.opts.W))
	t.durability.Store(uint32(n.opts.Durability))
	t.verbose.Store(slices.ContainsFunc(n.opts.Shown, func(f resp.InfoField) bool {
		return f.Name == "loglevel" && strings.EqualFold(f.Value, "verbose")
	}))
	t.level, t.log = n.opts.LogLevel, n.log
	t.copies = func() int {
		if m := n.directory.shown.Load(); m != nil {
			return m.N
		}
		return n.opts.foundingN()
	}
	t.setQuorums = func(r, w int) {
		n.tick(func(int64) {
			n.mu.SetQuorums(r, w)
			n.mu.lister.SetReadQuorum(r)
		})
		n.settings.Copies.Store(int64(w))
	}
	t.setDurability = func(d engine.Durability) error {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.mu.closed {
			return net.ErrClosed
		}
		return n.store.SetDurability(d)
	}

	p := &c.peers
	p.self = func() ring.NodeID { return n.id.Node }
	p.log, p.heard = n.log, map[ring.NodeID]announcement{}
	p.ring = func() *ring.Map { return n.directory.shown.Load() }
	p.links = func() []tcp.Link { return n.transport.Links() }
	p.addresses = func(ctx context.Context, addr string) []string { return n.asker.addresses(ctx, addr) }
	p.ask = func(ctx context.Context, addr string, r configRequest) (*configReply, error) {
		a, err := n.asker.ask(ctx, addr, question{Config: &r})
		return a.Config, err
	}
	p.runLocal = func(args []string) ([]resp.InfoField, error) { return resp.RunConfig(n.server, args) }
	p.own = func() stats.SharedSettings {
		r, w := t.quorums()
		return stats.SharedSettings{
			"r": strconv.Itoa(r), "w": strconv.Itoa(w),
			"strict":           map[bool]string{true: "yes", false: "no"}[n.opts.Strict],
			"maxmemory-policy": n.settings.MemoryPolicy.Load().Name,
		}
	}
	return c
}

// watch reports ignored start-up settings as soon as the node is ready, and then exchanges settings until ctx ends.
func (c *configuration) watch(ctx context.Context, ready <-chan struct{}, given stats.Placement, boot uint64) {
	select {
	case <-ctx.Done():
		return
	case <-ready:
	}
	if self, ok := c.member(); ok {
		inRing := stats.PlacementOf(self)
		maps.DeleteFunc(given, func(name, value string) bool { return value == inRing[name] })
		c.ignored.Store(&given)
		for _, s := range given.IgnoredBy(self) {
			c.peers.log.Warn(s.Describe(self.Name))
		}
	}
	c.peers.keepAnnouncing(ctx, boot)
}

// member is this node's entry in the ring map.
func (c *configuration) member() (ring.Member, bool) {
	if m := c.peers.ring(); m != nil {
		return m.Member(c.peers.self())
	}
	return ring.Member{}, false
}

// ignoredSettings lists the start-up settings that the ring contradicted and still does.
func (c *configuration) ignoredSettings() []stats.IgnoredSetting {
	self, ok := c.member()
	if given := c.ignored.Load(); ok && given != nil {
		return given.IgnoredBy(self)
	}
	return []stats.IgnoredSetting{}
}

// shown returns the fixed parameters of CONFIG GET. The ring's values replace those that the node was started with.
func (c *configuration) shown(o *Options) []resp.InfoField {
	_, port, _ := net.SplitHostPort(o.Listen)
	fields := append(slices.Clone(o.Shown), []resp.InfoField{
		{Name: "dir", Value: o.Dir}, {Name: "port", Value: port},
		{Name: "n", Value: strconv.Itoa(c.tunables.copies())},
	}...)
	if self, ok := c.member(); ok {
		for name, value := range stats.PlacementOf(self) {
			fields = append(fields, resp.InfoField{Name: name, Value: value})
		}
	}
	return fields
}

var _ resp.ClusterConfig = backend{}

// ConfigOnPeers implements resp.ClusterConfig.
func (b backend) ConfigOnPeers(args []string) []resp.ConfigResult {
	return b.n.config.peers.runOnPeers(b.n.ctx, args)
}

// placementGiven returns the zone and weight that the operator set explicitly.
func placementGiven(o *Options) stats.Placement {
	p := stats.Placement{}
	if o.ZoneGiven {
		p["zone"] = o.Zone
	}
	if o.WeightGiven {
		p["weight"] = strconv.Itoa(int(o.Weight))
	}
	return p
}
