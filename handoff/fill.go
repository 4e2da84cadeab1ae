package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// FullSyncStore keeps the partition replicas of this node; see coord.Store for the rules.
type FullSyncStore interface {
	antientropy.Store
	// Range shows rows as View shows them, in order of ring.Cursor, then key, after the position (first: from the
	// beginning), up to limit rows or about maxBytes; one row may exceed it. done: there are none behind the last
	// shown. Nothing shown and not done: the store is getting ready, and is to be asked again in a later Tick. A row
	// that cannot be read is shown with its error. What it passes is valid during the call, in which fn must not write.
	Range(
		p ring.Partition, first bool, after wire.Ref, limit, maxBytes int,
		fn func(slot ring.Slot, key []byte, row causal.Row, err error),
	) (done bool, err error)
	// Adopt joins what another replica has: clock, flushed (nil: none) and horizon, in one step of the current tick.
	Adopt(p ring.Partition, clock, flushed *causal.Clock, horizon causal.Vector)
	// FullSync marks a replica as being filled, or as no longer so, durably before it returns. Either begins a new life. A
	// node with a replica that was filled is as one that may have lost a tail until all its replicas have pulled: a
	// boot must not take the replica for whole.
	FullSync(p ring.Partition, on bool) error
}

// FullSyncConfig is in milliseconds, bytes and counts.
type FullSyncConfig struct {
	Self ring.NodeID
	// a question that was not answered is put again, to another owner if there is one; with each time it waits longer
	Retry    int64
	Repeat   int64 // peers are told again which replicas are being filled
	MaxSyncs int   // partitions being filled at once; the others wait, and no more are begun for being behind
	MaxRows  int   // rows in one answer
	MaxBytes int   // rows in one answer, about; one row may exceed it
	TickRows int   // rows that are taken in, or looked at here, per Tick: see Pace
	Travel   wire.Travel
}

// FullSyncStats counts since the machine was made.
type FullSyncStats struct {
	Begun, Ended uint64 // fills of a replica
	Merges       uint64 // sources merged to their end
	Again        uint64 // sources begun again: a new life of the source, or its horizon or flushes rose meanwhile
	Rows, Bytes  uint64 // taken in
	Dropped      uint64 // versions that a source knew to be superseded or deleted
	Served       uint64 // rows handed to others
	TwoValues    uint64
	Unreadable   uint64
	Failed       uint64 // a replica could not be marked
}

// FullSyncProgress says how far the fills are.
type FullSyncProgress struct {
	Syncing, Asking int   // replicas being filled; of those, with a source at work
	Learners        int   // of those, such as have no place yet
	Rows, Bytes     int64 // taken in by them so far
}

// fill is a replica of this node that is being filled.
type fill struct {
	partition ring.Partition
	wanted    ring.NodeID   // the peer that it was behind of: asked first; 0: none
	merged    []ring.NodeID // owners whose whole range was merged
	poor      []ring.NodeID // owners that are not whole, as they said
	refused   []ring.NodeID // owners that could not help in this round

	source   ring.NodeID // 0: none
	settled  bool        // the source is taken although it is not whole
	sound    bool        // the source was whole when range 0 was read
	life     causal.Actor
	number   uint64 // of the range asked for
	after    wire.Ref
	id       uint64 // of the open question; 0: none is open
	deadline int64
	since    int64         // when range 0 was first asked for
	slow     uint          // times that a source was too slow, at most slowMost: the next one has twice the time
	clock    *causal.Clock // the source's before range 0 was read
	flushed  *causal.Clock
	intact   bool // this replica, or a source that was merged, had kept its data
	left     bool // a row could not be merged: the source does not count
	sweep    *sweep
	due      int64

	rows, bytes int64
}

// FullSyncer fills replicas from other owners, and hands rows to replicas that are being filled. Rows plus clock of any
// replica are a complete causal state, and two such states merge exactly: so a fill never replaces, every intermediate
// state is legal, and a fill that broke off is begun again on what is there.
//
//	D       filling := true, durably; a new life; no read, no write, no place
//	D -> S  fill{k-th range, after this row}
//	S       c := my clock now; filled{my life, rows, c, my flushes, my horizon; k = 0: also the log's flushes}
//	D       our versions that c has and their rows lack go, if S can say why;
//	        merge their rows by the late-message rule
//	        after the last range: my clock := my clock + c of range 0, if that covers the last horizon;
//	        flushes, horizon too
//	        S whole, or every other owner merged: filling := false, durably; then PULL until whole
//
// It begins with what a Syncer finds to be behind, and with replicas that the store has marked. It is not safe for
// concurrent use.
type FullSyncer struct {
	cfg    FullSyncConfig
	store  FullSyncStore
	puller *antientropy.Syncer
	ring   *ring.Map
	up     map[ring.NodeID]bool
	told   map[ring.NodeID]bool // was told of a fill in this connection
	theirs map[ring.NodeID]*wire.Syncing
	fills  []*fill // by partition
	rows   int     // that may be taken or looked at in a Tick
	budget int     // ... now
	nextID uint64
	notes  uint64 // of ItemSyncing
	change bool   // what is being filled has changed
	repeat int64
	out    []wire.Out
	lost   []ring.Partition // see TakeLost
	Stats  FullSyncStats

	// Holes is told of the rows that could not be read for a peer's fill: see antientropy.Comparer.Holes. May be nil.
	Holes func(p ring.Partition, keys []wire.KeyDigest)
}

// NewFullSyncer makes a refiller without a ring map. It takes its work from the puller and makes that one start over with
// each replica that was filled.
func NewFullSyncer(cfg FullSyncConfig, store FullSyncStore, puller *antientropy.Syncer) *FullSyncer {
	m := &FullSyncer{
		cfg: cfg, store: store, puller: puller, rows: cfg.TickRows,
		up: map[ring.NodeID]bool{}, told: map[ring.NodeID]bool{}, theirs: map[ring.NodeID]*wire.Syncing{},
	}
	puller.PeerClocks().SyncingIf(m.PeerSyncing)
	return m
}

// PeerSyncing reports whether another owner fills its replica of a partition, as it said in the connection that stands.
func (m *FullSyncer) PeerSyncing(p ring.Partition, peer ring.NodeID) bool {
	f := m.theirs[peer]
	return f != nil && f.Has(p)
}

// Pace makes each Tick do only share parts in of of its full work.
func (m *FullSyncer) Pace(share, of int) { m.rows = max(1, m.cfg.TickRows*share/of) }

// Install makes r the ring map, after the Syncer has it and every replica that it asks for has been made.
func (m *FullSyncer) Install(now int64, r *ring.Map) {
	old := m.fills
	m.ring, m.fills, m.change = r, nil, true
	for i := range r.Q {
		p := ring.Partition(i)
		if rep := m.store.Replica(p); !r.Concerns(p, m.cfg.Self) || rep == nil || !rep.Partial() {
			continue
		}
		f := &fill{partition: p, due: now}
		if k := slices.IndexFunc(old, func(f *fill) bool { return f.partition == p }); k >= 0 {
			f = old[k]
		}
		gone := func(id ring.NodeID) bool { return r.Position(p, id) < 0 }
		f.merged = slices.DeleteFunc(f.merged, gone)
		f.poor = slices.DeleteFunc(f.poor, gone)
		f.refused = nil
		if f.source != 0 && gone(f.source) {
			f.drop(now)
		}
		m.fills = append(m.fills, f)
	}
}

// NeedsFullSync says how a replica begins that a ring map asks for and this node does not have. replaces: this node was
// made to replace another one that is gone, so the partition may hold data, and acknowledged copies went with the old
// one: its replicas are filled before they are anything. One that joins an empty cluster, or gains a partition by such
// a join, only pulls.
func NeedsFullSync(m *ring.Map, replaces bool) bool { return replaces && m.Epoch > 1 }

// Behind makes a replica be filled, first from peer, of which it is behind (0: from any owner).
func (m *FullSyncer) Behind(now int64, p ring.Partition, peer ring.NodeID) {
	if m.ring == nil || !m.ring.Concerns(p, m.cfg.Self) || m.find(p) != nil || m.store.Replica(p) == nil {
		return
	}
	again := func() error { return m.store.FullSync(p, true) }
	if m.store.Replica(p).Learner != causal.NoLearner {
		again = func() error { return m.store.Host(causal.LearnerPartial, p) }
	}
	if err := again(); err != nil {
		m.Stats.Failed++
		if !m.store.Replica(p).Partial() { // else the mark is written with a later tick, and the replica pulls no more
			return
		}
	}
	m.Stats.Begun++
	m.puller.Restart(now, p)
	m.fills = append(m.fills, &fill{
		partition: p, wanted: peer, due: now, intact: m.store.Replica(p).Learner == causal.NoLearner,
	})
	slices.SortFunc(m.fills, func(a, b *fill) int { return int(a.partition) - int(b.partition) })
	m.change = true
}

// Syncing reports whether this node's replica of the partition is being filled.
func (m *FullSyncer) Syncing(p ring.Partition) bool { return m.find(p) != nil }

// Progress sums up the fills.
func (m *FullSyncer) Progress() (x FullSyncProgress) {
	for _, f := range m.fills {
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

// Taken is how many rows each replica that is being filled has by now.
func (m *FullSyncer) Taken(fn func(p ring.Partition, rows int64)) {
	for _, f := range m.fills {
		fn(f.partition, f.rows)
	}
}

// Busy reports whether the next Ticks have work to do that waits for no answer.
func (m *FullSyncer) Busy() bool {
	return slices.ContainsFunc(m.fills, func(f *fill) bool { return f.sweep != nil })
}

func (m *FullSyncer) find(p ring.Partition) *fill {
	for _, f := range m.fills {
		if f.partition == p {
			return f
		}
	}
	return nil
}

// Up says that the connection to a peer stands.
func (m *FullSyncer) Up(now int64, peer ring.NodeID) {
	m.up[peer] = true
	delete(m.told, peer)
	m.theirs[peer] = new(wire.Syncing)
	if m.ring != nil && len(m.absent()) > 0 {
		m.tell(peer)
	}
	for _, f := range m.fills {
		if f.source == 0 {
			f.due = now
		}
		f.refused = slices.DeleteFunc(f.refused, func(id ring.NodeID) bool { return id == peer })
		f.poor = slices.DeleteFunc(f.poor, func(id ring.NodeID) bool { return id == peer })
	}
}

// Down says that the connection to a peer is gone. Nothing of it may reach the next.
func (m *FullSyncer) Down(now int64, peer ring.NodeID) {
	m.up[peer] = false
	delete(m.theirs, peer)
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
	for _, f := range m.fills {
		if f.source == peer {
			f.drop(now)
		}
	}
}

// Step takes in items of a peer; those it has no part in are ignored.
func (m *FullSyncer) Step(now int64, from ring.NodeID, items []wire.Item) {
	for i := range items {
		switch it := &items[i]; it.Kind {
		case wire.ItemFullSync:
			m.onFill(from, it)
		case wire.ItemFullSynced:
			m.onFilled(now, from, it)
		case wire.ItemComing:
			m.onComing(now, from, it)
		case wire.ItemSyncing:
			if f := m.theirs[from]; f != nil {
				f.Take(it)
			}
		}
	}
	m.note()
}

// onComing takes in that a range with a large row is on its way.
func (m *FullSyncer) onComing(now int64, from ring.NodeID, it *wire.Item) {
	kind, bytes := it.Announced()
	for _, f := range m.fills {
		if kind == wire.ItemFullSynced && f.source == from && f.id == it.ID && f.id != 0 {
			f.deadline = max(f.deadline, now+m.cfg.Retry+m.cfg.Travel.Time(bytes))
		}
	}
}

// Tick takes work from the puller and goes on with the fills, within the budget.
func (m *FullSyncer) Tick(now int64) {
	full := m.store.Full()
	for _, x := range m.puller.TakeLags() {
		// the next pull finds the others again; till then they serve as they did
		if len(m.fills) < m.cfg.MaxSyncs && !full {
			m.Behind(now, x.Partition, x.Peer)
		}
	}
	if now >= m.repeat {
		m.repeat = now + m.cfg.Repeat
		m.change = m.change || len(m.told) > 0
	}
	m.note()
	if full { // goes on where it is when there is room
		return
	}
	m.budget = min(m.budget+m.rows, max(m.rows, m.cfg.MaxRows))
	for _, f := range slices.Clone(m.fills) {
		if f.source != 0 && f.id != 0 && now >= f.deadline {
			f.refused, f.slow = append(f.refused, f.source), min(f.slow+1, slowMost)
			f.drop(now)
		}
		if f.sweep != nil {
			m.sweepOn(now, f)
		}
	}
	asking, left := m.Progress().Asking, m.budget
	for _, f := range slices.Clone(m.fills) {
		if left <= 0 { // were all to ask at once, clients would wait behind all their ranges, here and at the sources
			break
		}
		idle := f.source == 0
		if idle && asking >= m.cfg.MaxSyncs {
			continue
		}
		open := f.id
		if m.ask(now, f); idle && f.source != 0 {
			asking++
		}
		if f.id != open {
			left -= m.cfg.MaxRows
		}
	}
	m.note()
}

// Outs returns what is to be sent, valid until Reset.
func (m *FullSyncer) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *FullSyncer) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}

// note tells the peers what is being filled, when that has changed.
func (m *FullSyncer) note() {
	m.change = m.puller.TakePromoted() || m.change
	if !m.change || m.ring == nil {
		return
	}
	m.change = false
	for _, x := range m.ring.Members {
		if m.up[x.ID] && (len(m.absent()) > 0 || m.told[x.ID]) {
			m.tell(x.ID)
		}
	}
}

// absent lists the partitions of which this node holds no place that the map gives it, and those that it is to come to
// and has not all rows of.
func (m *FullSyncer) absent() (list []ring.Partition) {
	for i := range m.ring.Q {
		p := ring.Partition(i)
		if rep := m.store.Replica(p); rep != nil &&
			(m.ring.Position(p, m.cfg.Self) >= 0 && rep.Syncing || m.ring.Coming(p, m.cfg.Self) && rep.Partial()) {
			list = append(list, p)
		}
	}
	return list
}

func (m *FullSyncer) tell(peer ring.NodeID) {
	list := m.absent()
	m.notes++
	m.told[peer] = true
	m.out = append(m.out, wire.Out{To: peer, Item: wire.SyncingItem(m.notes, list)})
}

// drop gives the source up; what was merged stays.
func (f *fill) drop(now int64) {
	f.source, f.id, f.sweep, f.due = 0, 0, nil, now
}

// begin starts with range 0 of the source.
func (f *fill) begin(source ring.NodeID) {
	f.source, f.number, f.after, f.id = source, 0, wire.Ref{}, 0
	f.clock, f.flushed, f.left, f.sweep = nil, nil, false, nil
}

// ask puts the next question of a fill, if none is open and the budget allows it.
func (m *FullSyncer) ask(now int64, f *fill) {
	if f.id != 0 || f.sweep != nil || now < f.due || m.budget <= 0 {
		return
	}
	lost := slices.ContainsFunc(m.ring.OwnersOf(f.partition), m.ring.Lost)
	// who was waited for was declared lost meanwhile
	if f.source == 0 && (len(f.merged) > 0 || lost) && m.others(f) == 0 {
		m.end(now, f)
		return
	}
	if f.source == 0 && !m.choose(f) {
		if m.alone(f.partition) && m.others(f) == 0 {
			m.end(now, f)
			return
		}
		f.due = now + 4*m.cfg.Retry
		f.refused, f.poor = nil, nil
		return
	}
	if f.number == 0 {
		f.since = now
	}
	m.nextID++
	f.id, f.deadline = m.nextID, now+m.patience(now, f)
	m.out = append(m.out, wire.Out{To: f.source, Item: wire.Item{
		Kind: wire.ItemFullSync, ID: f.id, Digest: f.number, Partition: f.partition, Slot: f.after.Slot, Key: f.after.Key,
	}})
}

// alone reports whether nobody is to be waited for who may have anything of a partition: the others were lost for good.
// Who is to get a place waits for this replica.
func (m *FullSyncer) alone(p ring.Partition) bool {
	return !slices.ContainsFunc(m.ring.Members, func(x ring.Member) bool {
		had := (m.ring.Gave(p, x.ID) || m.puller.Holds(x.ID, p)) && !m.ring.Coming(p, x.ID)
		return x.ID != m.cfg.Self && (m.ring.Position(p, x.ID) >= 0 || had)
	})
}

// patience is how long the answer to a question is waited for: the longer, the more would have to be fetched again from
// another source.
func (m *FullSyncer) patience(now int64, f *fill) int64 {
	return max(m.cfg.Retry<<f.slow, min(now-f.since, m.cfg.Retry*mostPatience))
}

// Bounds of patience.
const (
	mostPatience = 60 // times Retry
	slowMost     = 4  // doublings of Retry for sources that were too slow
)

// sole reports whether this node is the only owner of a partition, and not just taking that place.
func (m *FullSyncer) sole(p ring.Partition) bool {
	owners := m.ring.OwnersOf(p)
	rep := m.store.Replica(p)
	return len(owners) == 1 && owners[0] == m.cfg.Self && (rep == nil || rep.Learner == causal.NoLearner)
}

// sources are the nodes that a replica is filled from: the owners. An only owner has nobody but those who had a place
// before, and they wait for it to act. Each of them may be the newest, so all are merged.
func (m *FullSyncer) sources(p ring.Partition) (list []ring.NodeID) {
	if !m.sole(p) {
		return slices.Clone(m.ring.OwnersOf(p))
	}
	for _, x := range m.ring.Members {
		if m.ring.Gave(p, x.ID) || m.puller.Holds(x.ID, p) {
			list = append(list, x.ID)
		}
	}
	return list
}

// choose takes a source: the one that this replica is behind of; else one that may be whole; else any that was not
// merged yet; else one that was, in case it has become whole meanwhile.
func (m *FullSyncer) choose(f *fill) bool {
	owners := m.sources(f.partition)
	if prior := m.ring.PriorOf(f.partition, m.cfg.Self); prior != 0 && prior != m.cfg.Self {
		owners = append(owners, prior)
	}
	find := func(may func(id ring.NodeID) bool) bool {
		for _, id := range owners {
			if id != m.cfg.Self && m.up[id] && !slices.Contains(f.refused, id) && may(id) {
				f.begin(id)
				return true
			}
		}
		return false
	}
	idle := func(id ring.NodeID) bool { return !m.PeerSyncing(f.partition, id) && !slices.Contains(f.poor, id) }
	fresh := func(id ring.NodeID) bool { return !slices.Contains(f.merged, id) }
	f.settled = true
	if find(func(id ring.NodeID) bool { return id == f.wanted && fresh(id) }) {
		return true
	}
	f.settled = false
	if find(func(id ring.NodeID) bool { return fresh(id) && idle(id) }) {
		return true
	}
	f.settled = true
	if find(fresh) {
		return true
	}
	f.settled = false
	return find(idle)
}

// finish: the source has been merged to its end. What it told of itself is taken over in one step, unless something
// was reaped, trimmed or flushed between the first range and the last that its first clock does not know: rows read
// later may then lack what that clock claims.
func (m *FullSyncer) finish(now int64, f *fill, horizon causal.Vector, flushed *causal.Clock) {
	if !f.clock.CoversVector(horizon) || !f.flushed.Covers(flushed) {
		m.Stats.Again++
		f.begin(f.source)
		return
	}
	if f.left {
		f.refused = append(f.refused, f.source)
		f.drop(now)
		return
	}
	m.Stats.Merges++
	m.store.Adopt(f.partition, f.clock, f.flushed, horizon)
	if !slices.Contains(f.merged, f.source) {
		f.merged = append(f.merged, f.source)
	}
	f.intact = f.intact || f.sound || !m.PeerSyncing(f.partition, f.source)
	sound := f.sound && !m.sole(f.partition)
	f.drop(now)
	if !sound && m.others(f) > 0 {
		return
	}
	m.end(now, f)
}

// others is the number of sources that were not merged, but for those that are lost.
func (m *FullSyncer) others(f *fill) (n int) {
	for _, id := range m.sources(f.partition) {
		if id != m.cfg.Self && !slices.Contains(f.merged, id) && !m.ring.Lost(id) {
			n++
		}
	}
	return n
}

// end: the replica has all rows.
func (m *FullSyncer) end(now int64, f *fill) {
	if m.store.Replica(f.partition).Learner != causal.NoLearner {
		if err := m.store.Host(causal.LearnerReady, f.partition); err != nil {
			m.Stats.Failed++
			return
		}
	} else if err := m.store.FullSync(f.partition, false); err != nil {
		m.Stats.Failed++
		f.merged, f.due = nil, now+m.cfg.Retry
		return
	}
	m.Stats.Ended++
	m.noteLoss(f)
	m.fills = slices.DeleteFunc(m.fills, func(x *fill) bool { return x == f })
	m.change = true
	m.puller.Restart(now, f.partition)
}
