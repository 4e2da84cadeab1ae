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

// Answer is Respond for a node that may have been outgrown. Such a node tells no other that it was removed, and probes
// the sender in turn to get its map.
func (p *Prober) Answer(m *ring.Map, q Probe, duplicate bool) Answer {
	if m != nil && len(m.Members) == 1 && q.Cluster == m.Cluster && q.Member.ID != p.self.ID &&
		q.Epoch > p.lastShared(m.Epoch) && q.Member.Validate() == nil {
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
