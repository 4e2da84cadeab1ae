package executor

import (
	"slices"

	"shoal/internal/admin"
	"shoal/internal/causal"
	"shoal/internal/snapshot/online"
	"shoal/internal/wire"
	"shoal/ring"
)

// FillReport adds the state of the replicas to a report. It returns false if the node has no ring map.
func (s *Set) FillReport(h *admin.Report, ready bool) bool {
	m := s.Map()
	if m == nil {
		return false
	}
	h.DiskBytes, h.Epoch, h.Keys = new(s.first().opts.Stats().DiskBytes), m.Epoch, make([]int64, m.Q)
	h.StrongKeys, h.Conflicts, h.Takeover = map[int]int64{}, map[int]int64{}, s.Takeover()
	for _, x := range s.all {
		x.locked(func() {
			x.reportReplicas(h)
			x.reportSites(h)
			x.reportDatabases(h)
		})
	}
	x := s.first()
	x.locked(func() {
		h.Undecided = x.member.ProposalOverdue()
		if !ready && x.service.refusal == "" { // the cluster is not "settled" before every node is ready
			h.Lacking = max(h.Lacking, 1)
		}
	})
	for _, peer := range m.Members {
		if s.board.topics.behindBrokenLink(peer.ID) {
			h.BrokenLinks = append(h.BrokenLinks, peer.ID)
		}
	}
	return true
}

// reportReplicas adds the executor's replicas to a report. The lock is held.
func (x *Executor) reportReplicas(h *admin.Report) {
	m, now := x.member.Map(), x.clock.Wall()
	h.Bytes += dataBytes(x.member, x.store)
	h.Held += heldKeys(x.member, x.store, now)
	h.Waits = append(h.Waits, x.member.Mover.Waits(x.member.FullSyncer)...)
	for p, end := x.span.Partitions(m.Q); p < end; p++ {
		h.Keys[p] = -1
		if r := x.store.Replica(p); r != nil && !r.Partial() && !r.Syncing && r.Learner != causal.LearnerReady {
			h.Keys[p] = x.store.Count(p, now)
		}
	}
	for _, db := range online.KeptStrong(m).List() { // it counts toward its home, in place of what a switch has there
		home := m.Home(db)
		if rows, live := x.member.Strong.Rows(db); live && h.Keys[home] >= 0 {
			h.Keys[home] += x.store.Count(rows, now) - countDatabase(x.store, home, db, now).Keys
		}
	}
	inSync, all := x.member.Syncer.InSyncCount()
	h.Lacking += all - inSync
	h.DiskFull = h.DiskFull || x.member.Disks.Own() > wire.SpaceAmple
	h.Syncing += x.member.FullSyncer.Progress().Syncing
	x.member.FullSyncer.Taken(func(_ ring.Partition, rows int64) { h.Taken += rows })
}

// reportSites raises the lags of a report to this executor's. The lock is held.
func (x *Executor) reportSites(h *admin.Report) {
	for _, lag := range x.member.SiteLags(x.clock.Now()) {
		if i := slices.IndexFunc(h.Lags, func(l admin.Lag) bool { return l.Site == lag.Site.ID }); i >= 0 {
			h.Lags[i].Ms = max(h.Lags[i].Ms, lag.Ms)
		} else {
			h.Lags = append(h.Lags, admin.Lag{Site: lag.Site.ID, Ms: lag.Ms, Connected: lag.Connected})
		}
	}
}

// reportDatabases adds what the STRONG commands need to a report. The lock is held.
func (x *Executor) reportDatabases(h *admin.Report) {
	if x.service.closed {
		return
	}
	for _, st := range x.member.Strong.Statuses() {
		h.Strong = append(h.Strong, st)
		if st.Generation != 0 && x.store.Replica(st.Rows) != nil {
			h.StrongKeys[st.DB], _, _ = x.store.CountDatabase(st.Rows, st.DB, x.clock.Wall())
		}
	}
	for db := 1; db < ring.Databases; db++ {
		if !x.span.HasDatabase(db) {
			continue
		}
		if n := x.store.CountConflicts(x.member.Map().Home(db), db); n > 0 {
			h.Conflicts[db] = n
		}
	}
}

// IsShortOfMemory reports whether this node holds more than its limit, and can evict nothing.
func (s *Set) IsShortOfMemory() bool { return s.board.anyShort() }
