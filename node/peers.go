package node

import (
	"context"
	"fmt"
	"net"
	"time"

	"shoal/causal"
	"shoal/pubsub"
	"shoal/ring"
	"shoal/ring/gossip"
	"shoal/wire"
	"shoal/wire/tcp"
)

func (n *Node) transportConfig() tcp.Config {
	return tcp.Config{
		Listen:   func() (net.Listener, error) { return n.world.Listen(n.opts.Peer) },
		Dial:     n.world.Dial,
		Resolve:  n.addresses,
		Self:     n.hello,
		Secret:   n.opts.Secret,
		Security: n.opts.TLS.Cluster,

		Certificates: n.opts.TLS.Certificates,

		IsLoopback: n.world.IsLoopback,
		Log:        n.log,
		Name:       n.nameOf,
		Loop:       n.loop,
		MaxFrame:   wire.MaxFrame,
		OnFrame:    n.onFrame,
		OnUp:       n.onUp,
		OnDown:     n.onDown,
		OnStranger: n.onStranger,
		OnGossip:   n.onGossip,
	}
}

func (n *Node) hello() tcp.Identity {
	id := tcp.Identity{
		Node: n.id.Node, Incarnation: uint64(n.store.Incarnation()), Oldest: wire.OldestVersion,
		Version: wire.ProtocolVersion + n.opts.Ahead,
	}
	if m := n.shown.Load(); m != nil {
		id.Cluster = m.Cluster
	}
	return id
}

func (n *Node) onUp(peer ring.NodeID, incarnation uint64) {
	n.log.Info("peer up", "peer", n.nameOf(peer))
	n.tick(func(now int64) {
		n.mu.stirred = true
		n.mu.Up(now, peer, causal.Actor(incarnation))
	})
	if n.ctx.Err() == nil {
		n.spawn(func() { n.compareLibraries(peer) })
	}
}

func (n *Node) onDown(peer ring.NodeID, incarnation uint64, cause error) {
	if n.ctx.Err() == nil {
		n.log.Info("peer down", "peer", n.nameOf(peer), "cause", cause)
	}
	n.tick(func(now int64) {
		n.mu.stirred = true
		wake(n.parted)
		n.peerShort(peer, false)
		n.mu.Down(now, peer)
		n.listenForChanges()
	})
}

// onFrame takes in a peer's frame. Frames that arrived together share a tick, which the last of them ends, or onDown in
// its place.
func (n *Node) onFrame(from ring.NodeID, incarnation uint64, frame []byte, more bool) {
	run := n.tick
	if more {
		run = n.step
	}
	var messages []pubsub.Message
	run(func(now int64) {
		if n.mu.Fenced(causal.Actor(incarnation)) {
			return
		}
		h, items, err := n.mu.memory.take(frame)
		if err != nil {
			n.log.Error("a frame of a peer cannot be read and was dropped", "peer", n.nameOf(from), "err", err)
			return
		}
		n.mu.Heard(now, from, h, len(frame) <= tcp.FragmentSize)
		n.peerShort(from, h.Capabilities&wire.CapShort != 0)
		if !n.mu.Admit(now, from, h.Epoch, items) {
			return
		}
		n.mu.Step(now, from, items)
		messages = n.mu.relay.Arrived()
		n.notify()
	})
	for _, m := range messages {
		n.server.Deliver(m)
	}
}

// nameOf is a node's name, or its id when the map does not know it.
func (n *Node) nameOf(id ring.NodeID) string {
	if m := n.shown.Load(); m != nil {
		if x, ok := m.Member(id); ok {
			return x.Name
		}
	}
	return id.Hex()
}

func (n *Node) onGossip(c net.Conn) {
	n.mu.Lock()
	g := n.mu.gossip
	n.mu.Unlock()
	if g == nil {
		_ = c.Close()
		return
	}
	g.AcceptStream(c)
}

// startGossip begins to gossip once there is a map, whose cluster id separates clusters. A name that this node
// announces may be known only later.
func (n *Node) startGossip(m *ring.Map) error {
	packet, err := n.world.ListenPacket(n.opts.Peer)
	if err != nil {
		return err
	}
	if at := n.addresses(n.ctx, n.opts.AnnouncePeer); len(at) > 0 {
		return n.gossipAt(at[0], packet, m)
	}
	n.log.Warn("the name that this node announces is not known to be any address yet", "name", n.opts.AnnouncePeer)
	n.spawn(func() {
		for n.ctx.Err() == nil {
			n.sleep(time.Second)
			if at := n.addresses(n.ctx, n.opts.AnnouncePeer); len(at) > 0 {
				if err := n.gossipAt(at[0], packet, m); err != nil {
					n.fail(fmt.Errorf("gossip on %s: %w", n.opts.Peer, err))
				}
				return
			}
		}
		_ = packet.Close()
	})
	return nil
}

func (n *Node) gossipAt(advertise string, packet gossip.PacketConn, m *ring.Map) error {
	g, err := gossip.Start(gossip.Config{
		Self: n.id.Node,
		Meta: gossip.Meta{
			Name: n.opts.Name, Client: n.opts.Announce, Peer: n.opts.AnnouncePeer, Boot: uint64(n.store.Incarnation()),
			TLS: n.opts.announcedTLS(),
		},
		Advertise: advertise,
		Cluster:   m.Cluster,
		Secret:    n.opts.Secret,
		Packet:    packet,
		DialStream: func(ctx context.Context, addr string) (net.Conn, error) {
			return n.transport.DialGossip(ctx, addr)
		},
		Seeds:      n.seeds,
		IsLoopback: n.world.IsLoopback,
		Log:        n.log,
		OnAlive:    n.onAlive,
	})
	if err != nil {
		return err
	}
	n.mu.Lock()
	stopping := n.ctx.Err() != nil // Close has looked already
	if !stopping {
		n.mu.gossip = g
	}
	n.mu.Unlock()
	if stopping {
		return g.Close()
	}
	return nil
}

// seeds are the addresses gossip tries for ever: of the map's members and those given by the operator.
func (n *Node) seeds() []string {
	out := append([]string(nil), n.id.Seeds...)
	if m := n.shown.Load(); m != nil {
		for _, x := range m.Members {
			if x.ID != n.id.Node {
				out = append(out, x.Peer)
			}
		}
	}
	ctx, cancel := context.WithTimeout(n.ctx, time.Second)
	defer cancel()
	return n.allAddresses(ctx, out)
}

// show publishes the map with the addresses of today. The lock is held.
func (n *Node) show() {
	if n.mu.ring == nil {
		return
	}
	m := *n.mu.ring
	m.Members = append([]ring.Member(nil), m.Members...)
	for i := range m.Members {
		x := &m.Members[i]
		if p, ok := n.mu.places[x.ID]; ok {
			x.Client, x.Peer, x.TLS = p.Client, p.Peer, p.TLS
		}
		if x.ID == n.id.Node {
			x.Client, x.Peer, x.TLS = n.opts.Announce, n.opts.AnnouncePeer, n.opts.announcedTLS()
		}
	}
	n.shown.Store(&m)
	n.mu.redial = true
	wake(n.hurry)
}

// redial gives the transport the members' addresses when they changed.
func (n *Node) redial() {
	n.mu.Lock()
	due := n.mu.redial
	n.mu.redial = false
	n.mu.Unlock()
	if !due {
		return
	}
	var peers []tcp.Peer
	for _, x := range n.shown.Load().Members {
		if x.ID != n.id.Node {
			peers = append(peers, tcp.Peer{ID: x.ID, Addr: x.Peer})
		}
	}
	n.transport.SetPeers(peers)
}
