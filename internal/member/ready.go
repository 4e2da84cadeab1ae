package member

import (
	"slices"

	"shoal/ring"
)

// Backlog is what a member must still sync before another member may be stopped, or lose its disk, without harm.
type Backlog struct {
	Replicas int         // all that the member owns
	Behind   int         // those that may lack acknowledged writes
	Awaited  ring.NodeID // an unreachable owner that one of them waits for; 0: none
}

// Backlog counts the replicas that have not caught up since this boot. The member must have a ring map.
//
// A replica has caught up when it has synced with every owner in its site that can be reached, and is in sync by the
// quorum rule. The second condition is waived for a member that kept its data and only doubts the tail of its log, as
// after a power cut: otherwise one machine that stays down would keep all the others from ever becoming ready.
func (m *Member) Backlog(now int64) (b Backlog) {
	r := m.maps.site.Within(m.cfg.Span)
	keptData := m.origin.WasMember && m.FullSyncer.Stats.Finished == 0
	for i := range r.Q {
		p := ring.Partition(i)
		if r.Position(p, m.cfg.Self) < 0 {
			continue
		}
		b.Replicas++
		var unreachable ring.NodeID
		connecting := false
		for _, owner := range r.OwnersOf(p) {
			if owner != m.cfg.Self && !m.Connected(owner) && !r.Lost(owner) {
				unreachable = owner
				connecting = connecting || !m.Roster.Away(now, owner)
			}
		}
		inSync := m.Syncer.InSync(p) || keptData && unreachable != 0 && !m.FullSyncer.Syncing(p)
		if !inSync || connecting || !m.Syncer.Current(p) {
			b.Behind++
			b.Awaited = max(b.Awaited, unreachable)
		}
	}
	return b
}

// BehindSites reports whether this member may lack writes that other sites had when it started. It does not wait for
// members that are away.
func (m *Member) BehindSites(now int64) bool {
	r := m.maps.ring
	if !r.HasSites() {
		return false
	}
	connecting := func(x ring.Member) bool {
		return !r.Near(x.ID, m.cfg.Self) && x.State != ring.Lost && !m.Connected(x.ID) && !m.Roster.Away(now, x.ID)
	}
	const sinceStart = 1 // any complete exchange of this boot
	return !m.Syncer.CatchUpWithSites(now, sinceStart) || slices.ContainsFunc(r.Members, connecting)
}
