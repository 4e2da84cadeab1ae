package antientropy

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onPull answers what the puller lacks.
func (m *Syncer) onPull(from ring.NodeID, it *wire.Item) {
	if m.ring == nil || int(it.Partition) >= m.ring.Q {
		return
	}
	rep := m.store.Replica(it.Partition)
	if rep == nil {
		if !m.ring.Concerns(it.Partition, m.cfg.Self) { // whoever asks need not wait for what this node had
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
		Kind: wire.ItemSynced, ID: it.ID, Partition: it.Partition, ActorID: rep.ActorID, Repair: m.durable(it.Partition),
	}
	whole := m.collect(it, &answer)
	if whole {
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

// onPulled takes in an answer to this life's open question; any other is dropped whole.
func (m *Syncer) onPulled(now int64, from ring.NodeID, it *wire.Item) {
	e := m.open(from, it)
	if e == nil {
		return
	}
	m.close(e)
	rep := m.store.Replica(it.Partition)
	if rep == nil || rep.ActorID != e.life || rep.Partial() {
		e.due = now
		return
	}
	if it.Has(wire.FlagNothing) {
		e.told, e.none, e.due = true, true, now+m.cfg.Every
		m.judge(it.Partition)
		m.arrive(it.Partition)
		return
	}
	if it.Has(wire.FlagRefused) {
		if e.extra && (rep.Learner == causal.NoLearner || m.ring.PriorOf(it.Partition, m.cfg.Self) != e.peer) {
			// no owner is filled from it: it offers its rows, see handoff.Leaver
			e.due = now + m.cfg.Every
			return
		}
		m.fallBehind(now, e, rep, it.Watermark)
		return
	}
	if m.store.Full() && brings(rep, it) {
		e.due = now + m.cfg.Every<<quietMost
		return
	}
	left, missing := m.take(rep, it)
	all := len(left) == 0
	if it.Has(wire.FlagComplete) && all {
		e.taken = nil
	} else {
		e.taken.note(it.Rows, left, m.cfg.LargeRow)
	}
	if e.quiet = min(e.quiet+1, quietMost); len(it.Entries) > 0 || !it.Has(wire.FlagComplete) {
		e.quiet = 0
	}
	e.due = now + m.cfg.Every<<e.quiet
	if e.rows = missing; missing {
		e.due = now
		return
	}
	// nobody compares a guest: a damaged row of it is filled again
	if !all && rep.Learner != causal.NoLearner && len(m.lags) < maxLags {
		m.lags = append(m.lags, Lag{it.Partition, from})
		e.due = now + m.cfg.Retry
		return
	}
	if !it.Has(wire.FlagComplete) {
		e.more = true
	}
	if !it.Has(wire.FlagComplete) || !all {
		if all && len(it.Entries) > 0 { // there is more; otherwise damaged rows are in the way, there or here
			e.due = now
		}
		return
	}
	if !e.asked.CoversVector(it.Watermark) { // the log was trimmed while the answer was made, or it would be a refusal
		m.fallBehind(now, e, rep, it.Watermark)
		return
	}
	if !rep.Clock.Covers(it.Clock) {
		m.store.AdoptClock(it.Partition, it.Clock)
	}
	e.current, e.told = true, true
	e.close, e.more = !e.more, false
	if !it.Has(wire.FlagLearner) { // else another still acts for its place
		if e.pulled = true; m.tooEarly(e) {
			e.due = min(e.due, m.booted+m.cfg.Deadline)
		} else if it.Has(wire.FlagInSync) {
			e.sound = true
		}
		if it.Has(wire.FlagInSync) && !e.renewed {
			e.complete, e.whole = e.put, rep.ActorID
		}
	}
	m.judge(it.Partition)
	m.arrive(it.Partition)
}

// brings reports whether taking an answer in would write anything.
func brings(rep *causal.Replica, it *wire.Item) bool {
	return len(it.Rows)+len(it.Entries) > 0 || it.Clock != nil && !rep.Clock.Covers(it.Clock)
}

func (m *Syncer) open(from ring.NodeID, it *wire.Item) *pull {
	if int(it.Partition) >= len(m.pulls) {
		return nil
	}
	for i := range m.pulls[it.Partition] {
		if e := &m.pulls[it.Partition][i]; e.peer == from && e.id == it.ID && e.id != 0 {
			return e
		}
	}
	return nil
}

// take merges the rows, then marks the listed dots that no row brought: they were superseded. left are the keys
// whose rows could not be merged. missing: some because they are differences, and what they follow is not here.
func (m *Syncer) take(rep *causal.Replica, it *wire.Item) (left map[string]bool, missing bool) {
	p := it.Partition
	left = map[string]bool{} // their dots are not to be marked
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
			if a.Lacks { // differences come by their dots, and may follow one another otherwise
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
