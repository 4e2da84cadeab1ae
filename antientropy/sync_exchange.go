package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// onSync answers a request with what the requester lacks.
func (m *Syncer) onSync(now int64, from ring.NodeID, msg *wire.Message) {
	if m.ring == nil || int(msg.Partition) >= m.ring.Q {
		return
	}
	rep := m.store.Replica(msg.Partition)
	if rep == nil {
		if !m.ring.Assigned(msg.Partition, m.cfg.Self) { // tell the requester not to wait for this node
			m.out = append(m.out, Out{
				To: from, Msg: wire.Message{
					Kind: wire.MsgSynced, Flags: wire.FlagNoReplica, ID: msg.ID, Partition: msg.Partition,
					Repair: &wire.Repair{},
				},
			})
		}
		return
	}
	m.Stats.Answers++
	if msg.Has(wire.FlagClockOnly) {
		m.answerClock(from, msg, rep)
		return
	}
	if !msg.Clock.CoversVector(rep.Watermark) {
		m.refuse(from, msg, rep)
		return
	}
	// Invariant: the clock is captured before the first row is read. The requester adopts it, and never asks again for
	// a dot in it, so it must not name a write that the rows lack.
	clock := rep.Clock.Clone()
	answer := wire.Message{
		Kind: wire.MsgSynced, ID: msg.ID, Partition: msg.Partition, ActorID: rep.ActorID,
		Repair: m.durable(msg.Partition),
	}
	room := 0
	if msg.Has(wire.FlagLearner) {
		room = m.inflow.Room(from, msg.Partition, &clock)
	}
	complete, corrupt := m.buildAnswer(msg, &answer, m.answerLimit(from), room)
	if len(corrupt) > 0 && m.OnCorruptRows != nil {
		m.OnCorruptRows(now, msg.Partition, corrupt)
	}
	if complete {
		answer.Flags, answer.Clock, answer.Watermark = wire.FlagComplete, &clock, rep.Watermark
	}
	answer.Flags |= m.stateFlags(msg.Partition, rep)
	m.out = append(m.out, Out{To: from, Msg: answer})
}

// stateFlags returns what an answer says about this node's replica.
func (m *Syncer) stateFlags(p ring.Partition, rep *causal.Replica) (f wire.Flags) {
	if m.InSync(p) {
		f |= wire.FlagInSync
	}
	if rep.Learner != causal.NoLearner && m.ring.Position(p, m.cfg.Self) >= 0 {
		f |= wire.FlagLearner
	}
	return f
}

// onSynced handles the answer to the request that is open under the current actor ID, and drops any other.
func (m *Syncer) onSynced(now int64, from ring.NodeID, msg *wire.Message) {
	if len(msg.Rows) > 0 && m.ring != nil && !m.ring.Near(from, m.cfg.Self) {
		m.noteCrossing(now, from)
	}
	e := openRequest(m.syncs, from, msg)
	if e == nil {
		return
	}
	m.close(e)
	rep := m.store.Replica(msg.Partition)
	if rep == nil || rep.ActorID != e.actor || rep.Partial() {
		e.due = now
		return
	}
	if msg.Has(wire.FlagNoReplica) {
		e.drained, e.noReplica, e.due = true, true, now+m.cfg.Every
		m.Succession.ruleOut(msg.Partition, from)
		m.updateInSync(msg.Partition)
		m.checkReady(msg.Partition)
		return
	}
	if msg.Has(wire.FlagClockOnly) {
		m.onFarClock(now, e, msg)
		return
	}
	if msg.Has(wire.FlagRefused) {
		if e.retired && (rep.Learner == causal.NoLearner || !m.dependsOn(msg.Partition, e.peer)) {
			// An owner never takes a full sync from a retired replica, which pushes its rows instead: see
			// handoff.Leaver.
			e.due = now + m.cfg.Every
			return
		}
		m.fallBehind(now, e, rep, msg.Watermark)
		return
	}
	if s := m.newSkimmer(); s.mustSkim(e, rep, msg) {
		s.skim(now, e, rep, msg)
		return
	}
	left, missing := m.apply(rep, msg)
	all := len(left) == 0
	if msg.Has(wire.FlagComplete) && all {
		e.taken = nil
	} else {
		e.taken.note(msg.Rows, left, m.cfg.LargeRow)
	}
	e.idle = min(e.idle+1, maxIdleShift)
	if len(msg.Entries) > 0 || !msg.Has(wire.FlagComplete) {
		e.idle, e.gainedAt = 0, now
	}
	if rep.Learner != causal.NoLearner && m.ring.Position(msg.Partition, m.cfg.Self) >= 0 {
		e.idle = 0 // its promotion may wait for the peer's
	}
	e.due = now + m.cfg.Every<<e.idle
	if e.far {
		e.due = now + m.every(e)
	}
	e.wantRows = missing
	if missing {
		e.due = now
		return
	}
	// Learners take no part in comparisons, so a corrupt row is repaired by another full sync.
	if !all && rep.Learner != causal.NoLearner && len(m.lags) < maxLags {
		m.lags = append(m.lags, Lag{msg.Partition, from})
		e.due = now + m.cfg.Retry
		return
	}
	began, enlarged := !e.more, len(msg.Entries) > m.cfg.MaxEntries
	if !msg.Has(wire.FlagComplete) {
		e.more = true
	}
	if !msg.Has(wire.FlagComplete) || !all {
		if all && len(msg.Entries) > 0 { // more is to come; otherwise corrupt rows on either side block the sync
			e.due = now
			if rep.Learner != causal.NoLearner && (began || enlarged) { // the first answer is never enlarged
				m.followUp(now, e)
			}
		}
		return
	}
	if !e.asked.CoversVector(msg.Watermark) { // the log was trimmed while the answer was being built
		m.fallBehind(now, e, rep, msg.Watermark)
		return
	}
	// The answer omits what the request's clock contained, so the source's clock may be adopted only if this replica
	// still has all of that, and has processed all of the answer.
	if invariant.Enabled {
		checkAdoption(rep, e, msg)
	}
	if !rep.Clock.Covers(msg.Clock) {
		m.store.AdoptClock(msg.Partition, msg.Clock)
	}
	e.caughtUp, e.more = !e.more, false
	if !e.caughtUp && m.ring.IsLearner(msg.Partition, m.cfg.Self) {
		e.due = now // after a pause, the writes of that pause would again need several answers
		m.followUp(now, e)
	}
	m.completed(e, rep, msg.Flags)
}

// completed records that the replica has all that a peer had when it answered with the given flags.
func (m *Syncer) completed(e *peerSync, rep *causal.Replica, flags wire.Flags) {
	e.current, e.drained = true, true
	e.remote.clock, e.remote.overdue, e.remote.completeAt = nil, false, e.sentAt
	m.Succession.ruleOut(e.partition, e.peer)
	if flags&wire.FlagLearner == 0 { // otherwise another node still serves the peer's replica position
		e.synced, e.cannotVote = true, flags&wire.FlagInSync == 0
		if m.tooEarly(e) {
			e.due = min(e.due, m.booted+m.cfg.Deadline)
		} else if flags&wire.FlagInSync != 0 {
			e.peerInSync = true
		}
		if flags&wire.FlagInSync != 0 {
			e.pulled, e.pulledActor = e.sentAt, rep.ActorID
		}
	}
	m.updateInSync(e.partition)
	m.checkReady(e.partition)
}

// checkAdoption asserts that a replica may adopt the clock of an answer.
func checkAdoption(rep *causal.Replica, e *peerSync, answer *wire.Message) {
	invariant.Check(rep.Clock.Covers(&e.asked), "a replica's clock never shrinks under one actor ID")
	for i := range answer.Entries {
		invariant.Check(rep.Clock.Contains(answer.Entries[i].Dot), "a clock is adopted only after its whole answer")
	}
}

// brings reports whether applying an answer would write anything.
func brings(rep *causal.Replica, msg *wire.Message) bool {
	return len(msg.Rows)+len(msg.Entries) > 0 || msg.Clock != nil && !rep.Clock.Covers(msg.Clock)
}

// followUp sends a learner's next request at once, and outside the concurrency limit. Behind the requests of the other
// partitions, the learner of a busy one would fall back by more than an answer holds: see Inflow. The other sources
// would send the same writes, so they are not asked until this request is answered or repeated.
func (m *Syncer) followUp(now int64, e *peerSync) {
	if !followingUp(m.syncs[e.partition]) {
		m.ask(now, e)
		m.park(e)
		e.followUp = e.id
	}
}

// followingUp reports whether a request that Syncer.followUp has sent is open, and has not been repeated.
func followingUp(syncs []peerSync) bool {
	return slices.ContainsFunc(syncs, func(e peerSync) bool { return e.id != 0 && e.id == e.followUp && e.tries == 1 })
}

// openRequest returns the sync that an answer belongs to, or nil if its request is not open.
func openRequest(syncs [][]peerSync, from ring.NodeID, msg *wire.Message) *peerSync {
	if int(msg.Partition) >= len(syncs) {
		return nil
	}
	for i := range syncs[msg.Partition] {
		if e := &syncs[msg.Partition][i]; e.peer == from && e.id == msg.ID && e.id != 0 {
			return e
		}
	}
	return nil
}

// takeFlushes stores the new flushes of an answer. They come before its rows: if a row's vector removed a flushed TTL
// version first, the elements that survive the flush would keep that TTL.
func (m *Syncer) takeFlushes(rep *causal.Replica, msg *wire.Message) {
	for i := range msg.Entries {
		if e := &msg.Entries[i]; e.Dropped != nil && !rep.Clock.Contains(e.Dot) {
			m.Stats.DotsTaken++
			m.store.Flush(msg.Partition, e.Dot, e.Dropped)
		}
	}
}

// apply merges the rows, then marks the listed dots that no row contained, which were superseded. left holds the keys
// whose rows could not be merged. missing reports that some of them are deltas whose predecessors are absent.
func (m *Syncer) apply(rep *causal.Replica, msg *wire.Message) (left map[string]bool, missing bool) {
	p := msg.Partition
	m.takeFlushes(rep, msg)
	left = map[string]bool{} // the dots of these keys must not be marked
	rows, early := msg.Rows, []wire.KeyRow(nil)
	for len(rows) > 0 {
		before := len(rows)
		for i := range rows {
			r := &rows[i]
			var a causal.Admitted
			row, err := m.store.Look(r.In(p))
			if err == nil {
				err = causal.Try(func() { a = rep.Admit(row, r.Row) })
			}
			if err != nil {
				m.Stats.Unreadable++
				left[string(r.Key)] = true
				continue
			}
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
	for i := range msg.Entries {
		e := &msg.Entries[i]
		if rep.Clock.Contains(e.Dot) || left[string(e.Key)] {
			continue
		}
		m.Stats.DotsTaken++
		m.store.Mark(e.In(p), []causal.Dot{e.Dot})
	}
	return left, missing
}
