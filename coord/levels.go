package coord

import "shoal/ring"

// PeerLevels holds the feature levels that the connected peers announced. It decides which messages a peer may be sent.
// Stored forms reach every member in the end, so they depend on ring.Map.Level instead.
type PeerLevels struct{ of map[ring.NodeID]ring.Level }

// Set records a peer's level, before Machine.Up.
func (p *PeerLevels) Set(peer ring.NodeID, level ring.Level) {
	if p.of == nil {
		p.of = map[ring.NodeID]ring.Level{}
	}
	p.of[peer] = level
}

// Forget removes a peer's level, after Machine.Down.
func (p *PeerLevels) Forget(peer ring.NodeID) { delete(p.of, peer) }

// Supports reports whether a peer is connected and has announced at least the given level.
func (p *PeerLevels) Supports(peer ring.NodeID, level ring.Level) bool { return p.of[peer] >= level }
