package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Owners in different sites exchange only clocks, and rarely. Such a clock is never adopted: once the replica covers
// it, the exchange counts as a complete sync. If it stays uncovered, the site's coordinator fetches the rows, from one
// peer at a time, and the other owners get them from it. So a row crosses once.

const (
	// farEvery is the interval of exchanges and reports between sites, in units of Every.
	farEvery = 5
	// farPatience is how long another owner waits for the coordinator to bring something, in units of Every. Then it
	// fetches the rows itself.
	farPatience = 15
	// turnPatience is how long no full sync from another site begins after one in this site, in units of Retry.
	turnPatience = 2
)

// farSync is the part of a peerSync with a node in another site.
type farSync struct {
	clockOnly bool  // the open request asks for no rows
	crossedAt int64 // when rows of any partition last came from the peer

	clock   *causal.Clock // from the last answer, while the replica is not known to cover it
	flags   wire.Flags    // of that answer
	askedAt int64
	heardAt int64
	overdue bool // the copies that were in flight have had their time

	completeAt int64 // the replica has all that the peer had by then
}

// every returns the usual interval between syncs with a peer. Moves wait for those with other sites too.
func (m *Syncer) every(e *peerSync) int64 {
	if e.far && !e.retired && !m.farAwaited {
		return farEvery * m.cfg.Every
	}
	return m.cfg.Every
}

// nearOwners returns a partition's owners in this node's site.
func (m *Syncer) nearOwners(p ring.Partition) []ring.NodeID {
	return m.ring.InSite(m.site, m.ring.OwnersOf(p))
}

// IsFar reports whether an actor ID is known to be the current one of a replica in another site.
func (m *Syncer) IsFar(p ring.Partition, a causal.Actor) bool {
	isFar := func(x peerClock) bool { return x.actor == a && m.ring.SiteOf(x.peer) != m.site }
	return int(p) < len(m.peers.known) && slices.ContainsFunc(m.peers.known[p], isFar)
}

// aloneInSite reports whether other sites have a partition, and no other owner in this site does.
func (m *Syncer) aloneInSite(p ring.Partition) bool {
	holds := func(e peerSync) bool { return !e.far && !e.retired && !m.ring.Lost(e.peer) }
	return m.ring.HasSites() && !slices.ContainsFunc(m.syncs[p], holds)
}

// nearOwnerDown reports whether an owner in this node's site is unreachable.
func (m *Syncer) nearOwnerDown(p ring.Partition) bool {
	return slices.ContainsFunc(m.syncs[p], func(e peerSync) bool { return !e.far && !e.retired && !m.up[e.peer] })
}

// awaitsCopies reports whether a sync that is due is put off, because other owners or the copies in flight may yet
// bring what the peer's clock has shown to be missing.
func (m *Syncer) awaitsCopies(now int64, e *peerSync) bool {
	if e.remote.clock == nil || e.id != 0 {
		return false
	}
	if m.settleFar(now, e) {
		return true
	}
	e.remote.overdue = true
	if m.mayFetch(now, e) {
		return false
	}
	e.due = now + m.cfg.Retry/4
	return true
}

// mayFetch reports whether this node is the one to fetch a partition's rows from a peer in another site now.
func (m *Syncer) mayFetch(now int64, e *peerSync) bool {
	p, waitedFrom := e.partition, e.remote.heardAt
	for i := range m.syncs[p] {
		switch x := &m.syncs[p][i]; {
		case !x.far:
			waitedFrom = max(waitedFrom, x.gainedAt)
		case x != e && m.up[x.peer] && (x.id != 0 && !x.remote.clockOnly || x.more && x.due <= now):
			return false
		}
	}
	return m.aloneInSite(p) || m.Leads != nil && m.Leads(p) || now >= waitedFrom+farPatience*m.cfg.Every
}

// wantsRows reports whether a new request to another site asks for rows.
func (m *Syncer) wantsRows(now int64, e *peerSync) bool {
	filling := m.learnerState(e.partition) != causal.NoLearner && m.aloneInSite(e.partition)
	return (e.remote.clock != nil || e.more || e.wantRows || filling) && m.mayFetch(now, e)
}

// answerClock answers a request with FlagClockOnly.
func (m *Syncer) answerClock(from ring.NodeID, msg *wire.Message, rep *causal.Replica) {
	m.out = append(m.out, Out{To: from, Msg: wire.Message{
		Kind: wire.MsgSynced, Flags: wire.FlagComplete | wire.FlagClockOnly | m.stateFlags(msg.Partition, rep),
		ID: msg.ID, Partition: msg.Partition, ActorID: rep.ActorID, Clock: new(rep.Clock.Clone()),
		Repair: m.durable(msg.Partition),
	}})
}

// onFarClock handles such an answer.
func (m *Syncer) onFarClock(now int64, e *peerSync, msg *wire.Message) {
	if msg.Clock == nil {
		return
	}
	r := &e.remote
	r.clock, r.flags, r.askedAt, r.heardAt = new(msg.Clock.Clone()), msg.Flags, e.sentAt, now
	e.more, e.wantRows = false, false
	if !m.settleFar(now, e) {
		e.due = now + m.cfg.Retry/4
	}
}

// settleFar counts an exchange of clocks as a complete sync if the replica covers the peer's, and reports whether it
// does.
func (m *Syncer) settleFar(now int64, e *peerSync) bool {
	rep := m.store.Replica(e.partition)
	if rep == nil || rep.Partial() || !rep.Clock.Covers(e.remote.clock) {
		return false
	}
	e.due, e.sentAt, e.caughtUp = now+m.every(e), e.remote.askedAt, true
	m.completed(e, rep, e.remote.flags)
	return true
}

// doubtFar makes the exchanges with other sites count for nothing, because copies may have been lost.
func (m *Syncer) doubtFar(p ring.Partition) {
	for i := range m.syncs[p] {
		if e := &m.syncs[p][i]; e.far {
			e.current = false
		}
	}
}

// awaitsTurn reports whether a replica that is behind a watermark keeps serving for now. After a long network partition
// all owners in a site are behind another site, and there would be none left if they all took a full sync at once. So
// one takes it from that site, and the others from that one, the last in the list first.
func (m *Syncer) awaitsTurn(now int64, e *peerSync, watermark causal.Vector) bool {
	p := e.partition
	if !m.ring.HasSites() || !m.inSync[p] || m.learnerState(p) != causal.NoLearner {
		return false
	}
	later := false
	for _, o := range m.nearOwners(p) {
		if o == m.cfg.Self {
			later = true
			continue
		}
		has := m.peers.Durable(p, o)
		switch {
		case !m.up[o]:
		case m.peers.inFullSync != nil && m.peers.inFullSync(p, o):
			return true
		case has == nil:
		case e.far && has.CoversVector(watermark), !e.far && later && o != e.peer && !has.CoversVector(watermark):
			return true
		}
	}
	return e.far && (!m.mayFetch(now, e) || m.betweenTurns(now, p))
}

// onlyMissedACut reports whether a replica is behind a peer because of another site's writes: the peer is in that site,
// or has had its turn. A full sync merges, so such a replica forgets nothing. If it had to prove that like one that has
// lost data, it could not while the next owner takes its turn, or while another one is down.
func (m *Syncer) onlyMissedACut(e *peerSync) bool {
	return m.inSync[e.partition] && m.learnerState(e.partition) == causal.NoLearner && (e.far || e.fullSyncAt != 0)
}

// NoteFullSyncs records which replicas of a peer have been in a full sync until now. It is called before its next
// announcement takes effect.
func (m *Syncer) NoteFullSyncs(now int64, peer ring.NodeID) {
	if m.ring == nil || !m.ring.HasSites() {
		return
	}
	for i := range m.syncs {
		p := ring.Partition(i)
		if e := m.syncWith(p, peer); e != nil && !e.far && m.peers.inFullSync(p, peer) {
			e.fullSyncAt = now
		}
	}
}

// betweenTurns reports whether an owner in this site has just ended a full sync. This node may then know neither that
// owner's new clock, nor that the next owner has begun to copy from it.
func (m *Syncer) betweenTurns(now int64, p ring.Partition) bool {
	justEnded := func(e peerSync) bool { return e.fullSyncAt != 0 && now < e.fullSyncAt+turnPatience*m.cfg.Retry }
	return slices.ContainsFunc(m.syncs[p], justEnded)
}

// FarState is how far a replica is behind the owners in another site.
type FarState struct {
	InStep bool  // one of them is connected, and no write is known to be missing but those in flight
	Until  int64 // it has all that the connected ones had by then; 0: unknown
}

// FarState compares this node's replica of a partition with the owners in another site. ok is false if either is
// missing.
func (m *Syncer) FarState(p ring.Partition, site ring.SiteID) (s FarState, ok bool) {
	connected, behind := false, false
	for i := range m.syncs[p] {
		e := &m.syncs[p][i]
		if !e.far || e.retired || e.site != site {
			continue
		}
		ok = true
		if !m.up[e.peer] {
			continue
		}
		if !connected || e.remote.completeAt < s.Until {
			s.Until = e.remote.completeAt
		}
		connected, behind = true, behind || !e.current || e.remote.overdue
	}
	s.InStep = connected && !behind
	return s, ok
}

// CatchUpWithSites reports whether the replicas have all that the connected owners in other sites had at some time. It
// makes the exchanges due that have yet to show that.
func (m *Syncer) CatchUpWithSites(now, since int64) (done bool) {
	done = true
	for p := range m.syncs {
		for i := range m.syncs[p] {
			e := &m.syncs[p][i]
			if !e.far || e.retired || e.noReplica || !m.up[e.peer] || e.remote.completeAt >= since {
				continue
			}
			done = false
			m.exchangeSoon(now, e)
		}
	}
	return done
}

// LacksSite reports whether a replica may lack writes that another site had acknowledged when this node started: a
// write quorum is left among the owners there that it has not synced from.
func (m *Syncer) LacksSite() bool {
	for p := range m.syncs {
		unheard := map[ring.SiteID]int{}
		for i := range m.syncs[p] {
			e := &m.syncs[p][i]
			if !e.far || e.remote.completeAt != 0 || m.ring.Position(e.partition, e.peer) < 0 {
				continue
			}
			unheard[e.site]++
			if unheard[e.site] >= m.cfg.W.Of(len(m.ring.InSite(e.site, m.ring.OwnersOf(e.partition)))) {
				return true
			}
		}
	}
	return false
}

func (m *Syncer) exchangeSoon(now int64, e *peerSync) {
	e.wanted = true
	if e.id == 0 && e.remote.clock == nil {
		m.schedule(e, min(e.due, now))
	}
}

// CompleteSoon is Fetch for a caller that waits for Complete of all owners. An owner in another site is asked only for
// its clock, or the same rows would cross once for each pair of owners.
func (m *Syncer) CompleteSoon(now int64, p ring.Partition, peer ring.NodeID) {
	if e := m.syncWith(p, peer); e != nil && e.far {
		m.exchangeSoon(now, e)
		return
	}
	m.Fetch(now, p, peer)
}

// ReportSoon makes the next reports to other sites follow at the usual interval within a site, because copies for them
// were left out.
func (m *Syncer) ReportSoon(now int64) {
	for i := range m.reporters {
		m.reporters[i].due = min(m.reporters[i].due, now+m.cfg.Every/2)
	}
}
