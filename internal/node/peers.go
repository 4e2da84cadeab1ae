package node

import (
	"net"

	"shoal/internal/causal"
	"shoal/internal/pubsub"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/ring"
)

func (n *Node) transportConfig() tcp.Config {
	return tcp.Config{
		Listen:   func() (net.Listener, error) { return n.world.Listen(n.opts.Peer) },
		Dial:     n.world.Dial,
		Resolve:  n.asker.addresses,
		Self:     n.hello,
		Secret:   n.opts.Secret,
		Security: n.opts.TLS.Cluster,

		AcceptSecret: n.opts.AcceptSecret,
		Certificates: n.opts.TLS.Certificates,

		IsLoopback: n.world.IsLoopback,
		Log:        n.log,
		Name:       n.directory.nameOf,
		Loop:       n.loop,
		MaxFrame:   wire.MaxFrame,
		Progress:   &n.progress,
		OnFrame:    n.onFrame,
		OnUp:       n.onUp,
		OnDown:     n.onDown,
		OnRequest:  n.onStranger,
		OnGossip:   n.gossiper.accept,
	}
}

func (n *Node) hello() tcp.Identity {
	id := tcp.Identity{
		Node: n.id.Node, Incarnation: uint64(n.store.Incarnation()), Oldest: wire.OldestVersion,
		Version: wire.ProtocolVersion + n.opts.Ahead,
	}
	if m := n.directory.shown.Load(); m != nil {
		id.Cluster = m.Cluster
	}
	return id
}

func (n *Node) onUp(peer ring.NodeID, incarnation uint64) {
	n.log.Info("peer up", "peer", n.directory.nameOf(peer))
	n.tick(func(now int64) {
		n.mu.stirred = true
		n.mu.Up(now, peer, causal.Actor(incarnation))
	})
	n.knocker.tellAgain(peer)
	if n.ctx.Err() == nil {
		n.spawn(func() { n.catalog.compare(peer) })
	}
}

func (n *Node) onDown(peer ring.NodeID, incarnation uint64, cause error) {
	if n.ctx.Err() == nil {
		n.log.Info("peer down", "peer", n.directory.nameOf(peer), "cause", cause)
	}
	n.tick(func(now int64) {
		n.mu.stirred = true
		wake(n.parted)
		n.evictor.peerShort(peer, false)
		n.mu.Down(now, peer)
		n.relay.listenForChanges()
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
			n.log.Error("a frame of a peer cannot be read and was dropped",
				"peer", n.directory.nameOf(from), "err", err)
			return
		}
		n.mu.Heard(now, from, h, len(frame) <= tcp.FragmentSize)
		n.evictor.peerShort(from, h.State&wire.StateShort != 0)
		if h.State&wire.StateBusy != 0 {
			n.mu.demand.peerIsBusy(now)
		}
		if !n.mu.Admit(now, from, h.Epoch, items) {
			return
		}
		n.mu.Step(now, from, items)
		messages = n.relay.topics.Arrived()
		n.relay.notify()
	})
	for _, m := range messages {
		n.server.Deliver(m)
	}
}
