package node

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"shoal/internal/executor"
	"shoal/internal/stats"
	"shoal/resp"
	"shoal/ring"
)

// configuration is what the node knows about its settings and those of its peers.
type configuration struct {
	settings *resp.Settings
	tunables tunables
	peers    peerConfig
	// ignored is the site, zone and weight that the node was started with, where its first ring map contradicted them.
	ignored atomic.Pointer[stats.Placement]
}

// newConfiguration connects the settings to the parts that use them. The caller sets peers.server.
func newConfiguration(
	e env, x *executor.Set, book *addressBook, post courier, settings *resp.Settings,
) *configuration {
	c := &configuration{settings: settings}
	t := &c.tunables
	t.durability.Store(uint32(e.opts.Durability))
	t.verbose.Store(slices.ContainsFunc(e.opts.Shown, func(f resp.InfoField) bool {
		return f.Name == "loglevel" && strings.EqualFold(f.Value, "verbose")
	}))
	t.level, t.log = e.opts.LogLevel, e.log
	q := &t.quorums
	q.r.Store(int64(e.opts.R))
	q.w.Store(int64(e.opts.W))
	q.ring, q.initialN, q.log, q.copies = book.current.Load, e.opts.initialN(), e.log, &settings.Copies
	q.self, q.apply = e.self.ID, x.SetQuorums
	t.takeover = x
	t.setDurability = x.SetDurability

	p := &c.peers
	p.self, p.log, p.ring, p.courier = e.self.ID, e.log, book.current.Load, post
	p.heard, p.sentinel = map[ring.NodeID]announcement{}, e.opts.announcedSentinel()
	p.hold.self, p.hold.changed, p.newPeer = e.self.ID, x.MemoryChanged, make(chan struct{}, 1)
	p.own = func() stats.SharedSettings {
		r, w := q.compared()
		return stats.SharedSettings{
			"r": strconv.Itoa(r), "w": strconv.Itoa(w),
			"strict":           map[bool]string{true: "yes", false: "no"}[e.opts.Strict],
			"maxmemory-policy": settings.MemoryPolicy.Load().Name,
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

// member is this node's entry in the ring map, with the name of its site.
func (c *configuration) member() (ring.Member, bool) {
	m := c.peers.ring()
	if m == nil {
		return ring.Member{}, false
	}
	self, ok := m.Member(c.peers.self)
	self.Site = m.SiteName(self.ID)
	return self, ok
}

// ignoredSettings lists the start-up settings that the ring contradicted and still does.
func (c *configuration) ignoredSettings() []stats.IgnoredSetting {
	self, ok := c.member()
	if given := c.ignored.Load(); ok && given != nil {
		return given.IgnoredBy(self)
	}
	return []stats.IgnoredSetting{}
}

// fixedParameters returns the read-only parameters of CONFIG GET. The ring's values replace those that the node was
// started with.
func (c *configuration) fixedParameters(o *Options) []resp.InfoField {
	_, port, _ := net.SplitHostPort(o.Listen)
	fields := append(slices.Clone(o.Shown), []resp.InfoField{
		{Name: "dir", Value: o.Dir}, {Name: "port", Value: port},
		{Name: "n", Value: strconv.Itoa(c.tunables.quorums.n())},
	}...)
	if c.peers.ring().IsStandalone() {
		fields = append(fields, resp.InfoField{Name: "standalone", Value: "yes"})
	}
	if self, ok := c.member(); ok {
		for name, value := range stats.PlacementOf(self) {
			fields = append(fields, resp.InfoField{Name: name, Value: value})
		}
	}
	return fields
}

// placementGiven returns the site, zone and weight that the operator set explicitly.
func placementGiven(o *Options) stats.Placement {
	p := stats.Placement{}
	if o.Site != "" {
		p["site"] = o.Site
	}
	if o.ZoneGiven {
		p["zone"] = o.Zone
	}
	if o.WeightGiven {
		p["weight"] = strconv.Itoa(int(o.Weight))
	}
	return p
}
