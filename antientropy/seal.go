package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// SealStore is the storage that the Sealer needs. See Store and Rows for the contract.
type SealStore interface {
	Replica(p ring.Partition) *causal.Replica
	AdoptClock(p ring.Partition, c *causal.Clock)
	Renew(p ring.Partition) error
	Full() bool // see Clocks
}

// SealConfig configures a Sealer. Times are in milliseconds.
type SealConfig struct {
	Self        ring.NodeID
	Incarnation causal.Actor // of this process, as sent to peers in the handshake
	Every       int64        // interval between passes over the partitions
	Partitions  int          // partitions examined per Tick
	Surveys     int          // surveys in progress at once
	Timeout     int64        // for one survey
	RenewEvery  int64        // least interval between two new actor IDs, each of which costs an fsync
	Patience    int64        // how long a new actor ID waits for a moment without operations that have written
	Actors      int          // the least number of ended actors that are sealed at a time; 0: none are
	// Age is how far a horizon stays behind the clocks of all members. It must also exceed the time for which a write
	// can be in flight that no replica has stored, such as a proposal.
	Age int64
}

// SealStats holds the Sealer's cumulative counters.
type SealStats struct {
	Surveys uint64 // surveys started
	Sealed  uint64 // surveys that raised a horizon
	Renewed uint64 // actor IDs that were replaced because a horizon was to pass them
}

// Sealer raises the horizons of the partitions whose first owner is this node (see causal.Vector.Horizon), so that rows
// can forget the actors of old restarts.
//
//	first owner  to every member: horizon{id, h, ring epoch, each member's incarnation as the first owner sees it}
//	member       refuses unless it has the same ring map, is connected to exactly those incarnations, holds no hint,
//	             is in no full sync, and its clock is well past h. If its actor ID is below h, it takes a new one,
//	             and refuses until that is SealConfig.Age old.
//	             Otherwise it fences all earlier incarnations, and answers {its dots below h}
//	first owner  if all answered on their original connections, and its clock has those dots and no gap below h:
//	             adds h to its clock, from which the other owners adopt it in a sync
//
// The invariant is that a clock with the horizon h contains every dot below h that any member holds or will issue. No
// state needs to be stored: a failed survey is discarded, and a later pass starts another.
//
// A Sealer is not safe for concurrent use.
type Sealer struct {
	// Writing, if set, reports whether a partition has an unfinished write or long script.
	Writing func(ring.Partition) bool
	// Blocking, if set, is Collector.Blocking.
	Blocking func(ring.Partition) causal.Vector

	cfg         SealConfig
	store       SealStore
	peers       *PeerClocks
	hasUnstored func(ring.Partition) bool
	ring        *ring.Map
	roll        rollCall
	drift       int64
	settled     []causal.Actor // by partition: see Settled
	next        int
	nextPass    int64
	renewals    []renewal // at most one for each partition
	nextRenewal int64
	surveys     []sealSurvey
	nextID      uint64
	fenced      []wire.Boot
	out         []Out
	Stats       SealStats
}

type sealSurvey struct {
	id        uint64
	partition ring.Partition
	horizon   causal.Actor
	own       causal.Actor // under another actor ID, the replica may have lost dots that it had
	deadline  int64
	left      []ring.NodeID // members that have not answered
}

// NewSealer returns a Sealer without a ring map. For the arguments, see NewRetirer.
func NewSealer(cfg SealConfig, store SealStore, peers *PeerClocks, hasUnstored func(ring.Partition) bool) *Sealer {
	return &Sealer{
		cfg: cfg, store: store, peers: peers, hasUnstored: hasUnstored, roll: newRollCall(cfg.Self, cfg.Incarnation),
	}
}

// Install switches to the ring map r.
func (m *Sealer) Install(r *ring.Map) {
	m.nextID = max(m.nextID, wire.FirstID(r.Span()))
	m.ring, m.next, m.surveys = r, 0, nil
	if m.settled == nil {
		m.settled = make([]causal.Actor, r.Q)
	}
}

// Settled returns the horizon that writes to a partition may give their rows, or 0. Every owner has it durably, and
// this replica has every write that an owner made without it. So a concurrent write has seen all sealed dots too.
func (m *Sealer) Settled(p ring.Partition) causal.Actor {
	if int(p) >= len(m.settled) {
		return 0
	}
	return m.settled[p]
}

// Drift sets how many milliseconds the wall clock, from which actor IDs are made, is ahead of the time passed in.
func (m *Sealer) Drift(ms int64) { m.drift = ms }

// Connected records the incarnation of a newly connected peer. Call it before Up.
func (m *Sealer) Connected(peer ring.NodeID, incarnation causal.Actor) {
	m.roll.boots[peer] = incarnation
}

// Up records that a peer is connected.
func (m *Sealer) Up(_ int64, peer ring.NodeID) {
	m.forget(peer)
	m.roll.up[peer] = true
}

// Down records that a peer disconnected. It aborts the surveys, because the peer may lose what it reported.
func (m *Sealer) Down(_ int64, peer ring.NodeID) {
	m.forget(peer)
	m.roll.up[peer] = false
}

func (m *Sealer) forget(peer ring.NodeID) {
	m.surveys = nil
	m.out = slices.DeleteFunc(m.out, func(o Out) bool { return o.To == peer })
}

// Fenced returns the incarnations that a survey has named since the last Reset. From now on, the caller must drop every
// frame from an earlier incarnation of their nodes.
func (m *Sealer) Fenced() []wire.Boot { return m.fenced }

// Outs returns the messages to send. They are valid until Reset.
func (m *Sealer) Outs() []Out { return m.out }

// Reset empties Outs and Fenced.
func (m *Sealer) Reset() {
	clear(m.out)
	m.out, m.fenced = m.out[:0], nil
}

// Tick continues the pass over the partitions.
func (m *Sealer) Tick(now int64) {
	m.renewOne(now)
	if m.ring == nil || now < m.nextPass {
		return
	}
	m.surveys = slices.DeleteFunc(m.surveys, func(x sealSurvey) bool { return now >= x.deadline })
	for left := m.cfg.Partitions; left > 0 && len(m.surveys) < m.cfg.Surveys; m.next++ {
		if m.next >= m.ring.Q {
			m.next, m.nextPass = 0, now+m.cfg.Every
			return
		}
		p := ring.Partition(m.next)
		at, rep := m.ring.Position(p, m.cfg.Self), m.store.Replica(p)
		if at < 0 || rep == nil || rep.Syncing {
			continue
		}
		left--
		if rep.ActorID < rep.Clock.Horizon() { // it has started with a slow clock, and without the horizon
			m.wantRenewal(p, now)
		}
		m.settle(p, rep)
		if at == 0 {
			m.startSurvey(now, p, rep)
		}
	}
}

// settle raises what Settled returns, if it can.
func (m *Sealer) settle(p ring.Partition, rep *causal.Replica) {
	if rep.Clock.Horizon() <= m.settled[p] {
		return
	}
	stable, known := m.peers.Stable(p)
	if !known || slices.Min(m.peers.currentActors(p)) < stable.Horizon() {
		return
	}
	for _, owner := range m.ring.OwnersOf(p) {
		if owner != m.cfg.Self && !rep.Clock.Covers(m.peers.Durable(p, owner)) {
			return
		}
	}
	m.settled[p] = max(m.settled[p], stable.Horizon())
}

// aged returns the lowest actor ID that is not yet old enough for a horizon.
func (m *Sealer) aged(now int64) causal.Actor { return causal.NewActor(now+m.drift-m.cfg.Age, 0) }

// nextHorizon returns the horizon that a partition is due for, or 0. It passes an actor that is at work only if too few
// have ended below that. Otherwise constant restarts could keep overtaking the actor IDs that owners take for its sake.
func (m *Sealer) nextHorizon(now int64, p ring.Partition, rep *causal.Replica) causal.Actor {
	if m.Blocking != nil && m.Blocking(p).Horizon() > rep.Clock.Horizon() {
		return m.Blocking(p).Horizon() // a row has it, from owners that were all lost
	}
	ended := slices.DeleteFunc(rep.Clock.Unsealed(), func(a causal.Actor) bool { return m.peers.Current(p, a) })
	if len(ended) < m.cfg.Actors {
		return 0
	}
	aged := m.aged(now)
	for _, limit := range []causal.Actor{min(aged, slices.Min(m.peers.currentActors(p))), aged} {
		if n, _ := slices.BinarySearch(ended, limit); n >= m.cfg.Actors {
			return ended[n-1] + 1
		}
	}
	return 0
}

func (m *Sealer) startSurvey(now int64, p ring.Partition, rep *causal.Replica) {
	running := slices.ContainsFunc(m.surveys, func(x sealSurvey) bool { return x.partition == p })
	if running || m.cfg.Actors == 0 || m.ring.Level() < ring.Level4 || !m.roll.allConnected(m.ring) {
		return
	}
	horizon := m.nextHorizon(now, p, rep)
	if horizon == 0 {
		return
	}
	if _, known := m.peers.Stable(p); !known || m.ring.Next != nil { // a new actor ID would restart a full sync
		return
	}
	members, boots := m.roll.of(m.ring)
	m.nextID++
	m.Stats.Surveys++
	m.surveys = append(m.surveys, sealSurvey{
		id: m.nextID, partition: p, horizon: horizon, own: rep.ActorID, deadline: now + m.cfg.Timeout,
		left: slices.Clone(members),
	})
	for _, id := range members {
		m.send(now, id, wire.Message{
			Kind: wire.MsgHorizon, ID: m.nextID, Partition: p, ActorID: horizon, Digest: m.ring.Epoch,
			Repair: &wire.Repair{Boots: boots},
		})
	}
}

// send queues a message, or handles it directly if it is addressed to this node.
func (m *Sealer) send(now int64, to ring.NodeID, msg wire.Message) {
	if to == m.cfg.Self {
		m.step(now, to, &msg)
		return
	}
	m.out = append(m.out, Out{To: to, Msg: msg})
}

// Step handles a peer's messages and ignores those meant for other state machines.
func (m *Sealer) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		m.step(now, from, &msgs[i])
	}
}

func (m *Sealer) step(now int64, from ring.NodeID, msg *wire.Message) {
	switch msg.Kind {
	case wire.MsgHorizon:
		m.onHorizon(now, from, msg)
	case wire.MsgBelowHorizon:
		m.onAnswer(from, msg)
	}
}

// onHorizon answers a survey.
func (m *Sealer) onHorizon(now int64, from ring.NodeID, msg *wire.Message) {
	if m.ring == nil || int(msg.Partition) >= m.ring.Q {
		return
	}
	answer := wire.Message{
		Kind: wire.MsgBelowHorizon, ID: msg.ID, Partition: msg.Partition, ActorID: msg.ActorID, Clock: &causal.Clock{},
	}
	rep := m.store.Replica(msg.Partition)
	switch {
	case m.ring.Epoch != msg.Digest, !m.roll.allConnected(m.ring), !m.roll.matches(msg.Repair.Boots),
		msg.ActorID > m.aged(now), m.hasUnstored(msg.Partition), rep != nil && rep.Syncing:
		answer.Flags = wire.FlagRefused
	case rep != nil && rep.ActorID < msg.ActorID:
		m.wantRenewal(msg.Partition, now+m.cfg.Patience)
		answer.Flags = wire.FlagRefused
	case rep != nil && rep.ActorID != m.cfg.Incarnation && rep.ActorID > m.aged(now):
		answer.Flags = wire.FlagRefused // no fence stops a proposal that it sent under its previous actor ID
	default:
		m.fenced = slices.Clone(msg.Repair.Boots)
		if rep != nil {
			answer.Clock = new(rep.Clock.Below(msg.ActorID))
		}
	}
	m.send(now, from, answer)
}

// onAnswer handles a member's answer. The last one raises the horizon.
func (m *Sealer) onAnswer(from ring.NodeID, msg *wire.Message) {
	i := slices.IndexFunc(m.surveys, func(x sealSurvey) bool {
		return x.id == msg.ID && x.partition == msg.Partition && x.horizon == msg.ActorID
	})
	if i < 0 {
		return
	}
	x, rep := &m.surveys[i], m.store.Replica(msg.Partition)
	if !msg.Has(wire.FlagRefused) && rep != nil && rep.ActorID == x.own && rep.Clock.Covers(msg.Clock) {
		x.left = slices.DeleteFunc(x.left, func(id ring.NodeID) bool { return id == from })
		if len(x.left) > 0 {
			return
		}
		m.seal(x, rep)
	}
	m.surveys = slices.Delete(m.surveys, i, i+1)
}

// seal raises the horizon, unless the Retirer has yet to close a gap. The GC watermark stops at a gap, so it could not
// rise over a collected row that has the horizon.
func (m *Sealer) seal(x *sealSurvey, rep *causal.Replica) {
	if sealed := rep.Clock.Below(x.horizon); sealed.HasGaps() || m.store.Full() {
		return
	}
	m.store.AdoptClock(x.partition, new(causal.Seal(x.horizon)))
	m.Stats.Sealed++
}
