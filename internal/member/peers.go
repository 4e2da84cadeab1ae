package member

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// peers tracks the connected members and the fenced boots.
type peers struct {
	up     map[ring.NodeID]bool
	fenced []causal.Actor // boots that the Retirer has fenced, newest last
}

// maxFenced bounds the remembered fenced boots. Any handshake that one of them started ends within seconds.
const maxFenced = 1024

// Linked reports whether a peer is connected.
func (m *Member) Linked(peer ring.NodeID) bool { return m.peers.up[peer] }

// Fenced reports whether all frames of a boot must be dropped, because a retirement survey has asked about it. That
// includes connections that are established later.
func (m *Member) Fenced(boot causal.Actor) bool { return slices.Contains(m.peers.fenced, boot) }

// fence records the boots that the Retirer has fenced.
func (m *Member) fence() {
	x := &m.peers
	for _, boot := range m.Retirer.Fenced() {
		if !slices.Contains(x.fenced, boot) {
			x.fenced = append(x.fenced, boot)
		}
	}
	x.fenced = slices.Delete(x.fenced, 0, max(0, len(x.fenced)-maxFenced))
}
