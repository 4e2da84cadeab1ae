package antientropy

import (
	"cmp"
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file decides when a sync request is sent or repeated, and keeps the open ones within MaxInFlight.

// Fetch syncs from another owner at once. It reports whether the result is worth waiting for, which it is not when
// there is a large backlog.
func (m *Syncer) Fetch(now int64, p ring.Partition, peer ring.NodeID) bool {
	if int(p) >= len(m.syncs) || !m.up[peer] {
		return false
	}
	for i := range m.syncs[p] {
		if e := &m.syncs[p][i]; e.peer == peer {
			if e.remote.clockOnly {
				m.close(e)
			}
			if e.id == 0 && (!e.more || now >= e.due) { // if not due, corrupt rows are blocking the sync
				m.request(now, e, false)
			}
			return e.id != 0 && !e.more
		}
	}
	return false
}

// RequestPending reports whether a request to a peer about a partition is still unanswered. A repeated request may be
// answered twice; only the first answer is used.
func (m *Syncer) RequestPending(p ring.Partition, peer ring.NodeID) bool {
	return int(p) < len(m.syncs) && slices.ContainsFunc(m.syncs[p], func(e peerSync) bool {
		return e.peer == peer && e.id != 0
	})
}

func (m *Syncer) each(peer ring.NodeID, f func(*peerSync)) {
	for p := range m.syncs {
		for i := range m.syncs[p] {
			if m.syncs[p][i].peer == peer {
				f(&m.syncs[p][i])
			}
		}
	}
}

func (m *Syncer) close(e *peerSync) {
	m.park(e)
	e.id, e.parked, e.tries = 0, false, 0
}

// park stops an open request from counting toward the concurrency limit.
func (m *Syncer) park(e *peerSync) {
	if e.id != 0 && !e.parked {
		e.parked = true
		m.asked--
	}
}

// Tick sends the due requests, round-robin by partition, with at most MaxInFlight open at once. A request that times
// out is parked, because peers without a ring map or a replica do not answer.
func (m *Syncer) Tick(now int64) {
	m.report(now)
	defer m.promote(now) // an exchange of clocks may complete without a message
	if now < m.quietUntil {
		m.Eager = false
		return
	}
	defer func() { m.Eager = m.asked >= m.maxOpen }()
	if m.asked >= m.maxOpen {
		m.parkOverdue(now)
	}
	next := now + m.cfg.Every<<maxIdleShift
	for range m.syncs {
		if m.asked >= m.maxOpen {
			return
		}
		if m.next >= len(m.syncs) {
			m.next = 0
		}
		next = min(next, m.askDue(now, m.syncs[m.next]))
		m.next++
	}
	m.quietUntil = next
}

// askDue sends the due requests of one partition, and returns when it must be visited again.
func (m *Syncer) askDue(now int64, list []peerSync) (next int64) {
	if m.asked+len(list) > m.maxOpen { // the longest-waiting peer goes first, so that none is starved
		slices.SortFunc(list, func(a, b peerSync) int { return cmp.Compare(a.due, b.due) })
	}
	next = math.MaxInt64
	for i := range list {
		e := &list[i]
		switch {
		case now < e.due:
		case !m.up[e.peer]:
			continue
		case e.far && (m.awaitsCopies(now, e) || m.awaitsLink(now, e)):
		case m.needless(e):
			e.due = math.MaxInt64
		case m.shouldAsk(e) && (e.id != 0 && !e.parked || m.asked < m.maxOpen) && (e.id != 0 || !followingUp(list)):
			m.ask(now, e)
		}
		next = min(next, e.due)
	}
	return next
}

func (m *Syncer) parkOverdue(now int64) {
	for p := range m.syncs {
		for i := range m.syncs[p] {
			if e := &m.syncs[p][i]; e.id != 0 && !e.parked && now >= e.due {
				m.park(e)
				e.due = now + m.cfg.Retry // let other requests go first
			}
		}
	}
}

// ask sends the request that is due.
func (m *Syncer) ask(now int64, e *peerSync) { m.request(now, e, e.far && !m.wantsRows(now, e)) }

// request sends a request. An open request is repeated unchanged, with backoff: its answer may already be in flight,
// and a late answer is as good as a new one. One for the clock alone does not count toward MaxInFlight.
func (m *Syncer) request(now int64, e *peerSync, clockOnly bool) {
	rep := m.store.Replica(e.partition)
	if rep == nil || rep.Partial() || m.inSync[e.partition] && m.newSkimmer().exhausted() { // no space for new rows
		return
	}
	if e.actor != rep.ActorID {
		e.taken = nil
	}
	if e.id == 0 || e.actor != rep.ActorID {
		m.close(e)
		m.nextID++
		e.id, e.parked, e.actor, e.sentAt = m.nextID, true, rep.ActorID, now
		e.remote.clockOnly, e.asked = clockOnly, causal.Clock{}
		if !clockOnly {
			e.asked = e.skim.request(&rep.Clock, m.store.Full())
		}
	}
	if e.parked && !e.remote.clockOnly {
		e.parked = false
		m.asked++
	}
	e.inStep, e.wanted = false, false
	m.schedule(e, now+m.cfg.Retry<<min(e.tries, maxRetryShift))
	e.tries++
	m.Stats.Syncs++
	flags := wire.Flags(0)
	if e.remote.clockOnly {
		flags |= wire.FlagClockOnly
	}
	if e.wantRows {
		flags |= wire.FlagRows
	}
	if len(e.taken) > 0 {
		flags |= wire.FlagTaken
	}
	if rep.Learner != causal.NoLearner {
		flags |= wire.FlagLearner
	}
	asked := new(e.asked) // askDue may move another peer's state to e before the message is encoded
	m.out = append(m.out, Out{To: e.peer, Msg: wire.Message{
		Kind: wire.MsgSync, Flags: flags, ID: e.id, Partition: e.partition, ActorID: rep.ActorID, Clock: asked,
		Repair: m.durable(e.partition), Rows: e.taken.rows(),
	}})
}

// onComing handles the announcement of a large answer by postponing the retry. Otherwise every retry would trigger
// another copy of the answer.
func (m *Syncer) onComing(now int64, from ring.NodeID, msg *wire.Message) {
	kind, bytes := msg.Announced()
	if kind != wire.MsgSynced {
		return
	}
	m.each(from, func(e *peerSync) {
		if e.id == msg.ID {
			e.due = max(e.due, now+m.cfg.Retry+m.cfg.Travel.Time(bytes))
		}
	})
}
