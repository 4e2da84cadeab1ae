package antientropy

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onSync answers a request with what the requester lacks.
func (m *Syncer) onSync(from ring.NodeID, it *wire.Item) {
	if m.ring == nil || int(it.Partition) >= m.ring.Q {
		return
	}
	rep := m.store.Replica(it.Partition)
	if rep == nil {
		if !m.ring.Concerns(it.Partition, m.cfg.Self) { // tell the requester not to wait for this node
			m.out = append(m.out, Out{
				To: from, Item: wire.Item{
					Kind: wire.ItemSynced, Flags: wire.FlagNothing, ID: it.ID, Partition: it.Partition,
					Repair: &wire.Repair{},
				},
			})
		}
		return
	}
	m.Stats.Answers++
	if !it.Clock.CoversVector(rep.Watermark) {
		m.refuse(from, it, rep)
		return
	}
	clock := rep.Clock.Clone() // before the first row is read
	answer := wire.Item{
		Kind: wire.ItemSynced, ID: it.ID, Partition: it.Partition, ActorID: rep.ActorID,
		Repair: m.durable(it.Partition),
	}
	complete := m.buildAnswer(it, &answer)
	if complete {
		answer.Flags, answer.Clock, answer.Watermark = wire.FlagComplete, &clock, rep.Watermark
	}
	if m.InSync(it.Partition) {
		answer.Flags |= wire.FlagInSync
	}
	if rep.Learner != causal.NoLearner && m.ring.Position(it.Partition, m.cfg.Self) >= 0 {
		answer.Flags |= wire.FlagLearner
	}
	m.out = append(m.out, Out{To: from, Item: answer})
}

// onSynced handles the answer to the request that is open under the current actor ID, and drops any other.
func (m *Syncer) onSynced(now int64, from ring.NodeID, it *wire.Item) {
	e := m.open(from, it)
	if e == nil {
		return
	}
	m.close(e)
	rep := m.store.Replica(it.Partition)
	if rep == nil || rep.ActorID != e.actor || rep.Partial() {
		e.due = now
		return
	}
	if it.Has(wire.FlagNothing) {
		e.drained, e.noReplica, e.due = true, true, now+m.cfg.Every
		m.updateInSync(it.Partition)
		m.checkReady(it.Partition)
		return
	}
	if it.Has(wire.FlagRefused) {
		if e.retired && (rep.Learner == causal.NoLearner || m.ring.PriorOf(it.Partition, m.cfg.Self) != e.peer) {
			// An owner never takes a full sync from a retired replica, which pushes its rows instead: see
			// handoff.Leaver.
			e.due = now + m.cfg.Every
			return
		}
		m.fallBehind(now, e, rep, it.Watermark)
		return
	}
	if m.store.Full() && brings(rep, it) {
		e.due = now + m.cfg.Every<<maxIdleShift
		return
	}
	left, missing := m.apply(rep, it)
	all := len(left) == 0
	if it.Has(wire.FlagComplete) && all {
		e.taken = nil
	} else {
		e.taken.note(it.Rows, left, m.cfg.LargeRow)
	}
	if e.idle = min(e.idle+1, maxIdleShift); len(it.Entries) > 0 || !it.Has(wire.FlagComplete) {
		e.idle = 0
	}
	e.due = now + m.cfg.Every<<e.idle
	if e.wantRows = missing; missing {
		e.due = now
		return
	}
	// Learners take no part in comparisons, so a corrupt row is repaired by another full sync.
	if !all && rep.Learner != causal.NoLearner && len(m.lags) < maxLags {
		m.lags = append(m.lags, Lag{it.Partition, from})
		e.due = now + m.cfg.Retry
		return
	}
	if !it.Has(wire.FlagComplete) {
		e.more = true
	}
	if !it.Has(wire.FlagComplete) || !all {
		if all && len(it.Entries) > 0 { // more is to come; otherwise corrupt rows on either side block the sync
			e.due = now
		}
		return
	}
	if !e.asked.CoversVector(it.Watermark) { // the log was trimmed while the answer was being built
		m.fallBehind(now, e, rep, it.Watermark)
		return
	}
	if !rep.Clock.Covers(it.Clock) {
		m.store.AdoptClock(it.Partition, it.Clock)
	}
	e.current, e.drained = true, true
	e.caughtUp, e.more = !e.more, false
	if !it.Has(wire.FlagLearner) { // otherwise another node still serves the peer's replica position
		if e.synced = true; m.tooEarly(e) {
			e.due = min(e.due, m.booted+m.cfg.Deadline)
		} else if it.Has(wire.FlagInSync) {
			e.peerInSync = true
		}
		if it.Has(wire.FlagInSync) && !e.renewed {
			e.complete, e.completeActor = e.sentAt, rep.ActorID
		}
	}
	m.updateInSync(it.Partition)
	m.checkReady(it.Partition)
}

// brings reports whether applying an answer would write anything.
func brings(rep *causal.Replica, it *wire.Item) bool {
	return len(it.Rows)+len(it.Entries) > 0 || it.Clock != nil && !rep.Clock.Covers(it.Clock)
}

func (m *Syncer) open(from ring.NodeID, it *wire.Item) *peerSync {
	if int(it.Partition) >= len(m.syncs) {
		return nil
	}
	for i := range m.syncs[it.Partition] {
		if e := &m.syncs[it.Partition][i]; e.peer == from && e.id == it.ID && e.id != 0 {
			return e
		}
	}
	return nil
}

// apply merges the rows, then marks the listed dots that no row contained, which were superseded. left holds the keys
// whose rows could not be merged. missing reports that some of them are deltas whose predecessors are absent.
func (m *Syncer) apply(rep *causal.Replica, it *wire.Item) (left map[string]bool, missing bool) {
	p := it.Partition
	left = map[string]bool{} // the dots of these keys must not be marked
	rows, early := it.Rows, []wire.KeyRow(nil)
	for len(rows) > 0 {
		before := len(rows)
		for i := range rows {
			r := &rows[i]
			row, err := m.store.Look(r.In(p))
			if err != nil {
				m.Stats.Unreadable++
				left[string(r.Key)] = true
				continue
			}
			a := rep.Admit(row, r.Row)
			if a.Lacks { // deltas arrive in dot order, which may differ from causal order
				early = append(early, *r)
				continue
			}
			if a.TwoValues {
				m.Stats.TwoValues++
			}
			if a.Changed || len(a.Fresh) > 0 {
				m.store.Put(r.In(p), a.Row, a.Fresh)
				m.Stats.KeysTaken++
				m.Stats.Bytes += uint64(r.Row.Size() + len(r.Key))
			}
		}
		if rows, early = early, nil; len(rows) == before {
			break
		}
	}
	for i := range rows {
		left[string(rows[i].Key)], missing = true, true
	}
	for i := range it.Entries {
		e := &it.Entries[i]
		if rep.Clock.Contains(e.Dot) || left[string(e.Key)] {
			continue
		}
		m.Stats.DotsTaken++
		if e.Dropped != nil {
			m.store.Flush(p, e.Dot, e.Dropped)
			continue
		}
		m.store.Mark(e.In(p), []causal.Dot{e.Dot})
	}
	return left, missing
}
