package antientropy

import (
	"slices"

	"shoal/ring"
)

// CatchUp is how far a replica has caught up with the writes that were acknowledged before some moment.
type CatchUp struct {
	// Quorum means that this replica is in sync, and has synced from so many in-sync others that every write quorum of
	// owners in its site includes one of them. Of that site's writes, only those that a hint acknowledged for an owner
	// can be missing.
	Quorum bool
	// Done means that it has synced from every connected owner that serves its replica position.
	Done bool
	// BehindSite means that the condition of Quorum does not hold for another site, and Crossing that a connected
	// owner in such a site has more to send.
	BehindSite, Crossing bool
}

// CatchUpSince reports which syncs of an owned partition have begun after since and are complete, and starts those that
// are missing. The caller repeats it until the result suffices.
func (m *Syncer) CatchUpSince(now int64, p ring.Partition, since int64) CatchUp {
	enough, pending := m.catchUpWithSite(now, p, m.site, since)
	c := CatchUp{Quorum: m.InSync(p) && enough, Done: !pending}
	for _, site := range m.ring.Sites().List {
		if site.ID == m.site {
			continue
		}
		enough, pending := m.catchUpWithSite(now, p, site.ID, since)
		c.Done = c.Done && !pending
		c.BehindSite = c.BehindSite || !enough
		c.Crossing = c.Crossing || !enough && pending
	}
	return c
}

// catchUpWithSite is CatchUpSince for the owners in one site. enough means that no write quorum is left among those
// that the replica has not synced from, and pending that one of those is connected and serves its replica position.
func (m *Syncer) catchUpWithSite(now int64, p ring.Partition, site ring.SiteID, since int64) (enough, pending bool) {
	owners, missing := m.ring.InSite(site, m.ring.OwnersOf(p)), 0
	backlog := site != m.site && slices.ContainsFunc(m.syncs[p], func(e peerSync) bool { return e.far && e.more })
	for _, o := range owners {
		if o == m.cfg.Self || m.Complete(p, o) > since {
			continue
		}
		missing++
		if !m.up[o] {
			continue
		}
		if backlog {
			m.CompleteSoon(now, p, o)
		} else {
			m.Fetch(now, p, o)
		}
		pending = pending || m.peers.of(p, o) == nil || m.peers.Serves(p, o)
	}
	return missing == 0 || missing < m.cfg.W.Of(len(owners)), pending
}
