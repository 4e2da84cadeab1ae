package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// While nothing fails, a sync brings only the peer's durable clock. So each node reports its durable clocks to each
// peer unasked: those that have changed, twice per Every. A replica whose clock covers the reported one is in step with
// that peer, and does not sync from it. A write that it misses shows in the first report after the peer's next fsync.
//
// A clock gains an actor with every restart of an owner. So once a peer has been sent a complete clock, later reports
// leave out its ended actors (causal.Clock.Past) and name it by its digest. A peer that did not receive it syncs
// instead, until that clock is sent again.

// reporter remembers what a peer has been told on its connection.
type reporter struct {
	peer   ring.NodeID
	due    int64
	fullAt int64       // when it is told everything again, in case it has dropped a report
	round  int         // how often that has happened
	told   []toldClock // by partition
}

type toldClock struct {
	actor  causal.Actor
	whole  uint64       // digest of the last complete clock
	past   causal.Clock // its ended actors
	recent uint64       // digest of the other actors in the last report; 0: send them again
}

const (
	clocksPerReport = 64 // bounds the size of a message
	wholeEvery      = 8  // a clock's ended actors are sent again in one of this many rounds
)

// connectReporter starts or stops the reports to a peer.
func (m *Syncer) connectReporter(now int64, peer ring.NodeID, up bool) {
	m.reporters = slices.DeleteFunc(m.reporters, func(r reporter) bool { return r.peer == peer })
	if up && m.TakesReports != nil && m.TakesReports(peer) {
		m.reporters = append(m.reporters, reporter{peer: peer, due: now + m.cfg.Every/2})
	}
}

// report sends the reports that are due.
func (m *Syncer) report(now int64) {
	for i := range m.reporters {
		if r := &m.reporters[i]; m.ring != nil && now >= r.due {
			every, fullEvery := m.cfg.Every/2, m.cfg.Every<<maxIdleShift
			if !m.farAwaited && !m.ring.Near(r.peer, m.cfg.Self) {
				every, fullEvery = farEvery*m.cfg.Every, 4*farEvery*m.cfg.Every
			}
			r.due = now + every
			if now >= r.fullAt || len(r.told) != m.ring.Q {
				r.fullAt = now + fullEvery
				r.beginRound(m.ring.Q)
			}
			m.reportTo(r)
		}
	}
}

// beginRound makes the next report include every partition.
func (r *reporter) beginRound(partitions int) {
	if len(r.told) != partitions {
		r.told = make([]toldClock, partitions)
	}
	r.round++
	for p := range r.told {
		r.told[p].recent = 0
		if (p+r.round)%wholeEvery == 0 {
			r.told[p] = toldClock{}
		}
	}
}

// next returns what to report of a replica's durable clock, and records that. changed is false if it is nothing.
func (t *toldClock) next(actor causal.Actor, durable *causal.Clock) (c wire.DurableClock, changed bool) {
	recent, past := durable.Recent(), durable.Past()
	digest := recent.Digest()
	switch {
	case actor != t.actor || !past.SharesPast(&t.past) && !(past.IsZero() && t.past.IsZero()):
		*t = toldClock{actor: actor, whole: durable.Digest(), past: past, recent: digest}
		return wire.DurableClock{Actor: actor, Clock: *durable}, true
	case digest == t.recent:
		return c, false
	}
	t.recent = digest
	if past.IsZero() {
		return wire.DurableClock{Actor: actor, Clock: *durable}, true
	}
	return wire.DurableClock{Actor: actor, Since: t.whole, Clock: recent}, true
}

func (m *Syncer) reportTo(r *reporter) {
	var whole, recent []wire.DurableClock
	for p := range ring.Partition(m.ring.Q) {
		if m.ring.Position(p, r.peer) < 0 || m.ring.Position(p, m.cfg.Self) < 0 {
			continue
		}
		rep, durable := m.store.Replica(p), m.store.Durable(p)
		if rep == nil || rep.Syncing || durable == nil {
			continue
		}
		c, changed := r.told[p].next(rep.ActorID, durable)
		c.Partition = p
		if changed && c.Since == 0 {
			whole = append(whole, c)
		} else if changed {
			recent = append(recent, c)
		}
	}
	m.sendReport(r.peer, whole, 0)
	m.sendReport(r.peer, recent, wire.FlagRecent)
}

func (m *Syncer) sendReport(peer ring.NodeID, clocks []wire.DurableClock, flags wire.Flags) {
	for part := range slices.Chunk(clocks, clocksPerReport) {
		m.out = append(m.out, Out{To: peer, Msg: wire.Message{
			Kind: wire.MsgDurables, Flags: flags, Blob: wire.AppendDurableClocks(nil, part, flags),
		}})
	}
}

// onReport takes a peer's durable clocks, and syncs where they show that this node lacks something.
func (m *Syncer) onReport(now int64, from ring.NodeID, msg *wire.Message) {
	clocks, _ := wire.DecodeDurableClocks(msg.Blob, msg.Flags) // a malformed report counts as lost
	for i := range clocks {
		c := &clocks[i]
		durable := m.peers.reported(from, c)
		e := m.syncWith(c.Partition, from)
		if e == nil {
			continue
		}
		rep, was := m.store.Replica(c.Partition), e.inStep
		e.inStep = rep != nil && durable != nil && rep.Clock.Covers(durable)
		switch {
		case e.inStep:
		case was:
			e.idle = 0
			m.schedule(e, now)
		case e.id == 0:
			m.hurry(now, e)
		}
	}
}

// syncWith returns the state of syncing a partition from a peer, or nil if there is none.
func (m *Syncer) syncWith(p ring.Partition, peer ring.NodeID) *peerSync {
	for i := 0; int(p) < len(m.syncs) && i < len(m.syncs[p]); i++ {
		if e := &m.syncs[p][i]; e.peer == peer {
			return e
		}
	}
	return nil
}

// needless reports whether a sync that is due can be left out, because it would change nothing.
func (m *Syncer) needless(e *peerSync) bool {
	if !e.inStep || e.wanted || e.id != 0 || e.more || e.wantRows || e.lostRows || e.retired || e.noReplica ||
		e.cannotVote || e.remote.clock != nil {
		return false
	}
	p := e.partition
	rep := m.store.Replica(p)
	return e.current && e.synced && e.peerInSync && m.inSync[p] && rep != nil && !rep.Syncing &&
		rep.ActorID == e.actor && m.ring.Next == nil && !m.nearOwnerDown(p) && !m.Succession.isRival(p, e.peer)
}

// leaveStep makes all syncs take place again until the next reports, because the owners or connections have changed.
func (m *Syncer) leaveStep(now int64) {
	for p := range m.syncs {
		for i := range m.syncs[p] {
			if e := &m.syncs[p][i]; e.inStep {
				e.inStep = false
				m.schedule(e, min(e.due, now+m.every(e)))
			}
		}
	}
}

// AwaitClock is Hurry for a caller that waits only for the peer's durable clock, which a report may bring.
func (m *Syncer) AwaitClock(now int64, p ring.Partition, peer ring.NodeID) {
	if e := m.syncWith(p, peer); e != nil && !e.inStep {
		m.hurry(now, e)
	}
}
