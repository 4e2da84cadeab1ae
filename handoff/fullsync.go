package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// FullSyncStore is the storage that the FullSyncer needs. See coord.Store for the contract.
type FullSyncStore interface {
	antientropy.Store
	// Range passes rows to fn as Replica.View presents them, ordered by ring.Cursor and then key, starting after the
	// given position or, if first is set, at the beginning. It stops after limit rows or about maxBytes; a single row
	// may exceed that. done means that no rows follow. No rows and not done means that the store is still preparing the
	// scan: call again in a later Tick. An unreadable row is passed with its error. A collection may be in the large
	// form. fn must not write, and its arguments are valid only during the call.
	Range(
		p ring.Partition, first bool, after wire.Ref, limit, maxBytes int,
		fn func(slot ring.Slot, key []byte, row causal.Row, err error),
	) (done bool, err error)
	// Adopt atomically merges another replica's clock, flushed dots (may be nil) and GC watermark, in the current tick.
	Adopt(p ring.Partition, clock, flushed *causal.Clock, watermark causal.Vector)
	// FullSync durably marks the start or end of a replica's full sync. Both give the replica a new actor ID. After a
	// full sync, and until all its replicas have synced, the node counts as one that may have lost recent writes: a
	// restart must not treat the replica as in sync.
	FullSync(p ring.Partition, on bool) error
}

// FullSyncConfig configures a FullSyncer. Times are in milliseconds.
type FullSyncConfig struct {
	Self ring.NodeID
	// Retry is the initial wait before an unanswered request is repeated, to another owner if there is one.
	Retry    int64
	Repeat   int64 // interval at which peers are reminded which replicas are in a full sync
	MaxSyncs int   // concurrent full syncs; others wait, and lagging replicas start no new ones
	MaxRows  int   // rows per answer; a busy partition's may have more: see antientropy.Inflow
	MaxBytes int   // approximate bytes of rows per answer; a single row may exceed it
	TickRows int   // rows merged or scanned per Tick: see SetRate
	Travel   wire.Travel

	HeavyFrom causal.HeavyFrom
}

// FullSyncStats holds the FullSyncer's cumulative counters.
type FullSyncStats struct {
	Started, Finished uint64 // full syncs
	Merges            uint64 // sources merged completely
	Restarts          uint64 // sources restarted because their actor ID, GC watermark or flushes changed
	Rows, Bytes       uint64 // received
	Dropped           uint64 // versions that a source knew to be superseded or deleted
	Served            uint64 // rows sent to other nodes
	TwoValues         uint64
	Unreadable        uint64
	Failed            uint64 // failures to store a replica's state
}

// FullSyncProgress summarizes the running full syncs.
type FullSyncProgress struct {
	Syncing, Asking int   // replicas in a full sync; those of them that have a source
	Learners        int   // those of them that are learners
	Rows, Bytes     int64 // received by them so far
}

// fullSync is the state of one local replica's full sync.
type fullSync struct {
	partition ring.Partition
	wanted    ring.NodeID   // the peer that it fell behind, which is tried first; 0: none
	merged    []ring.NodeID // owners that were merged completely
	notInSync []ring.NodeID // owners that reported not being in sync
	refused   []ring.NodeID // owners that could not help in this round
	retries   int           // by retryNear

	source       ring.NodeID // 0: none
	acceptAny    bool        // the source is accepted even if it is not in sync
	sourceInSync bool        // the source was in sync when range 0 was read
	actor        causal.Actor
	number       uint64 // of the requested range
	after        wire.Ref
	id           uint64 // of the open request; 0: none
	deadline     int64
	since        int64         // when range 0 was first requested
	timeouts     uint          // timeouts so far, at most maxRetryShift; each doubles the next timeout
	clock        *causal.Clock // the source's clock before range 0 was read
	flushed      *causal.Clock
	intact       bool // this replica, or a source that was merged, had kept its data
	incomplete   bool // a row could not be merged, so the source does not count
	sweep        *sweep
	due          int64

	rows, bytes int64
}

// FullSyncer copies partitions from other owners, and serves such copies to them. A replica's rows and clock form a
// complete causal state, and two such states merge exactly. A full sync therefore merges and never replaces: every
// intermediate state is valid, and an interrupted sync restarts on top of what is there.
//
//	D       durably marks the replica as syncing and takes a new actor ID; it serves no reads or writes
//	D -> S  fullSync{range k, starting after this row}
//	S       c := current clock
//	S -> D  fullSynced{actor ID, rows, c, flushed dots, GC watermark; for k = 0 also the log's flushes}
//	D       drops local versions that c contains and S's rows lack, if S has evidence of their removal,
//	        and merges S's rows (Replica.Admit)
//	D       after the last range, if c of range 0 covers the last watermark:
//	        adopts that c, the flushed dots and the watermark
//	D       if S was in sync, or every other owner is merged: durably clears the mark,
//	        then syncs incrementally until it is in sync
//
// A full sync starts when the Syncer finds a replica behind, or when the store has marked one. A FullSyncer is not safe
// for concurrent use.
type FullSyncer struct {
	cfg           FullSyncConfig
	store         FullSyncStore
	syncer        *antientropy.Syncer
	ring          *ring.Map
	up            map[ring.NodeID]bool
	announcedTo   map[ring.NodeID]bool // peers that were notified of a full sync on the current connection
	syncingAt     map[ring.NodeID]*wire.Syncing
	syncs         []*fullSync             // ordered by partition
	timeouts      map[ring.Partition]uint // of full syncs that ended without the peer that they were behind
	rows          int                     // rows that may be merged or scanned per Tick
	budget        int                     // rows left in this Tick
	nextID        uint64
	announcements uint64 // sequence number of the last MsgSyncing
	change        bool   // the set of syncing replicas has changed
	repeat        int64
	inflow        antientropy.Inflow
	out           []wire.Out
	lost          []ring.Partition // see TakeLost
	Stats         FullSyncStats

	// OnCorruptRows, if not nil, is called with the rows that could not be read for a peer's full sync. See
	// antientropy.Comparer.OnCorruptRows.
	OnCorruptRows func(now int64, p ring.Partition, keys []wire.KeyDigest)
}

// NewFullSyncer returns a FullSyncer without a ring map. It takes lagging replicas from syncer, and restarts syncer for
// each replica whose full sync starts or ends.
func NewFullSyncer(cfg FullSyncConfig, store FullSyncStore, syncer *antientropy.Syncer) *FullSyncer {
	m := &FullSyncer{
		cfg: cfg, store: store, syncer: syncer, rows: cfg.TickRows,
		up: map[ring.NodeID]bool{}, announcedTo: map[ring.NodeID]bool{}, syncingAt: map[ring.NodeID]*wire.Syncing{},
		timeouts: map[ring.Partition]uint{},
	}
	syncer.PeerClocks().SyncingIf(m.PeerSyncing)
	return m
}

// PeerSyncing reports whether a peer has said, on the current connection, that its replica of p is in a full sync.
func (m *FullSyncer) PeerSyncing(p ring.Partition, peer ring.NodeID) bool {
	f := m.syncingAt[peer]
	return f != nil && f.Has(p)
}

// SetRate limits each Tick to the fraction share/of of its full work.
func (m *FullSyncer) SetRate(share, of int) { m.rows = max(1, m.cfg.TickRows*share/of) }

// Install switches to the ring map r. The Syncer must already have r, and every replica that r requires must exist.
func (m *FullSyncer) Install(now int64, r *ring.Map) {
	m.nextID = max(m.nextID, wire.FirstID(r.Span()))
	old := m.syncs
	m.ring, m.syncs, m.change = r, nil, true
	for i := range r.Q {
		p := ring.Partition(i)
		if rep := m.store.Replica(p); !r.Assigned(p, m.cfg.Self) || rep == nil || !rep.Partial() {
			continue
		}
		f := &fullSync{partition: p, due: now}
		if k := slices.IndexFunc(old, func(f *fullSync) bool { return f.partition == p }); k >= 0 {
			f = old[k]
		}
		gone := func(id ring.NodeID) bool { return r.Position(p, id) < 0 }
		f.merged = slices.DeleteFunc(f.merged, gone)
		f.notInSync = slices.DeleteFunc(f.notInSync, gone)
		f.refused = nil
		if f.source != 0 && gone(f.source) {
			f.drop(now)
		}
		m.syncs = append(m.syncs, f)
	}
}

// NeedsFullSync reports whether a replica that this node creates for the ring map must start with a full sync. That is
// so if the node replaces a lost member: the partition may hold data, and acknowledged copies were lost with that
// member. A node that joins an empty cluster, or gains a partition by such a join, only syncs incrementally.
func NeedsFullSync(m *ring.Map, replaces bool) bool { return replaces && m.Epoch > 1 }

// Behind starts a full sync of a replica that has fallen behind peer, which is tried first (0: any owner).
func (m *FullSyncer) Behind(now int64, p ring.Partition, peer ring.NodeID) {
	if m.ring == nil || !m.ring.Assigned(p, m.cfg.Self) || m.find(p) != nil || m.store.Replica(p) == nil {
		return
	}
	again := func() error { return m.store.FullSync(p, true) }
	if m.store.Replica(p).Learner != causal.NoLearner {
		again = func() error { return m.store.SetLearner(causal.LearnerPartial, p) }
	}
	if err := again(); err != nil {
		m.Stats.Failed++
		if !m.store.Replica(p).Partial() { // otherwise a later tick stores the mark, and incremental sync has stopped
			return
		}
	}
	m.Stats.Started++
	m.syncer.Restart(now, p)
	m.syncs = append(m.syncs, &fullSync{
		partition: p, wanted: peer, due: now, intact: m.store.Replica(p).Learner == causal.NoLearner,
		timeouts: m.timeouts[p],
	})
	slices.SortFunc(m.syncs, func(a, b *fullSync) int { return int(a.partition) - int(b.partition) })
	m.change = true
}

// Syncing reports whether this node's replica of the partition is in a full sync.
func (m *FullSyncer) Syncing(p ring.Partition) bool { return m.find(p) != nil }

// Progress summarizes the running full syncs.
func (m *FullSyncer) Progress() (x FullSyncProgress) {
	for _, f := range m.syncs {
		x.Syncing++
		if rep := m.store.Replica(f.partition); rep != nil && rep.Learner != causal.NoLearner {
			x.Learners++
		}
		if f.source != 0 {
			x.Asking++
		}
		x.Rows += f.rows
		x.Bytes += f.bytes
	}
	return x
}

// Taken calls fn with the number of rows that each running full sync has received.
func (m *FullSyncer) Taken(fn func(p ring.Partition, rows int64)) {
	for _, f := range m.syncs {
		fn(f.partition, f.rows)
	}
}

// Busy reports whether the next Ticks have work that does not wait for an answer.
func (m *FullSyncer) Busy() bool {
	return slices.ContainsFunc(m.syncs, func(f *fullSync) bool { return f.sweep != nil })
}

func (m *FullSyncer) find(p ring.Partition) *fullSync {
	for _, f := range m.syncs {
		if f.partition == p {
			return f
		}
	}
	return nil
}

// Up records that a peer is connected.
func (m *FullSyncer) Up(now int64, peer ring.NodeID) {
	m.up[peer] = true
	delete(m.announcedTo, peer)
	m.syncingAt[peer] = new(wire.Syncing)
	if m.ring != nil && len(m.unavailable()) > 0 {
		m.announceTo(peer)
	}
	for _, f := range m.syncs {
		if f.source == 0 {
			f.due = now
		}
		f.refused = slices.DeleteFunc(f.refused, func(id ring.NodeID) bool { return id == peer })
		f.notInSync = slices.DeleteFunc(f.notInSync, func(id ring.NodeID) bool { return id == peer })
	}
}

// Down records that a peer disconnected. No state of this connection may carry over to the next.
func (m *FullSyncer) Down(now int64, peer ring.NodeID) {
	m.up[peer] = false
	delete(m.syncingAt, peer)
	m.inflow.Forget(peer)
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
	for _, f := range m.syncs {
		if f.source == peer {
			f.drop(now)
		}
	}
}

// Step handles a peer's messages and ignores those meant for other state machines.
func (m *FullSyncer) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		switch msg := &msgs[i]; msg.Kind {
		case wire.MsgFullSync:
			m.onRequest(now, from, msg)
		case wire.MsgFullSynced:
			m.onRange(now, from, msg)
		case wire.MsgLargeAnswer:
			m.onComing(now, from, msg)
		case wire.MsgSyncing:
			m.onSyncing(now, from, msg)
		}
	}
	m.announce()
}

// onSyncing takes a peer's list of the replicas that are in a full sync.
func (m *FullSyncer) onSyncing(now int64, from ring.NodeID, msg *wire.Message) {
	f := m.syncingAt[from]
	if f == nil {
		return
	}
	m.syncer.NoteFullSyncs(now, from)
	f.Apply(msg)
}

// onComing extends the deadline of a range that was announced to contain a large row.
func (m *FullSyncer) onComing(now int64, from ring.NodeID, msg *wire.Message) {
	kind, bytes := msg.Announced()
	for _, f := range m.syncs {
		if kind == wire.MsgFullSynced && f.source == from && f.id == msg.ID && f.id != 0 {
			f.deadline = max(f.deadline, now+m.cfg.Retry+m.cfg.Travel.Time(bytes))
		}
	}
}

// Tick takes lagging replicas from the Syncer and continues the full syncs, within the budget.
func (m *FullSyncer) Tick(now int64) {
	full := m.store.Full()
	for _, x := range m.syncer.TakeLags() {
		// The next incremental sync finds the rest again. Until then they keep serving. A learner serves nothing, and
		// must not wait: the full syncs ahead of it may wait for another node's, which in turn wait for this one.
		if (len(m.syncs) < m.cfg.MaxSyncs || m.ring.IsLearner(x.Partition, m.cfg.Self)) && !full {
			m.Behind(now, x.Partition, x.Peer)
		}
	}
	if now >= m.repeat {
		m.repeat = now + m.cfg.Repeat
		m.change = m.change || len(m.announcedTo) > 0
	}
	m.announce()
	if full { // resumes when there is free space
		return
	}
	m.budget = min(m.budget+m.rows, max(m.rows, m.cfg.MaxRows))
	for _, f := range slices.Clone(m.syncs) {
		if f.source != 0 && f.id != 0 && now >= f.deadline {
			f.refused, f.timeouts = append(f.refused, f.source), min(f.timeouts+1, maxRetryShift)
			f.drop(now)
		}
		if f.sweep != nil {
			m.continueSweep(now, f)
		}
	}
	asking, left := m.Progress().Asking, m.budget
	for _, f := range slices.Clone(m.syncs) {
		if left <= 0 { // too many ranges at once would delay clients, here and at the sources
			break
		}
		idle := f.source == 0
		if idle && asking >= m.cfg.MaxSyncs {
			continue
		}
		open := f.id
		m.ask(now, f)
		if idle && f.source != 0 {
			asking++
		}
		if f.id != open {
			left -= m.cfg.MaxRows
		}
	}
	m.announce()
}

// Outs returns the messages to send. They are valid until Reset.
func (m *FullSyncer) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *FullSyncer) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}

// announce tells the peers which replicas are syncing, if that has changed.
func (m *FullSyncer) announce() {
	m.change = m.syncer.TakePromoted() || m.change
	if !m.change || m.ring == nil {
		return
	}
	m.change = false
	for _, x := range m.ring.Members {
		if m.up[x.ID] && (len(m.unavailable()) > 0 || m.announcedTo[x.ID]) {
			m.announceTo(x.ID)
		}
	}
}

// unavailable lists the partitions that this node owns but cannot serve yet, and those for which it is a learner with a
// partial replica.
func (m *FullSyncer) unavailable() (list []ring.Partition) {
	for i := range m.ring.Q {
		p := ring.Partition(i)
		if rep := m.store.Replica(p); rep != nil &&
			(m.ring.Position(p, m.cfg.Self) >= 0 && rep.Syncing || m.ring.IsLearner(p, m.cfg.Self) && rep.Partial()) {
			list = append(list, p)
		}
	}
	return list
}

func (m *FullSyncer) announceTo(peer ring.NodeID) {
	list := m.unavailable()
	m.announcements++
	m.announcedTo[peer] = true
	m.out = append(m.out, wire.Out{To: peer, Msg: wire.SyncingMessage(m.announcements, list)})
}

// drop abandons the source. Rows that were already merged stay.
func (f *fullSync) drop(now int64) {
	f.source, f.id, f.sweep, f.due = 0, 0, nil, now
}

// begin starts at range 0 of the source.
func (f *fullSync) begin(source ring.NodeID) {
	f.source, f.number, f.after, f.id = source, 0, wire.Ref{}, 0
	f.clock, f.flushed, f.incomplete, f.sweep = nil, nil, false, nil
}

// ask sends the next request of a full sync, if none is open and the budget allows it.
func (m *FullSyncer) ask(now int64, f *fullSync) {
	if f.id != 0 || f.sweep != nil || now < f.due || m.budget <= 0 {
		return
	}
	if f.source == 0 && (m.awaitsFirstInSite(f.partition) || m.retryNear(f)) {
		f.due = now + m.cfg.Retry/4
		return
	}
	lost := slices.ContainsFunc(m.ring.OwnersOf(f.partition), m.ring.Lost)
	// The remaining sources may have been declared lost in the meantime.
	if f.source == 0 && (len(f.merged) > 0 || lost) && m.remainingSources(f) == 0 {
		m.end(now, f)
		return
	}
	if f.source == 0 && !m.choose(f) {
		if m.alone(f.partition) && m.remainingSources(f) == 0 {
			m.end(now, f)
			return
		}
		f.due = now + 4*m.cfg.Retry
		f.refused, f.notInSync = nil, nil
		return
	}
	if f.number == 0 {
		f.since = now
	}
	m.nextID++
	f.id, f.deadline = m.nextID, now+m.timeout(now, f)
	m.out = append(m.out, wire.Out{To: f.source, Msg: wire.Message{
		Kind: wire.MsgFullSync, ID: f.id, Digest: f.number, Partition: f.partition,
		Slot: f.after.Slot, Key: f.after.Key,
	}})
}

// timeout returns how long to wait for an answer. It grows with the progress that switching to another source would
// lose.
func (m *FullSyncer) timeout(now int64, f *fullSync) int64 {
	return max(m.cfg.Retry<<f.timeouts, min(now-f.since, m.cfg.Retry*maxTimeoutFactor))
}

// Bounds of timeout.
const (
	maxTimeoutFactor = 60 // multiple of Retry
	maxRetryShift    = 4  // doublings of Retry after sources timed out
)

// finish adopts the clock, flushes and watermark of a completely merged source in one step. It starts over instead if,
// between the first range and the last, the source collected, trimmed or flushed dots that its first clock lacks. Rows
// that were read later may then lack versions that this clock claims.
func (m *FullSyncer) finish(now int64, f *fullSync, watermark causal.Vector, flushed *causal.Clock) {
	if !f.clock.CoversVector(watermark) || !f.flushed.Covers(flushed) {
		m.Stats.Restarts++
		f.begin(f.source)
		return
	}
	if f.incomplete {
		f.refused = append(f.refused, f.source)
		f.drop(now)
		return
	}
	m.Stats.Merges++
	m.store.Adopt(f.partition, f.clock, f.flushed, watermark)
	if !slices.Contains(f.merged, f.source) {
		f.merged = append(f.merged, f.source)
	}
	f.intact = f.intact || f.sourceInSync || !m.PeerSyncing(f.partition, f.source)
	inSync := f.sourceInSync && !m.sole(f.partition)
	f.drop(now)
	if !inSync && m.remainingSources(f) > 0 {
		return
	}
	m.end(now, f)
}

// end finishes a full sync once the replica has all rows.
func (m *FullSyncer) end(now int64, f *fullSync) {
	if m.store.Replica(f.partition).Learner != causal.NoLearner {
		if err := m.store.SetLearner(causal.LearnerReady, f.partition); err != nil {
			m.Stats.Failed++
			return
		}
	} else if err := m.store.FullSync(f.partition, false); err != nil {
		m.Stats.Failed++
		f.merged, f.due = nil, now+m.cfg.Retry
		return
	}
	m.Stats.Finished++
	m.noteLoss(f)
	delete(m.timeouts, f.partition)
	if f.wanted != 0 && !slices.Contains(f.merged, f.wanted) { // another may follow, and must wait longer for it
		m.timeouts[f.partition] = f.timeouts
	}
	m.syncs = slices.DeleteFunc(m.syncs, func(x *fullSync) bool { return x == f })
	m.change = true
	m.syncer.Restart(now, f.partition)
}
