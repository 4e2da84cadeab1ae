package discovery

import (
	"fmt"

	"shoal/ring"
)

// The only member of a ring map decides the next map alone. So if another node has a later map of its cluster, its data
// directory has gone back in time, to before the cluster grew. It knows none of the members, but they probe it.

// RestoredAt tells the prober that the data directory was restored with a map of one member, of the given epoch. Later
// maps of that one member are its own, and may contradict those of the cluster.
func (p *Prober) RestoredAt(epoch uint64) { p.restoredAt = epoch }

// lastShared returns the last epoch that a node which is alone at the given epoch certainly shares with its cluster.
func (p *Prober) lastShared(epoch uint64) uint64 {
	if p.restoredAt != 0 {
		return p.restoredAt
	}
	return epoch
}

// isAhead reports whether a probe comes from a node that has a later map, and that this node would not find itself:
// because it is outgrown, or because the sender has joined while it was down, and the earlier members may be gone.
func (p *Prober) isAhead(m *ring.Map, q Probe) bool {
	switch {
	case m == nil || q.Cluster != m.Cluster || q.Member.ID == p.self.ID || q.Member.Validate() != nil:
		return false
	case len(m.Members) == 1:
		return q.Epoch > p.lastShared(m.Epoch)
	}
	return q.Epoch > m.Epoch && q.For.ID == p.self.ID && !m.Knows(q.Member.ID)
}

// Answer is Respond for a node whose map may be outdated. Such a node tells no other that it was removed, and probes
// the sender in turn to get its map.
func (p *Prober) Answer(m *ring.Map, q Probe, duplicate bool) Answer {
	if p.isAhead(m, q) {
		p.ahead = q.Member.Peer
		return Answer{Response: Identify, Probe: true}
	}
	return Respond(p.self, m, q, duplicate)
}

// outgrown evaluates a reply with a map that lists this node, and reports whether it shows that the node is outgrown.
func (p *Prober) outgrown(r *Reply, local Local, f *Findings) bool {
	shared := p.lastShared(local.Epoch)
	switch {
	case !local.Alone || r.Map.Epoch <= shared:
		return false
	case local.Epoch == shared:
		f.Outgrown, f.OutgrownAt = r.Map, shared
	default:
		f.Conflict = diverged(r.From)
	}
	return true
}

// diverged is the conflict of an outgrown node that has decided maps of its own. It can neither drop what it has
// acknowledged under them, nor impose them on the node at addr.
func diverged(addr string) *Conflict {
	return &Conflict{fmt.Sprintf("this node was restored from a copy and has continued alone, but its cluster had "+
		"grown since the copy was taken, and still runs at %s", addr), RefuseOperations}
}
