package member

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// peers are the other members that there is a connection with, and the boots that are over.
type peers struct {
	up   map[ring.NodeID]bool
	over []causal.Actor // closings have asked about them, the newest last
}

// mostOver bounds how many boots are remembered that are over. A greeting that one of them has begun ends within
// seconds.
const mostOver = 1024

// Linked reports whether there is a connection with a peer.
func (m *Member) Linked(peer ring.NodeID) bool { return m.peers.up[peer] }

// Fenced reports whether nothing of a boot may be taken in any more, since a closing has asked about it: also in a
// connection that comes to stand only now.
func (m *Member) Fenced(boot causal.Actor) bool { return slices.Contains(m.peers.over, boot) }

// fence notes the boots that closings have asked about.
func (m *Member) fence() {
	x := &m.peers
	for _, boot := range m.Retirer.Fenced() {
		if !slices.Contains(x.over, boot) {
			x.over = append(x.over, boot)
		}
	}
	x.over = slices.Delete(x.over, 0, max(0, len(x.over)-mostOver))
}
