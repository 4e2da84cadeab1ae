package antientropy

import "shoal/ring"

// CatchUp is how far a replica has caught up with the writes that were acknowledged before some moment.
type CatchUp struct {
	// Quorum means that this replica is in sync, and has synced from so many in-sync others that every write quorum of
	// owners includes one of them. Only writes that a hint acknowledged for an owner can be missing.
	Quorum bool
	// Done means that it has synced from every connected owner that serves its replica position.
	Done bool
}

// CatchUpSince reports which syncs of an owned partition have begun after since and are complete, and starts those that
// are missing. The caller repeats it until the result suffices.
func (m *Syncer) CatchUpSince(now int64, p ring.Partition, since int64) CatchUp {
	owners := m.ring.OwnersOf(p)
	c, synced := CatchUp{Done: true}, 1
	for _, o := range owners {
		switch {
		case o == m.cfg.Self:
		case m.Complete(p, o) > since:
			synced++
		case m.up[o]:
			m.Fetch(now, p, o)
			c.Done = c.Done && m.peers.of(p, o) != nil && !m.peers.Serves(p, o)
		}
	}
	c.Quorum = m.InSync(p) && synced > len(owners)-m.cfg.W.Of(len(owners))
	return c
}
