package handoff

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// LeaveStore is the storage that the Leaver needs.
type LeaveStore interface {
	Replica(p ring.Partition) *causal.Replica
	Look(ref wire.Ref) (causal.Row, error)
	Walk(p ring.Partition, deep bool) antientropy.Walk
	Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error
	// Drop durably deletes replicas; one that is created later starts empty. done is false if that is not possible now.
	Drop(ps ...ring.Partition) (done bool, err error)
}

// LeaveConfig configures a Leaver. Times are in milliseconds.
type LeaveConfig struct {
	Self     ring.NodeID
	Every    int64 // interval between checks of what the owners lack
	Grace    int64 // time for operations that started before a position was given up to finish
	TickRows int   // rows scanned per Tick

	HeavyFrom causal.HeavyFrom
}

// Leaver disposes of retired replicas, those of partitions that this node is no longer assigned. It announces them, so
// that the owners sync from them, pushes the rows that the owners lack, and deletes each replica once every owner has
// its data durably. Clocks alone do not prove that, because a row may be missing or corrupt although the clock contains
// its dots, so the replica is first compared with each owner.
//
// A Leaver is not safe for concurrent use.
type Leaver struct {
	cfg      LeaveConfig
	store    LeaveStore
	peers    *antientropy.PeerClocks
	compared func(p ring.Partition, owner ring.NodeID) bool
	ring     *ring.Map
	up       map[ring.NodeID]bool
	due      int64
	rows     int // rows to scan per Tick
	number   uint64
	since    map[ring.Partition]int64 // when the position was given up, or this node started
	offers   []*offer                 // at most one per partition
	out      []wire.Out
	Dropped  int // replicas deleted
}

// offer is a scan of a retired replica for rows that the owners lack.
type offer struct {
	partition ring.Partition
	walk      antientropy.Walk
	owners    []lacking
	had       causal.Clock // the replica's clock when the scan started
	all       bool         // so far, no owner lacks anything
	early     bool         // heavy collections are not sent yet; see heavyGraces
}

// heavyGraces is how many times Grace a replica has been retired before it offers heavy collections. At first it seems
// that the owners lack the last writes to every busy key, only because they have yet to fsync and report them. Sending
// each such collection in full would stall their clients.
const heavyGraces = 20

type lacking struct {
	owner ring.NodeID
	clock *causal.Clock   // the dots that the owner is known to have durably
	keys  map[string]bool // keys with dots that the owner lacks
}

// NewLeaver returns a Leaver without a ring map. compared is Comparer.Compared.
func NewLeaver(
	cfg LeaveConfig, store LeaveStore, peers *antientropy.PeerClocks,
	compared func(p ring.Partition, owner ring.NodeID) bool,
) *Leaver {
	return &Leaver{
		cfg: cfg, store: store, peers: peers, compared: compared, rows: cfg.TickRows,
		up: map[ring.NodeID]bool{}, since: map[ring.Partition]int64{},
	}
}

// SetRate limits each Tick to the fraction share/of of its full work.
func (m *Leaver) SetRate(share, of int) { m.rows = max(1, m.cfg.TickRows*share/of) }

// Install switches to the ring map r. Offers whose owners are unchanged continue, because during rebalancing new maps
// arrive faster than scans finish.
func (m *Leaver) Install(now int64, r *ring.Map) {
	before := m.ring
	m.ring, m.due = r, now
	m.offers = slices.DeleteFunc(m.offers, func(o *offer) bool {
		return r.Assigned(o.partition, m.cfg.Self) ||
			!slices.Equal(r.OwnersOf(o.partition), before.OwnersOf(o.partition))
	})
	was := m.since
	m.since = map[ring.Partition]int64{}
	for _, p := range m.RetiredReplicas() {
		m.since[p] = now
		if was[p] != 0 {
			m.since[p] = was[p]
		}
	}
}

// RetiredReplicas lists this node's retired replicas.
func (m *Leaver) RetiredReplicas() (list []ring.Partition) {
	if m.ring == nil {
		return nil
	}
	for i := range m.ring.Q {
		if p := ring.Partition(i); !m.ring.Assigned(p, m.cfg.Self) && m.store.Replica(p) != nil {
			list = append(list, p)
		}
	}
	return list
}

// Tick continues the offers, deletes the replicas that are no longer needed, and announces the rest.
func (m *Leaver) Tick(now int64) {
	if m.ring == nil || len(m.since) == 0 {
		return
	}
	left := m.rows
	for _, o := range m.offers {
		if left = m.scan(o, left); left <= 0 {
			break
		}
	}
	if now < m.due || slices.ContainsFunc(m.offers, func(o *offer) bool { return o.walk != nil }) {
		return
	}
	m.due = now + m.cfg.Every
	m.offers = slices.DeleteFunc(m.offers, func(o *offer) bool { return !m.delivered(o) })
	m.drop()
	list := m.RetiredReplicas()
	for _, p := range list {
		if now >= m.since[p]+m.cfg.Grace &&
			!slices.ContainsFunc(m.offers, func(o *offer) bool { return o.partition == p }) {
			if o := m.begin(p); o != nil {
				o.early = now < m.since[p]+heavyGraces*m.cfg.Grace
				m.offers = append(m.offers, o)
			}
		}
	}
	m.announce(list)
}

// Busy reports whether any replica awaits deletion.
func (m *Leaver) Busy() bool { return len(m.since) > 0 }

// delivered reports whether a scan found that no owner lacks anything, and that is still true. Since the scan started,
// a late write may have arrived here, or an owner's disk may have been rolled back.
func (m *Leaver) delivered(o *offer) bool {
	rep := m.store.Replica(o.partition)
	return o.all && rep != nil && o.had.Covers(&rep.Clock) && !slices.ContainsFunc(o.owners, func(l lacking) bool {
		clock := m.peers.Durable(o.partition, l.owner)
		return clock == nil || !clock.Covers(l.clock) || !m.peers.Serves(o.partition, l.owner)
	})
}

// drop deletes the delivered replicas that have been compared with all owners.
func (m *Leaver) drop() {
	var gone []ring.Partition
	for _, o := range m.offers {
		if !slices.ContainsFunc(o.owners, func(l lacking) bool { return !m.compared(o.partition, l.owner) }) {
			// The replica may hold the only copy of a write that it acknowledged as an owner.
			if invariant.Enabled {
				invariant.Check(!m.ring.Assigned(o.partition, m.cfg.Self), "only a retired replica is deleted")
				invariant.Check(m.delivered(o), "a replica is deleted only when every owner has its data")
			}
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

// announce sends the list of retired replicas, even if empty, to all peers. It repeats, because a message may be lost.
func (m *Leaver) announce(list []ring.Partition) {
	m.number++
	for _, x := range m.ring.Members {
		if m.up[x.ID] {
			msg := wire.SyncingMessage(m.number, list)
			msg.Kind = wire.MsgRetired
			m.out = append(m.out, wire.Out{To: x.ID, Msg: msg})
		}
	}
}

// begin starts a scan, once every owner serves its position and has reported its durable clock. It sends missing
// flushes at once.
func (m *Leaver) begin(p ring.Partition) *offer {
	o := &offer{partition: p, all: true, had: m.store.Replica(p).Clock.Clone()}
	actor := m.store.Replica(p).ActorID
	for _, id := range m.ring.OwnersOf(p) {
		clock := m.peers.Durable(p, id)
		if clock == nil || !m.peers.Serves(p, id) {
			return nil
		}
		then := clock.Clone()
		l := lacking{owner: id, clock: &then, keys: map[string]bool{}}
		err := m.store.Log(p, clock, func(e wire.LogEntry) bool {
			l.keys[string(e.Key)] = true
			if e.Dropped != nil {
				o.all = false
				m.out = append(m.out, wire.Out{
					To:  id,
					Msg: wire.Message{Kind: wire.MsgFlush, Partition: p, ActorID: actor, Dot: e.Dot, Clock: e.Dropped},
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

// scan sends the owners, as late writes, the rows with versions that they lack. A dot that is only in the clock was
// superseded by a version that is in some row. scan returns the unused part of limit.
func (m *Leaver) scan(o *offer, limit int) int {
	if o.walk == nil {
		return limit
	}
	rep := m.store.Replica(o.partition)
	if rep == nil {
		o.walk, o.all = nil, false
		return limit
	}
	if m.covered(o) {
		o.walk, o.all = nil, true
		for i := range o.owners {
			o.owners[i].clock = &o.had
		}
		return limit
	}
	sent := len(m.out)
	done := o.walk.Next(limit, func(s ring.Slot, key []byte, row causal.Row, err error) {
		limit--
		row, err = m.cfg.HeavyFrom.Read(row, err)
		for _, l := range o.owners {
			has := false
			if err == nil {
				err = causal.Try(func() { has = l.clock.ContainsRow(row) })
			}
			if err != nil { // nothing is lost if the owner has processed every write to the key
				o.all = o.all && !l.keys[string(key)]
				continue
			}
			o.all = o.all && has
			if !has && !(o.early && m.cfg.HeavyFrom.Heavy(row)) {
				m.out = append(m.out, wire.Out{To: l.owner, Msg: wire.Message{
					Kind: wire.MsgWrite, Partition: o.partition, Slot: s, Key: slices.Clone(key), ActorID: rep.ActorID,
					Row: causal.Keep(row),
				}})
			}
		}
	})
	for i := sent; i < len(m.out); i++ {
		if msg := &m.out[i].Msg; msg.Row.Large() { // the walk's trees do not outlast it; the next scan sees an error
			msg.Row, _ = m.store.Look(msg.Ref())
		}
	}
	if done {
		o.walk = nil
	}
	return limit
}

// covered reports whether every owner durably has all dots of the replica. Its clock contains every dot of its rows, so
// a scan, which takes minutes for a large partition beside clients, would find nothing to send.
func (m *Leaver) covered(o *offer) bool {
	return !slices.ContainsFunc(o.owners, func(l lacking) bool {
		clock := m.peers.Durable(o.partition, l.owner)
		return clock == nil || !clock.Covers(&o.had)
	})
}

// Up records that a peer is connected.
func (m *Leaver) Up(now int64, peer ring.NodeID) { m.up[peer], m.due = true, now }

// Down records that a peer disconnected.
func (m *Leaver) Down(_ int64, peer ring.NodeID) {
	m.up[peer] = false
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
}

// Step does nothing: the Leaver receives no messages.
func (m *Leaver) Step(int64, ring.NodeID, []wire.Message) {}

// Outs returns the messages to send. They are valid until Reset.
func (m *Leaver) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *Leaver) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}
