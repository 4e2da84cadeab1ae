package node

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"shoal/ring"
	"shoal/ring/gossip"
)

// gossiper runs gossip from the node's first ring map until the node stops.
type gossiper struct {
	env
	book *addressBook
	ask  requester

	mu     sync.Mutex
	gossip *gossip.Gossip // nil: it is not running
}

// start needs a ring map, because the cluster ID keeps clusters apart. If the announced host name does not resolve yet,
// gossip starts once it does.
func (g *gossiper) start(m *ring.Map, seeds []string) error {
	packet, err := g.world.ListenPacket(g.opts.Peer)
	if err != nil {
		return err
	}
	if at := g.ask.addresses(g.tasks.Ctx, g.self.Peer); len(at) > 0 {
		return g.startAt(at[0], packet, m, seeds)
	}
	g.log.Warn("the announced host name does not resolve yet; will retry", "name", g.self.Peer)
	g.tasks.Spawn(func() {
		for !g.tasks.Stopping() {
			g.tasks.Sleep(time.Second)
			if at := g.ask.addresses(g.tasks.Ctx, g.self.Peer); len(at) > 0 {
				if err := g.startAt(at[0], packet, m, seeds); err != nil {
					g.tasks.Fail(fmt.Errorf("gossip on %s: %w", g.opts.Peer, err))
				}
				return
			}
		}
		_ = packet.Close()
	})
	return nil
}

func (g *gossiper) startAt(advertise string, packet gossip.PacketConn, m *ring.Map, seeds []string) error {
	started, err := gossip.Start(gossip.Config{
		Self: g.self.ID,
		Meta: gossip.Meta{Name: g.self.Name, Client: g.self.Client, Peer: g.self.Peer, Boot: g.boot, TLS: g.self.TLS},

		Advertise:    advertise,
		Cluster:      m.Cluster,
		Secret:       g.opts.Secret,
		AcceptSecret: g.opts.AcceptSecret,
		Packet:       packet,
		DialStream:   g.ask.transport.DialGossip,
		Seeds:        func() []string { return g.targets(seeds) },
		IsLoopback:   g.world.IsLoopback,
		Log:          g.log,
		OnAlive:      g.book.onAlive,
	})
	if err != nil {
		return err
	}
	g.mu.Lock()
	stopping := g.tasks.Stopping() // close may already have run
	if !stopping {
		g.gossip = started
	}
	g.mu.Unlock()
	if stopping {
		return started.Close()
	}
	return nil
}

// targets returns the addresses that gossip keeps trying: the seeds and the members.
func (g *gossiper) targets(seeds []string) []string {
	out := slices.Clone(seeds)
	if m := g.book.current.Load(); m != nil {
		for _, x := range m.Members {
			if x.ID != g.self.ID {
				out = append(out, x.Peer)
			}
		}
	}
	ctx, cancel := context.WithTimeout(g.tasks.Ctx, time.Second)
	defer cancel()
	return g.ask.allAddresses(ctx, out)
}

func (g *gossiper) accept(c net.Conn) {
	g.mu.Lock()
	running := g.gossip
	g.mu.Unlock()
	if running == nil {
		_ = c.Close()
		return
	}
	running.AcceptStream(c)
}

// close stops gossip. The node's context must have ended.
func (g *gossiper) close() error {
	g.mu.Lock()
	running := g.gossip
	g.gossip = nil
	g.mu.Unlock()
	if running == nil {
		return nil
	}
	return running.Close()
}
