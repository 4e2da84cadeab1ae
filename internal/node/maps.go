package node

import (
	"fmt"

	"shoal/internal/member"
	"shoal/ring"
)

// install makes m this node's ring map: it is durable already.
func (n *Node) install(m *ring.Map) error {
	n.mu.Lock()
	err := n.mu.Begin(n.now(), m, member.Past{Kept: n.kept, Replaces: n.id.Replaces})
	n.mu.Unlock()
	if err != nil {
		return err
	}
	n.directory.redial(n.transport)
	if err := n.gossiper.start(m); err != nil {
		return fmt.Errorf("gossip on %s: %w", n.opts.Peer, err)
	}
	close(n.ready)
	n.log.Info("has the ring map", "epoch", m.Epoch, "members", len(m.Members), "n", m.N)
	return nil
}

// installed takes notice of a ring map that the machines have. The lock is held.
func (n *Node) installed(was, m *ring.Map) {
	n.mu.ring = m
	n.mu.lister.Install(m)
	n.parking.waiters.Install(m)
	n.directory.install(m)
	n.mu.stirred = true
	if was != nil {
		n.log.Info("ring map changed", "epoch", m.Epoch, "members", len(m.Members), "moving", m.Moving())
	}
}

// members are those of the map. The lock is held.
func (n *Node) members() []ring.Member {
	if n.mu.ring == nil {
		return nil
	}
	return n.mu.ring.Members
}
