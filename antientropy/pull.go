package antientropy

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store keeps the partition replicas of this node; see coord.Store for the rules.
type Store interface {
	Clocks
	Row(ref wire.Ref) (causal.Row, error)
	Look(ref wire.Ref) (causal.Row, error)
	Put(ref wire.Ref, row causal.Row, dots []causal.Dot)
	// Mark logs dots and marks them in the clock without touching the row.
	Mark(ref wire.Ref, dots []causal.Dot)
	Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock)
	// AdoptClock marks every dot of c.
	AdoptClock(p ring.Partition, c *causal.Clock)
	// Host makes replicas guests of a kind; NoLearner: they take their places, and each begins a new life. Durable before
	// it returns.
	Host(g causal.Learner, ps ...ring.Partition) error
	// Log calls fn for log entries whose dots lacks does not hold, by (actor, seq), until fn returns false. After an
	// error entries may be missing.
	Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error
}

// Config is in milliseconds, bytes and counts.
type Config struct {
	Self ring.NodeID
	// pull from each other owner of each partition this often; while that brings nothing, ever less: see quietMost
	Every      int64
	Retry      int64 // ask again when an answer did not come
	W          int   // the write quorum: whole means to have pulled from N-W+1 others that are
	R          int   // the read quorum
	Deadline   int64 // of a write: see tooEarly
	MaxEntries int   // log entries in one answer
	MaxBytes   int   // rows in one answer, about; one row may exceed it
	LargeRow   int   // a row of so many bytes is not sent again in the further answers: see taken
	MaxAsked   int   // pulls under way at once
	Travel     wire.Travel
}

// Stats counts since the machine was made.
type Stats struct {
	Syncs, Answers, KeysTaken, DotsTaken uint64
	Bytes                                uint64 // of rows taken
	Behind                               uint64 // answers whose horizon the clock that was shown did not reach
	TwoValues                            uint64
	Unreadable                           uint64
}

// pull is one direction between this node and one other owner of a partition.
type pull struct {
	partition ring.Partition
	peer      ring.NodeID
	due       int64  // when to ask next
	id        uint64 // of the open question, 0 when none
	parked    bool   // it has given up its place among those under way; its answer is still good
	tries     uint   // times that it was put
	life      causal.Actor
	asked     causal.Clock
	put       int64 // when it was put first
	// the same of the newest question to a whole replica whose answer brought everything: see Complete
	complete int64
	whole    causal.Actor // in which life of this node's replica that was
	renewed  bool         // a row had been lost here: clocks do not know of it
	pulled   bool         // since the replica's life began
	sound    bool         // and the peer's replica was whole then
	current  bool         // pulled since the connection to the peer came up, and since this node comes first
	quiet    uint         // pulls since the last one that brought something, at most quietMost
	extra    bool         // the peer is no owner, but had a place before
	// everything that it has is here, whether it acts for its place or not; or it said that it has nothing
	told  bool
	none  bool // it said that
	more  bool // the last answer left something out
	rows  bool // a difference came that followed what is not here: all of the rows are to come
	close bool // the last pull was complete with its first answer
	taken taken
}

// quietMost bounds how rare pulls become that bring nothing. What a connection loses it loses by its end, and then a
// pull is due at once, so that the rare ones only find what was not sent for want of room.
const quietMost = 3

// slowMost bounds how long an answer is waited for, as a power of two of Retry, before the question is put again. An
// answer may hold a row as large as there are, and come over a slow link behind many others.
const slowMost = 4

// Syncer pulls for one node. It is not safe for concurrent use.
type Syncer struct {
	cfg    Config
	store  Store
	lives  *PeerClocks
	ring   *ring.Map
	up     map[ring.NodeID]bool
	pulls  [][]pull // per partition; empty where this node is no owner
	whole  []bool
	booted int64 // when the first ring map came
	most   int   // pulls under way at once
	next   int   // where Tick goes on
	asked  int
	nextID uint64
	lags   []Lag
	theirs map[ring.NodeID]*wire.Syncing // replicas without a place that peers hold
	ready  []ring.Partition              // guests that may take their places: see seat
	seated bool                          // some did: see TakePromoted
	out    []Out
	Stats  Stats

	// Eager says that a Tick would ask something without waiting for time to pass: the last one met the limit of pulls
	// under way, or an answer has made one due. Any other Tick looks at all partitions for nothing.
	Eager bool
}

// Out is an item for a peer.
type Out = wire.Out

// New makes a puller without a ring map.
func New(cfg Config, store Store) *Syncer {
	m := &Syncer{
		cfg: cfg, store: store, most: cfg.MaxAsked, lives: newLives(cfg.Self, store), up: map[ring.NodeID]bool{},
		theirs: map[ring.NodeID]*wire.Syncing{},
	}
	m.lives.up = m.up
	return m
}

// Pace lets only share parts in of of the usual number of pulls be under way at once.
func (m *Syncer) Pace(share, of int) { m.most = max(1, m.cfg.MaxAsked*share/of) }

// PeerClocks is what pulls have told of the other owners. Other machines read it, and may add to it what they hear.
func (m *Syncer) PeerClocks() *PeerClocks { return m.lives }

// InSync reports whether this node's replica may answer a read by itself: nothing that was acknowledged before its
// life began is missing from it.
func (m *Syncer) InSync(p ring.Partition) bool { return int(p) < len(m.whole) && m.whole[p] }

// Current reports whether this node's replica has pulled from every other owner that is up since that one came up, and
// since this node comes first. Until then the others may hold writes that were acknowledged while it could not be
// reached, or had no part in them.
func (m *Syncer) Current(p ring.Partition) bool {
	if int(p) >= len(m.pulls) {
		return false
	}
	for i := range m.pulls[p] {
		if e := &m.pulls[p][i]; !e.current && !e.extra && m.up[e.peer] {
			return false
		}
	}
	return true
}

// InSyncCount returns how many of this node's replicas are whole, and how many there are.
func (m *Syncer) InSyncCount() (whole, all int) {
	for p := range m.pulls {
		if m.ring.Position(ring.Partition(p), m.cfg.Self) < 0 {
			continue
		}
		all++
		if m.whole[p] {
			whole++
		}
	}
	return whole, all
}

// Install makes r the ring map. trusted says of a partition's replica whether it lost nothing when its life began:
// it was kept over the boot (or from the older map) with all that it had acknowledged. One that is being filled is not.
// Partitions of which the map says the same as before go on as they were.
func (m *Syncer) Install(now int64, r *ring.Map, trusted func(ring.Partition) bool) {
	lostNothing := make([]bool, r.Q)
	for i := range lostNothing {
		lostNothing[i] = trusted(ring.Partition(i)) // which may ask this machine
	}
	before, old, was := m.ring, m.pulls, m.whole
	if before == nil {
		m.booted = now
	}
	m.ring, m.pulls, m.whole, m.asked = r, make([][]pull, r.Q), make([]bool, r.Q), 0
	m.lives.install(r)
	for i := range m.pulls {
		p := ring.Partition(i)
		if before != nil && before.SameOwners(r, p) && before.Coming(p, m.cfg.Self) == r.Coming(p, m.cfg.Self) {
			m.pulls[i], m.whole[i] = old[i], was[i] && !m.filling(p) || m.former(p)
		} else {
			var kept []pull
			// a guest must hear it all again, from nodes that have this map
			if i < len(old) && m.guest(p) == causal.NoLearner {
				kept = old[i]
			}
			m.pulls[i] = m.peersOf(now, p, kept)
			if r.Position(p, m.cfg.Self) == 0 && before != nil && before.Position(p, m.cfg.Self) != 0 {
				lead(now, m.pulls[i])
			}
			m.whole[i] = r.Position(p, m.cfg.Self) >= 0 && lostNothing[i] && !m.filling(p) || m.former(p)
		}
		for k := range m.pulls[i] {
			if e := &m.pulls[i][k]; e.id != 0 && !e.parked {
				m.asked++
			}
		}
		m.judge(p) // also where nothing has changed: somebody who is waited for may have been declared lost
		m.arrive(p)
	}
	m.seat(now)
}

// judge: a replica becomes whole when it has pulled from N-W+1 others that were whole: any W owners that acknowledged a
// write then include one of them, or this replica itself in a life that lost nothing. One that is not whole may lack
// what it had acknowledged, just as this one, so it counts only together with all others: somewhere the write stands.
func (m *Syncer) judge(p ring.Partition) {
	if m.whole[p] || m.filling(p) || m.ring.Position(p, m.cfg.Self) < 0 {
		return
	}
	m.whole[p] = m.heard(p, len(m.ring.OwnersOf(p)), m.cfg.W, 0) || m.toldAll(p)
}

// tooEarly reports whether a question was put too soon after the boot to count towards N-W+1. A write that this replica
// acknowledged and lost may still be under way: its coordinator, who has not noticed the boot, counts that copy, and
// the owner that is asked gets its own later. With W <= 2 all others are asked, and the coordinator is one of them.
func (m *Syncer) tooEarly(e *pull) bool {
	return m.cfg.W > 2 && !m.whole[e.partition] && m.guest(e.partition) == causal.NoLearner &&
		e.put < m.booted+m.cfg.Deadline
}

func (m *Syncer) filling(p ring.Partition) bool {
	rep := m.store.Replica(p)
	return rep != nil && rep.Syncing
}

// Up says that the connection to a peer stands: everything shared with it is due.
func (m *Syncer) Up(now int64, peer ring.NodeID) {
	m.up[peer] = true
	m.theirs[peer] = new(wire.Syncing)
	m.each(peer, func(e *pull) {
		m.close(e)
		e.due, e.current, e.quiet = now, false, 0
	})
}

// Down says that the connection is gone. Where this node now comes first it takes over: the others are due. Nothing of
// this connection may reach the next: the peer numbers its questions from the start after a boot.
func (m *Syncer) Down(now int64, peer ring.NodeID) {
	m.up[peer] = false
	m.out = slices.DeleteFunc(m.out, func(o Out) bool { return o.To == peer })
	m.each(peer, func(e *pull) {
		m.close(e)
		for i := range m.pulls[e.partition] {
			if x := &m.pulls[e.partition][i]; x.id == 0 {
				x.due = now
			}
		}
	})
}

// Renewed says that a replica began a new life in this boot, with all its rows but one that proved unreadable.
func (m *Syncer) Renewed(p ring.Partition) {
	if int(p) >= len(m.pulls) {
		return
	}
	for i := range m.pulls[p] {
		m.close(&m.pulls[p][i])
		m.pulls[p][i].due, m.pulls[p][i].renewed, m.pulls[p][i].complete = 0, true, 0
	}
}

// Complete is when, ms, a whole replica of a peer was asked for what this node's lacked, and all of it came: the latest
// such time, 0: never, or a row of this node's replica was lost since.
func (m *Syncer) Complete(p ring.Partition, peer ring.NodeID) int64 {
	if int(p) < len(m.pulls) {
		for i := range m.pulls[p] {
			if e := &m.pulls[p][i]; e.peer == peer && m.store.Replica(p).ActorID == e.whole {
				return e.complete
			}
		}
	}
	return 0
}

// DurableAt is what a peer's replica holds at least; nil: not known. It must not be changed.
func (m *Syncer) DurableAt(p ring.Partition, peer ring.NodeID) *causal.Clock {
	return m.lives.Durable(p, peer)
}

// Hurry lets the next pull of a partition from a peer come within Every, however quiet it was: something here waits for
// what the peer will say.
func (m *Syncer) Hurry(now int64, p ring.Partition, peer ring.NodeID) {
	if int(p) >= len(m.pulls) {
		return
	}
	for i := range m.pulls[p] {
		if e := &m.pulls[p][i]; e.peer == peer && e.due > now+m.cfg.Every {
			e.quiet, e.due = 0, now+m.cfg.Every
		}
	}
}

// Fetch pulls from another owner at once, and reports whether that is worth waiting for: not where much is to come.
func (m *Syncer) Fetch(now int64, p ring.Partition, peer ring.NodeID) bool {
	if int(p) >= len(m.pulls) || !m.up[peer] {
		return false
	}
	for i := range m.pulls[p] {
		if e := &m.pulls[p][i]; e.peer == peer {
			if e.id == 0 && (!e.more || now >= e.due) { // not due: damaged rows are in the way
				m.ask(now, e)
			}
			return e.id != 0 && !e.more
		}
	}
	return false
}

// Asks reports whether an answer of a peer about a partition is still to come. One to a question that was put again may
// come twice: only the first is taken in.
func (m *Syncer) Asks(p ring.Partition, peer ring.NodeID) bool {
	return int(p) < len(m.pulls) && slices.ContainsFunc(m.pulls[p], func(e pull) bool {
		return e.peer == peer && e.id != 0
	})
}

func (m *Syncer) each(peer ring.NodeID, f func(*pull)) {
	for p := range m.pulls {
		for i := range m.pulls[p] {
			if m.pulls[p][i].peer == peer {
				f(&m.pulls[p][i])
			}
		}
	}
}

func (m *Syncer) close(e *pull) {
	m.park(e)
	e.id, e.parked, e.tries = 0, false, 0
}

// park lets an open question give up its place among those under way.
func (m *Syncer) park(e *pull) {
	if e.id != 0 && !e.parked {
		e.parked = true
		m.asked--
	}
}

// Tick asks what is due, at most MaxAsked questions at once, each partition in its turn. A question that was not
// answered in time gives up its place: peers without a map or a replica do not answer.
func (m *Syncer) Tick(now int64) {
	defer func() { m.Eager = m.asked >= m.most }()
	if m.asked >= m.most {
		m.giveUp(now)
	}
	for range m.pulls {
		if m.asked >= m.most {
			return
		}
		if m.next >= len(m.pulls) {
			m.next = 0
		}
		// who has waited longest comes first, or others would never come
		if list := m.pulls[m.next]; m.asked+len(list) > m.most {
			slices.SortFunc(list, func(a, b pull) int { return cmp.Compare(a.due, b.due) })
		}
		for i := range m.pulls[m.next] {
			if e := &m.pulls[m.next][i]; now >= e.due && m.up[e.peer] && m.worth(e) &&
				(e.id != 0 && !e.parked || m.asked < m.most) {
				m.ask(now, e)
			}
		}
		m.next++
	}
}

func (m *Syncer) giveUp(now int64) {
	for p := range m.pulls {
		for i := range m.pulls[p] {
			if e := &m.pulls[p][i]; e.id != 0 && !e.parked && now >= e.due {
				m.park(e)
				e.due = now + m.cfg.Retry // the others first
			}
		}
	}
}

// ask puts a question. One that is still open is put again as it was, ever more rarely: it may have been answered
// already, and an answer that is long on its way is as good as any.
func (m *Syncer) ask(now int64, e *pull) {
	rep := m.store.Replica(e.partition)
	if rep == nil || rep.Partial() || m.whole[e.partition] && m.store.Full() { // there is no room for what it lacks
		return
	}
	if e.life != rep.ActorID {
		e.taken = nil
	}
	if e.id == 0 || e.life != rep.ActorID {
		m.close(e)
		m.nextID++
		e.id, e.parked, e.life, e.asked, e.put = m.nextID, true, rep.ActorID, rep.Clock.Clone(), now
	}
	if e.parked {
		e.parked = false
		m.asked++
	}
	e.due = now + m.cfg.Retry<<min(e.tries, slowMost)
	e.tries++
	m.Stats.Syncs++
	flags := wire.Flags(0)
	if e.rows {
		flags |= wire.FlagRows
	}
	if len(e.taken) > 0 {
		flags |= wire.FlagTaken
	}
	if rep.Learner != causal.NoLearner {
		flags |= wire.FlagLearner
	}
	m.out = append(m.out, Out{To: e.peer, Item: wire.Item{
		Kind: wire.ItemSync, Flags: flags, ID: e.id, Partition: e.partition, ActorID: rep.ActorID, Clock: &e.asked,
		Repair: m.durable(e.partition), Rows: e.taken.rows(),
	}})
}

// onComing takes in that a large answer is on its way: the question is not put again meanwhile, or the answer would
// come, and be waited for, again and again.
func (m *Syncer) onComing(now int64, from ring.NodeID, it *wire.Item) {
	kind, bytes := it.Announced()
	if kind != wire.ItemSynced {
		return
	}
	m.each(from, func(e *pull) {
		if e.id == it.ID {
			e.due = max(e.due, now+m.cfg.Retry+m.cfg.Travel.Time(bytes))
		}
	})
}

// durable is what both directions of a pull tell of this node's durable clock.
func (m *Syncer) durable(p ring.Partition) *wire.Repair {
	var c causal.Clock
	if d := m.store.Durable(p); d != nil {
		c = d.Clone()
	}
	return &wire.Repair{Durable: &c}
}

// Outs returns what is to be sent, valid until Reset.
func (m *Syncer) Outs() []Out { return m.out }

// Reset empties Outs.
func (m *Syncer) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}

// Step takes in items of a peer; those it has no part in are ignored.
func (m *Syncer) Step(now int64, from ring.NodeID, items []wire.Item) {
	for i := range items {
		if it := &items[i]; (it.Kind == wire.ItemSync || it.Kind == wire.ItemSynced) && it.Repair != nil {
			m.lives.Heard(it.Partition, from, it.ActorID, it.Repair.Durable, it.Has(wire.FlagLearner))
		}
		switch items[i].Kind {
		case wire.ItemSync:
			m.onPull(from, &items[i])
		case wire.ItemSynced:
			m.onPulled(now, from, &items[i])
			if p := int(items[i].Partition); p < len(m.pulls) {
				m.Eager = m.Eager || slices.ContainsFunc(m.pulls[p], func(e pull) bool { return e.due <= now })
			}
		case wire.ItemComing:
			m.onComing(now, from, &items[i])
		case wire.ItemRetired:
			m.onFormer(now, from, &items[i])
		}
	}
	m.seat(now)
}
