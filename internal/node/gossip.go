package node

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"shoal/ring"
	"shoal/ring/gossip"
)

// gossiper runs the node's gossip, from its first ring map to its end.
type gossiper struct {
	n *Node

	mu     sync.Mutex
	gossip *gossip.Gossip // nil: it does not run
}

// start begins to gossip once there is a map, whose cluster id separates clusters. A name that this node
// announces may be known only later.
func (gs *gossiper) start(m *ring.Map) error {
	packet, err := gs.n.world.ListenPacket(gs.n.opts.Peer)
	if err != nil {
		return err
	}
	if at := gs.n.asker.addresses(gs.n.ctx, gs.n.opts.AnnouncePeer); len(at) > 0 {
		return gs.startAt(at[0], packet, m)
	}
	gs.n.log.Warn("the name that this node announces is not known to be any address yet",
		"name", gs.n.opts.AnnouncePeer)
	gs.n.spawn(func() {
		for gs.n.ctx.Err() == nil {
			gs.n.sleep(time.Second)
			if at := gs.n.asker.addresses(gs.n.ctx, gs.n.opts.AnnouncePeer); len(at) > 0 {
				if err := gs.startAt(at[0], packet, m); err != nil {
					gs.n.fail(fmt.Errorf("gossip on %s: %w", gs.n.opts.Peer, err))
				}
				return
			}
		}
		_ = packet.Close()
	})
	return nil
}

func (gs *gossiper) startAt(advertise string, packet gossip.PacketConn, m *ring.Map) error {
	g, err := gossip.Start(gossip.Config{
		Self: gs.n.id.Node,
		Meta: gossip.Meta{
			Name: gs.n.opts.Name, Client: gs.n.opts.Announce, Peer: gs.n.opts.AnnouncePeer,
			Boot: uint64(gs.n.store.Incarnation()),
			TLS:  gs.n.opts.announcedTLS(),
		},
		Advertise:    advertise,
		Cluster:      m.Cluster,
		Secret:       gs.n.opts.Secret,
		AcceptSecret: gs.n.opts.AcceptSecret,
		Packet:       packet,
		DialStream: func(ctx context.Context, addr string) (net.Conn, error) {
			return gs.n.transport.DialGossip(ctx, addr)
		},
		Seeds:      gs.seeds,
		IsLoopback: gs.n.world.IsLoopback,
		Log:        gs.n.log,
		OnAlive:    gs.n.directory.onAlive,
	})
	if err != nil {
		return err
	}
	gs.mu.Lock()
	stopping := gs.n.ctx.Err() != nil // Close has looked already
	if !stopping {
		gs.gossip = g
	}
	gs.mu.Unlock()
	if stopping {
		return g.Close()
	}
	return nil
}

// seeds are the addresses gossip tries for ever: of the map's members and those given by the operator.
func (gs *gossiper) seeds() []string {
	out := append([]string(nil), gs.n.id.Seeds...)
	if m := gs.n.directory.shown.Load(); m != nil {
		for _, x := range m.Members {
			if x.ID != gs.n.id.Node {
				out = append(out, x.Peer)
			}
		}
	}
	ctx, cancel := context.WithTimeout(gs.n.ctx, time.Second)
	defer cancel()
	return gs.n.asker.allAddresses(ctx, out)
}

func (gs *gossiper) accept(c net.Conn) {
	gs.mu.Lock()
	g := gs.gossip
	gs.mu.Unlock()
	if g == nil {
		_ = c.Close()
		return
	}
	g.AcceptStream(c)
}

// close ends the gossip, after the node's context has ended.
func (gs *gossiper) close() error {
	gs.mu.Lock()
	g := gs.gossip
	gs.gossip = nil
	gs.mu.Unlock()
	if g == nil {
		return nil
	}
	return g.Close()
}
