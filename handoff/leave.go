package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Leavings is where replicas stand whose place another node has.
type Leavings interface {
	Replica(p ring.Partition) *causal.Replica
	Walk(p ring.Partition, deep bool) antientropy.Walk
	Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error
	// Drop deletes replicas, durably. One that is made later starts over. not: it cannot be done at the moment.
	Drop(ps ...ring.Partition) (done bool, err error)
}

// LeaveConfig is in milliseconds and counts.
type LeaveConfig struct {
	Self     ring.NodeID
	Every    int64 // between two looks at what owners lack
	Grace    int64 // operations that began before a place was lost have ended after it
	TickRows int   // rows looked at in one Tick
}

// Leaver tells which replicas this node holds without a place, so that the owners pull from them, hands them what they
// lack, and deletes each replica when every owner has it durably. Clocks do not say it all: a row may have vanished, or
// be damaged, where the clock has it. So each owner has compared its rows with the replica before. It is not safe for
// concurrent use.
type Leaver struct {
	cfg      LeaveConfig
	store    Leavings
	lives    *antientropy.PeerClocks
	compared func(p ring.Partition, owner ring.NodeID) bool
	ring     *ring.Map
	up       map[ring.NodeID]bool
	due      int64
	rows     int // to be looked at in one Tick
	number   uint64
	since    map[ring.Partition]int64 // when the place was lost, or this node began
	offers   []*offer                 // one for a partition at most
	out      []wire.Out
	Dropped  int // replicas deleted
}

// offer is a walk over a replica for what its owners lack.
type offer struct {
	partition ring.Partition
	walk      antientropy.Walk
	owners    []lacking
	had       causal.Clock // the replica's own when the walk began
	all       bool         // so far nobody lacks anything
}

type lacking struct {
	owner ring.NodeID
	clock *causal.Clock   // durable there when the walk began
	keys  map[string]bool // of dots that it lacks
}

// NewLeaver makes a leaver without a ring map. compared is Comparer's.
func NewLeaver(
	cfg LeaveConfig, store Leavings, lives *antientropy.PeerClocks, compared func(p ring.Partition, owner ring.NodeID) bool,
) *Leaver {
	return &Leaver{
		cfg: cfg, store: store, lives: lives, compared: compared, rows: cfg.TickRows,
		up: map[ring.NodeID]bool{}, since: map[ring.Partition]int64{},
	}
}

// Pace makes each Tick do only share parts in of of its full work.
func (m *Leaver) Pace(share, of int) { m.rows = max(1, m.cfg.TickRows*share/of) }

// Install makes r the ring map. Offers to owners that stay the same go on: while a node is filled, maps come faster
// than walks end.
func (m *Leaver) Install(now int64, r *ring.Map) {
	before := m.ring
	m.ring, m.due = r, now
	m.offers = slices.DeleteFunc(m.offers, func(o *offer) bool {
		return r.Concerns(o.partition, m.cfg.Self) ||
			!slices.Equal(r.OwnersOf(o.partition), before.OwnersOf(o.partition))
	})
	was := m.since
	m.since = map[ring.Partition]int64{}
	for _, p := range m.Holding() {
		if m.since[p] = now; was[p] != 0 {
			m.since[p] = was[p]
		}
	}
}

// Holding lists the replicas without a place, of which this node is to have none.
func (m *Leaver) Holding() (list []ring.Partition) {
	if m.ring == nil {
		return nil
	}
	for i := range m.ring.Q {
		if p := ring.Partition(i); !m.ring.Concerns(p, m.cfg.Self) && m.store.Replica(p) != nil {
			list = append(list, p)
		}
	}
	return list
}

// Tick goes on with the offers, deletes what may go, and tells of the rest.
func (m *Leaver) Tick(now int64) {
	if m.ring == nil || len(m.since) == 0 {
		return
	}
	left := m.rows
	for _, o := range m.offers {
		if left = m.goOn(o, left); left <= 0 {
			break
		}
	}
	if now < m.due || slices.ContainsFunc(m.offers, func(o *offer) bool { return o.walk != nil }) {
		return
	}
	m.due = now + m.cfg.Every
	m.offers = slices.DeleteFunc(m.offers, func(o *offer) bool { return !m.taken(o) })
	m.drop()
	list := m.Holding()
	for _, p := range list {
		if now >= m.since[p]+m.cfg.Grace &&
			!slices.ContainsFunc(m.offers, func(o *offer) bool { return o.partition == p }) {
			if o := m.begin(p); o != nil {
				m.offers = append(m.offers, o)
			}
		}
	}
	m.tell(list)
}

// Busy reports whether there are replicas that wait to be deleted.
func (m *Leaver) Busy() bool { return len(m.since) > 0 }

// taken reports whether a walk found that nobody lacks anything, and that still holds: since it began a late copy may
// have come here, or an owner's disk may have gone back.
func (m *Leaver) taken(o *offer) bool {
	rep := m.store.Replica(o.partition)
	return o.all && rep != nil && o.had.Covers(&rep.Clock) && !slices.ContainsFunc(o.owners, func(l lacking) bool {
		clock := m.lives.Durable(o.partition, l.owner)
		return clock == nil || !clock.Covers(l.clock) || !m.lives.Serves(o.partition, l.owner)
	})
}

// drop deletes the replicas whose offers were taken, once they are compared with all owners.
func (m *Leaver) drop() {
	var gone []ring.Partition
	for _, o := range m.offers {
		if !slices.ContainsFunc(o.owners, func(l lacking) bool { return !m.compared(o.partition, l.owner) }) {
			gone = append(gone, o.partition)
		}
	}
	if len(gone) == 0 {
		return
	}
	if done, err := m.store.Drop(gone...); err != nil || !done {
		return
	}
	m.Dropped += len(gone)
	m.offers = slices.DeleteFunc(m.offers, func(o *offer) bool { return slices.Contains(gone, o.partition) })
	for _, p := range gone {
		delete(m.since, p)
	}
}

// tell says what is left, also nothing: each time to all, since a word may be lost.
func (m *Leaver) tell(list []ring.Partition) {
	m.number++
	for _, x := range m.ring.Members {
		if m.up[x.ID] {
			it := wire.SyncingItem(m.number, list)
			it.Kind = wire.ItemRetired
			m.out = append(m.out, wire.Out{To: x.ID, Item: it})
		}
	}
}

// begin starts a walk, once every owner acts for its place and has said what it has durably. Flushes are offered at
// once.
func (m *Leaver) begin(p ring.Partition) *offer {
	o := &offer{partition: p, all: true, had: m.store.Replica(p).Clock.Clone()}
	life := m.store.Replica(p).ActorID
	for _, id := range m.ring.OwnersOf(p) {
		clock := m.lives.Durable(p, id)
		if clock == nil || !m.lives.Serves(p, id) {
			return nil
		}
		then := clock.Clone()
		l := lacking{owner: id, clock: &then, keys: map[string]bool{}}
		err := m.store.Log(p, clock, func(e wire.LogEntry) bool {
			l.keys[string(e.Key)] = true
			if e.Dropped != nil {
				o.all = false
				m.out = append(m.out, wire.Out{
					To:   id,
					Item: wire.Item{Kind: wire.ItemFlush, Partition: p, ActorID: life, Dot: e.Dot, Clock: e.Dropped},
				})
			}
			return true
		})
		o.all = o.all && err == nil
		o.owners = append(o.owners, l)
	}
	o.walk = m.store.Walk(p, false)
	return o
}

// goOn sends the owners rows with versions that they lack, as late messages. What is only in the clock here was
// superseded, and whatever did that is in a row. It returns how many rows more may be looked at.
func (m *Leaver) goOn(o *offer, limit int) int {
	if o.walk == nil {
		return limit
	}
	rep := m.store.Replica(o.partition)
	if rep == nil {
		o.walk, o.all = nil, false
		return limit
	}
	done := o.walk.Next(limit, func(s ring.Slot, key []byte, row causal.Row, err error) {
		limit--
		for _, l := range o.owners {
			if err != nil { // what it had is safe if the owner has processed all that was written to the key
				o.all = o.all && !l.keys[string(key)]
				continue
			}
			if slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return !l.clock.Contains(v.Dot) }) {
				o.all = false
				m.out = append(m.out, wire.Out{To: l.owner, Item: wire.Item{
					Kind: wire.ItemWrite, Partition: o.partition, Slot: s, Key: slices.Clone(key), ActorID: rep.ActorID,
					Row: cloneRow(row),
				}})
			}
		}
	})
	if done {
		o.walk = nil
	}
	return limit
}

// Up says that the connection to a peer stands.
func (m *Leaver) Up(now int64, peer ring.NodeID) { m.up[peer], m.due = true, now }

// Down says that the connection to a peer is gone.
func (m *Leaver) Down(_ int64, peer ring.NodeID) {
	m.up[peer] = false
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
}

// Step has no part in any item.
func (m *Leaver) Step(int64, ring.NodeID, []wire.Item) {}

// Outs returns what is to be sent, valid until Reset.
func (m *Leaver) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *Leaver) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}
