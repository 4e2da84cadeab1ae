package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store is the storage that the Syncer needs. See coord.Store for the contract.
type Store interface {
	Clocks
	Look(ref wire.Ref) (causal.Row, error)
	Put(ref wire.Ref, row causal.Row, dots []causal.Dot)
	// Mark logs dots and marks them in the clock without touching the row.
	Mark(ref wire.Ref, dots []causal.Dot)
	Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock)
	// AdoptClock marks every dot of c as processed.
	AdoptClock(p ring.Partition, c *causal.Clock)
	// SetLearner durably sets the learner state of replicas. NoLearner promotes them, and gives each a new actor ID.
	SetLearner(g causal.Learner, ps ...ring.Partition) error
	// Log calls fn for each log entry whose dot is not in lacks, ordered by (actor, seq), until fn returns false. After
	// an error, entries may have been skipped.
	Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error
}

// Config configures a Syncer. Times are in milliseconds.
type Config struct {
	Self ring.NodeID
	// Every is the interval between syncs with each other owner of each partition. It grows while syncs bring nothing:
	// see maxIdleShift.
	Every       int64
	Retry       int64       // delay before an unanswered request is repeated
	W           ring.Quorum // write quorum; a replica is in sync after syncing from N-W+1 in-sync others
	R           ring.Quorum // read quorum
	Deadline    int64       // of a write: see tooEarly
	MaxEntries  int         // log entries per answer; a learner may get more: see Inflow
	MaxBytes    int         // approximate bytes of rows per answer; a single row may exceed it
	LargeRow    int         // a row of this many bytes is not resent in follow-up answers: see taken
	MaxInFlight int         // concurrent sync requests
	Travel      wire.Travel
	HeavyFrom   causal.HeavyFrom

	Room func(ring.NodeID) int // bytes that the link to a peer in another site can take now; nil: any number
}

// Stats holds the Syncer's cumulative counters.
type Stats struct {
	Syncs, Answers, KeysTaken, DotsTaken uint64
	Bytes                                uint64 // bytes of rows received
	Behind                               uint64 // answers whose GC watermark was above the clock in the request
	TwoValues                            uint64
	Unreadable                           uint64
}

// peerSync is the state of syncing one partition from one peer. The first group of fields is read by client operations
// and by every Tick, so it shares a cache line.
type peerSync struct {
	partition ring.Partition
	peer      ring.NodeID
	current   bool  // synced since the peer connected and since this node became the preferred coordinator
	retired   bool  // the peer is not an owner, but used to be
	far       bool  // the peer is in another site; see sync_far.go
	lostRows  bool  // see SetLostRows
	inStep    bool  // the replica covered the peer's last report; see sync_report.go
	wanted    bool  // a caller of Hurry waits for the next sync
	due       int64 // when to send the next request
	// pulled is sentAt of the latest request that an in-sync replica answered completely: see Complete.
	pulled      int64
	pulledActor causal.Actor // the local replica's actor ID at that time

	id         uint64 // of the open request; 0: none
	parked     bool   // the request no longer counts toward MaxInFlight, but its answer is still accepted
	followUp   uint64 // id of the last request that Syncer.followUp sent
	tries      uint   // how often the request was sent
	actor      causal.Actor
	asked      causal.Clock
	sentAt     int64 // when the request was first sent
	synced     bool  // a sync has completed under the replica's current actor ID
	peerInSync bool  // and the peer's replica was in sync at the time
	cannotVote bool  // it was not in sync at the latest one
	idle       uint  // syncs since the last one that brought data, at most maxIdleShift
	// drained means that everything the peer has is here, whether or not it serves its replica position, or that it
	// reported having no replica.
	drained   bool
	noReplica bool // the peer reported having no replica
	more      bool // the last answer was incomplete
	wantRows  bool // a delta arrived without its predecessor, so full rows are requested
	caughtUp  bool // the last sync completed with its first answer
	taken     taken
	skim      skimming

	site       ring.SiteID // of the peer
	gainedAt   int64       // when an answer last brought something
	fullSyncAt int64       // when the peer was last known to be in a full sync; see NoteFullSyncs
	remote     farSync
}

// maxIdleShift bounds the backoff of syncs that bring nothing, as a power of two of Every. A connection loses messages
// only by closing, which makes a sync due at once, so idle syncs only find writes that were dropped from a full queue.
// A report that shows a missing write ends the backoff.
const maxIdleShift = 3

// maxRetryShift bounds the wait before a request is repeated, as a power of two of Retry. An answer may contain a row
// of the maximum size, and queue behind many others on a slow link.
const maxRetryShift = 4

// Syncer runs incremental sync for one node. It is not safe for concurrent use.
type Syncer struct {
	// Exhausted reports whether a full disk lacks room even for removals. If it is nil, that is always so.
	Exhausted func() bool
	// TakesReports reports whether a peer that has just connected understands wire.MsgDurables. nil: none does.
	TakesReports func(peer ring.NodeID) bool
	// Leads reports whether this node coordinates a partition in its site. nil: it never does.
	Leads func(p ring.Partition) bool
	// OnCorruptRows, if not nil, is called with the rows that could not be read for a peer's sync.
	OnCorruptRows func(now int64, p ring.Partition, keys []wire.KeyDigest)

	cfg        Config
	store      Store
	peers      *PeerClocks
	ring       *ring.Map
	site       ring.SiteID // of this node
	farAwaited bool        // partitions or the home site are moving
	up         map[ring.NodeID]bool
	syncs      [][]peerSync // by partition; empty for partitions not assigned to this node
	inSync     []bool
	intact     []bool // the replica's last full sync is known to follow no loss; see onlyMissedACut
	isCurrent  []bool // by partition: Current has been true since the last event that can end it
	reporters  []reporter
	quietUntil int64 // no sync is due before then
	booted     int64 // when the first ring map was installed
	maxOpen    int   // limit on concurrent requests
	next       int   // the partition at which Tick resumes
	asked      int
	nextID     uint64
	lags       []Lag
	inflow     Inflow
	downAt     map[ring.NodeID]int64         // when each peer last disconnected
	retiredAt  map[ring.NodeID]*wire.Syncing // the retired replicas that each peer holds
	ready      []ring.Partition              // learners that can be promoted: see promote
	promoted   bool                          // a learner was promoted: see TakePromoted
	out        []Out
	Stats      Stats

	Succession Succession

	// Eager means that a Tick would send a request right now, because the last Tick hit the concurrency limit or an
	// answer made a sync due. Otherwise an early Tick would scan all partitions in vain.
	Eager bool
}

// Out is a message for a peer.
type Out = wire.Out

// New returns a Syncer without a ring map.
func New(cfg Config, store Store) *Syncer {
	m := &Syncer{
		cfg: cfg, store: store, maxOpen: cfg.MaxInFlight, peers: newPeerClocks(cfg.Self, store),
		up: map[ring.NodeID]bool{}, downAt: map[ring.NodeID]int64{}, retiredAt: map[ring.NodeID]*wire.Syncing{},
	}
	m.peers.up = m.up
	return m
}

// SetRate limits concurrent requests to the fraction share/of of MaxInFlight.
func (m *Syncer) SetRate(share, of int) { m.maxOpen = max(1, m.cfg.MaxInFlight*share/of) }

// PeerClocks returns what syncs have revealed about the other owners. Other state machines read it and may add to it.
func (m *Syncer) PeerClocks() *PeerClocks { return m.peers }

// InSync reports whether this node's replica counts toward R and votes: it cannot have forgotten a write that it has
// acknowledged.
func (m *Syncer) InSync(p ring.Partition) bool { return int(p) < len(m.inSync) && m.inSync[p] }

// Current reports whether this node's replica has synced from every connected owner in its site since that owner
// connected, and since this node became the preferred coordinator. Until then, the others may hold writes that were
// acknowledged without this node.
func (m *Syncer) Current(p ring.Partition) bool {
	if int(p) >= len(m.syncs) {
		return false
	}
	for i := 0; !m.isCurrent[p] && i < len(m.syncs[p]); i++ {
		if e := &m.syncs[p][i]; !e.current && !e.retired && !e.far && m.up[e.peer] {
			return false
		}
	}
	m.isCurrent[p] = true
	return true
}

// PeerCannotVote reports whether a connected owner in this site was not in sync when this node last synced from it.
func (m *Syncer) PeerCannotVote(p ring.Partition) bool {
	for i := 0; int(p) < len(m.syncs) && i < len(m.syncs[p]); i++ {
		if e := &m.syncs[p][i]; e.cannotVote && !e.retired && !e.far && m.up[e.peer] {
			return true
		}
	}
	return false
}

// InSyncCount returns how many of this node's replicas are in sync, and their total number.
func (m *Syncer) InSyncCount() (inSync, all int) {
	for p := range m.syncs {
		if m.ring.Position(ring.Partition(p), m.cfg.Self) < 0 {
			continue
		}
		all++
		if m.inSync[p] {
			inSync++
		}
	}
	return inSync, all
}

// Install switches to the ring map r. trusted reports whether a partition's replica still has everything that it
// acknowledged before the restart, or under the previous map. A replica in a full sync is never trusted. Partitions
// whose assignment is unchanged keep their state.
func (m *Syncer) Install(now int64, r *ring.Map, trusted func(ring.Partition) bool) {
	m.nextID = max(m.nextID, wire.FirstID(r.Span()))
	lostNothing := make([]bool, r.Q)
	for i := range lostNothing {
		lostNothing[i] = trusted(ring.Partition(i)) // trusted may call back into m
	}
	before, old, was := m.ring, m.syncs, m.inSync
	if before == nil {
		m.booted = now
	}
	m.ring, m.syncs, m.inSync, m.asked = r, make([][]peerSync, r.Q), make([]bool, r.Q), 0
	m.isCurrent, m.intact, m.quietUntil = make([]bool, r.Q), make([]bool, r.Q), 0
	m.site, m.farAwaited = r.SiteOf(m.cfg.Self), r.Next != nil || r.Sites().Move.Active()
	m.peers.install(r)
	m.Succession.install(r, m.cfg.Self)
	for i := range m.syncs {
		p := ring.Partition(i)
		if before != nil && before.SameOwners(r, p) && before.IsLearner(p, m.cfg.Self) == r.IsLearner(p, m.cfg.Self) {
			m.syncs[i], m.inSync[i] = old[i], was[i] && !m.inFullSync(p) || m.isRetired(p)
		} else {
			var kept []peerSync
			// A learner must sync again from every peer, now that they have this map.
			if i < len(old) && m.learnerState(p) == causal.NoLearner {
				kept = old[i]
			}
			m.syncs[i] = m.peersOf(now, p, kept)
			if m.comesFirst(r, p) && before != nil && !m.comesFirst(before, p) {
				takeOver(now, m.syncs[i])
			}
			m.inSync[i] = r.Position(p, m.cfg.Self) >= 0 && lostNothing[i] && !m.inFullSync(p) || m.isRetired(p)
		}
		for k := range m.syncs[i] {
			e := &m.syncs[i][k]
			if e.id != 0 && !e.parked {
				m.asked++
			}
			if e.far && m.farAwaited {
				m.hurry(now, e)
			}
		}
		m.updateInSync(p) // even if the owners are unchanged: an awaited node may have been declared lost
		m.checkReady(p)
	}
	m.leaveStep(now)
	if m.farAwaited {
		m.ReportSoon(now)
	}
	clear(m.isCurrent) // it may have been asked about a partition whose syncs were not installed yet
	m.promote(now)
}

// comesFirst reports whether a ring map makes this node the first owner of a partition in its site.
func (m *Syncer) comesFirst(r *ring.Map, p ring.Partition) bool {
	return slices.Index(r.InSite(m.site, r.OwnersOf(p)), m.cfg.Self) == 0
}

// updateInSync marks a replica in sync once it has synced from N-W+1 others that were in sync. Any W owners that
// acknowledged a write then include one of those, or this replica at a time when it had lost nothing. A peer that is
// not in sync may itself lack writes that it acknowledged, so it counts only when all peers have been drained: the
// write must be on one of them. Only the owners in this node's site count, here as in its quorums.
func (m *Syncer) updateInSync(p ring.Partition) {
	if m.inSync[p] || m.inFullSync(p) || m.ring.Position(p, m.cfg.Self) < 0 {
		return
	}
	m.inSync[p] = m.coversQuorums(p, len(m.nearOwners(p)), m.cfg.W, 0) || m.allDrained(p)
}

// tooEarly reports whether a request was sent too soon after startup to count toward N-W+1. A write that this replica
// acknowledged and then lost may still be in flight: its coordinator, unaware of the restart, counts the lost copy, and
// the owner being asked receives its own copy later. With W <= 2 all other owners are asked, and they include the
// coordinator.
func (m *Syncer) tooEarly(e *peerSync) bool {
	return !m.inSync[e.partition] && m.learnerState(e.partition) == causal.NoLearner &&
		e.sentAt < m.booted+m.cfg.Deadline && m.cfg.W.Of(len(m.nearOwners(e.partition))) > 2
}

func (m *Syncer) inFullSync(p ring.Partition) bool {
	rep := m.store.Replica(p)
	return rep != nil && rep.Syncing
}

// Up records that a peer is connected, and makes all syncs with it due.
func (m *Syncer) Up(now int64, peer ring.NodeID) {
	m.up[peer], m.retiredAt[peer] = true, new(wire.Syncing)
	m.Resync(now, peer)
}

// Resync makes all syncs with a connected peer due, because it may have writes that this node has missed.
func (m *Syncer) Resync(now int64, peer ring.NodeID) {
	m.quietUntil = 0
	clear(m.isCurrent)
	m.connectReporter(now, peer, true)
	m.each(peer, func(e *peerSync) {
		m.close(e)
		e.due, e.current, e.idle, e.remote.clock = now, false, 0, nil
	})
}

// Down records that a peer disconnected. Syncs with the other owners become due, because this node may now take over as
// coordinator. No state of this connection may carry over to the next: a restarted peer reuses request IDs.
func (m *Syncer) Down(now int64, peer ring.NodeID) {
	m.up[peer], m.downAt[peer] = false, now
	m.quietUntil = 0
	m.connectReporter(now, peer, false)
	m.leaveStep(now)
	m.inflow.Forget(peer)
	m.out = slices.DeleteFunc(m.out, func(o Out) bool { return o.To == peer })
	m.each(peer, func(e *peerSync) {
		m.close(e)
		m.doubtFar(e.partition)
		for i := range m.syncs[e.partition] {
			if x := &m.syncs[e.partition][i]; x.id == 0 {
				x.due = now
			}
		}
	})
}

// Renewed records that a replica took a new actor ID at run time. Its earlier syncs no longer count.
func (m *Syncer) Renewed(p ring.Partition) {
	if int(p) >= len(m.syncs) {
		return
	}
	for i := range m.syncs[p] {
		m.close(&m.syncs[p][i])
		m.schedule(&m.syncs[p][i], 0)
	}
}

// SetLostRows sets whether a replica may lack rows that a peer has, although the clocks do not show it.
func (m *Syncer) SetLostRows(p ring.Partition, peer ring.NodeID, lost bool) {
	if e := m.syncWith(p, peer); e != nil {
		e.lostRows = lost
	}
}

// Complete returns the time (ms) of the latest request that the peer, while in sync, answered with everything this
// replica lacked. It returns 0 if there was none under the current actor ID, or while rows may be lost.
func (m *Syncer) Complete(p ring.Partition, peer ring.NodeID) int64 {
	if int(p) < len(m.syncs) {
		for i := range m.syncs[p] {
			if e := &m.syncs[p][i]; e.peer == peer && !e.lostRows && m.store.Replica(p).ActorID == e.pulledActor {
				return e.pulled
			}
		}
	}
	return 0
}

// DurableAt returns a lower bound on what a peer's replica holds, or nil if unknown. The caller must not modify it.
func (m *Syncer) DurableAt(p ring.Partition, peer ring.NodeID) *causal.Clock {
	return m.peers.Durable(p, peer)
}

// Hurry makes the next sync of a partition from a peer happen within Every. Callers use it when they wait for Complete.
// A replica that is in step syncs at once, because that brings nothing, and happens at most once for each report.
func (m *Syncer) Hurry(now int64, p ring.Partition, peer ring.NodeID) {
	e := m.syncWith(p, peer)
	if e == nil {
		return
	}
	e.wanted = true
	if e.inStep && e.id == 0 {
		m.schedule(e, min(e.due, now))
	}
	m.hurry(now, e)
}

// hurry cancels the backoff.
func (m *Syncer) hurry(now int64, e *peerSync) {
	if due := now + m.every(e); e.due > due {
		e.idle = 0
		m.schedule(e, due)
	}
}

// schedule sets when a sync is due.
func (m *Syncer) schedule(e *peerSync, due int64) {
	e.due, m.quietUntil = due, min(m.quietUntil, due)
}

// durable returns this node's durable clock, which both sync requests and answers carry.
func (m *Syncer) durable(p ring.Partition) *wire.Repair {
	var c causal.Clock
	if d := m.store.Durable(p); d != nil {
		c = d.Clone()
	}
	return &wire.Repair{Durable: &c}
}

// Outs returns the messages to send. They are valid until Reset.
func (m *Syncer) Outs() []Out { return m.out }

// Reset empties Outs.
func (m *Syncer) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}

// Step handles a peer's messages and ignores those meant for other state machines.
func (m *Syncer) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		if msg := &msgs[i]; (msg.Kind == wire.MsgSync || msg.Kind == wire.MsgSynced) && msg.Repair != nil {
			m.peers.Heard(msg.Partition, from, msg.ActorID, msg.Repair.Durable, msg.Has(wire.FlagLearner))
		}
		switch msgs[i].Kind {
		case wire.MsgSync:
			m.onSync(now, from, &msgs[i])
		case wire.MsgSynced:
			m.quietUntil = 0
			m.onSynced(now, from, &msgs[i])
			if p := int(msgs[i].Partition); p < len(m.syncs) {
				m.Eager = m.Eager || slices.ContainsFunc(m.syncs[p], func(e peerSync) bool { return e.due <= now })
			}
		case wire.MsgLargeAnswer:
			m.onComing(now, from, &msgs[i])
		case wire.MsgDurables:
			m.onReport(now, from, &msgs[i])
		case wire.MsgRetired:
			m.quietUntil = 0
			m.onRetired(now, from, &msgs[i])
		}
	}
	m.promote(now)
}
