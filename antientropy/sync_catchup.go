package antientropy

import "shoal/ring"

// CatchUp is how far a replica has caught up with the writes that were acknowledged before some moment.
type CatchUp struct {
	// Quorum means that this replica is in sync, and has synced from so many in-sync others that every write quorum of
	// owners in its site includes one of them. Of that site's writes, only those that a hint acknowledged for an owner
	// can be missing.
	Quorum bool
	// Done means that it has synced from every connected owner that serves its replica position.
	Done bool
}

// CatchUpSince reports which syncs of an owned partition have begun after since and are complete, and starts those that
// are missing. The caller repeats it until the result suffices.
func (m *Syncer) CatchUpSince(now int64, p ring.Partition, since int64) CatchUp {
	c, synced := CatchUp{Done: true}, 1
	for _, o := range m.ring.OwnersOf(p) {
		switch {
		case o == m.cfg.Self:
		case m.Complete(p, o) > since:
			if m.ring.Near(o, m.cfg.Self) {
				synced++
			}
		case m.up[o]:
			m.Fetch(now, p, o)
			c.Done = c.Done && m.peers.of(p, o) != nil && !m.peers.Serves(p, o)
		}
	}
	n := len(m.nearOwners(p))
	c.Quorum = m.InSync(p) && synced > n-m.cfg.W.Of(n)
	return c
}
