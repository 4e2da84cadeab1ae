package executor

import (
	"shoal/internal/admin"
	"shoal/internal/causal"
	"shoal/internal/snapshot/online"
	"shoal/internal/wire"
	"shoal/ring"
)

// FillReport adds the state of the replicas to a report. It returns false if the node has no ring map.
func (x *Executor) FillReport(h *admin.Report, ready bool) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	m, now := x.member.Map(), x.clock.Wall()
	if m == nil {
		return false
	}
	disk := x.store.Stats().DiskBytes
	h.DiskBytes, h.Bytes, h.Held = &disk, dataBytes(x.member, x.store), heldKeys(x.member, x.store, now)
	h.Keys, h.Waits = make([]int64, m.Q), x.member.Mover.Waits(x.member.FullSyncer)
	for p := range ring.Partition(m.Q) {
		h.Keys[p] = -1
		if r := x.store.Replica(p); r != nil && !r.Partial() && !r.Syncing && r.Learner != causal.LearnerReady {
			h.Keys[p] = x.store.Count(p, now)
		}
	}
	for _, db := range online.KeptStrong(m).List() { // it counts toward its home, in place of what a switch has there
		home := m.Home(db)
		if rows, live := x.member.Strong.Rows(db); h.Keys[home] >= 0 && live {
			h.Keys[home] += x.store.Count(rows, now) - countDatabase(x.store, home, db, now).Keys
		}
	}
	inSync, all := x.member.Syncer.InSyncCount()
	h.Lacking, h.Epoch = all-inSync, m.Epoch
	h.Undecided = x.member.ProposalOverdue()
	h.Takeover = x.member.Coord.Takeover()
	for _, lag := range x.member.SiteLags(x.clock.Now()) {
		h.Lags = append(h.Lags, admin.Lag{Site: lag.Site.ID, Ms: lag.Ms, Connected: lag.Connected})
	}
	h.DiskFull = x.member.Disks.Own() > wire.SpaceAmple
	if !ready && x.service.refusal == "" { // the cluster is not "settled" before every node is ready
		h.Lacking = max(h.Lacking, 1)
	}
	for _, peer := range m.Members {
		if x.relay.behindBrokenLink(peer.ID) {
			h.BrokenLinks = append(h.BrokenLinks, peer.ID)
		}
	}
	h.Syncing = x.member.FullSyncer.Progress().Syncing
	x.member.FullSyncer.Taken(func(_ ring.Partition, rows int64) { h.Taken += rows })
	x.reportDatabases(h)
	return true
}

// reportDatabases adds what the STRONG commands need to a report. The lock is held.
func (x *Executor) reportDatabases(h *admin.Report) {
	h.StrongKeys, h.Conflicts = map[int]int64{}, map[int]int64{}
	if x.service.closed {
		return
	}
	h.Strong = x.member.Strong.Statuses()
	for _, st := range h.Strong {
		if st.Generation != 0 && x.store.Replica(st.Rows) != nil {
			h.StrongKeys[st.DB], _, _ = x.store.CountDatabase(st.Rows, st.DB, x.clock.Wall())
		}
	}
	for db := 1; db < ring.Databases; db++ {
		if n := x.store.CountConflicts(x.member.Map().Home(db), db); n > 0 {
			h.Conflicts[db] = n
		}
	}
}

// IsShortOfMemory reports whether this node holds more than its limit, and can evict nothing.
func (x *Executor) IsShortOfMemory() (short bool) {
	x.locked(func() { short = x.evictor.state.Short })
	return short
}
