package antientropy

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// RetireStore is the storage that the Retirer needs. See Store and Rows for the contract.
type RetireStore interface {
	Replica(p ring.Partition) *causal.Replica
	AdoptClock(p ring.Partition, c *causal.Clock)
	Full() bool // see Clocks
	Walk(p ring.Partition, deep bool) Walk
}

// RetireConfig configures a Retirer. Times are in milliseconds.
type RetireConfig struct {
	Self        ring.NodeID
	Incarnation causal.Actor // of this process, as sent to peers in the handshake
	Every       int64        // interval between searches for actors to retire
	After       int64        // how long an actor must block GC first; multiplied by replica position + 1
	Timeout     int64        // for one survey, besides the time of its scans
	Rows        int          // rows scanned per Tick
	Partitions  int          // partitions examined per Tick
	Actors      int          // maximum number of actors in one survey
}

// RetireStats holds the Retirer's cumulative counters.
type RetireStats struct {
	Surveys   uint64 // surveys started
	Completed uint64 // actors for which every member answered
	Refused   uint64 // answers that aborted a survey: too early, or a full sync is running
	Held      uint64 // answers that reported a pending hint
	Retired   uint64 // actors retired at this node's replicas
}

// Retirer permanently retires actors that are no longer in use. A dot that was lost together with its actor leaves a
// gap in the clocks, or an entry in a row's vector, that no node can fill, and would block garbage collection and log
// trimming forever. So when an actor blocks this node and is no replica's current actor, the Retirer surveys every
// member for the dots it has of that actor. A dot that no member has exists nowhere. Once an owner holds the union of
// the reported dots, all other dots up to the highest reported sequence number are void and count as processed.
//
//	surveyor  to every member: actor{id, a, ring epoch, each member's incarnation as the surveyor sees it}
//	member    refuses unless it has the same ring map and is connected to no other incarnations, and
//	          refuses if a is its current actor or its replica is in a full sync. Otherwise it fences a,
//	          scans its rows and answers {dots of a, highest seq of a, whether it holds a hint}
//	surveyor  if all answered on their original connections and none holds a hint:
//	          U := union of the dots, n := highest seq; sends retire{a, n, U} to the owners
//	owner     if its clock covers U, sets base(a) := n; otherwise ignores the message
//
// Safety depends on one invariant: a member that has answered never accepts a dot of a outside U. From a's own node,
// such a dot could only arrive on a connection to an earlier incarnation, and the comparison of incarnations rules that
// out. Any other member can send only what it had when it answered, unless the frame comes from an earlier incarnation,
// which is ruled out in the same way. No state needs to be stored: a failed survey is discarded and the next one starts
// afresh.
//
// A Retirer is not safe for concurrent use.
type Retirer struct {
	cfg         RetireConfig
	store       RetireStore
	peers       *PeerClocks
	blocking    func(ring.Partition) causal.Vector
	hasUnstored func(ring.Partition) bool
	ring        *ring.Map
	roll        rollCall
	suspects    [][]suspect // by partition
	next        int
	nextPass    int64 // when the next pass over the partitions starts
	survey      *survey
	jobs        []*scanJob
	nextID      uint64
	fenced      []causal.Actor
	out         []Out
	Stats       RetireStats
}

// suspect is an actor that blocks garbage collection or log trimming.
type suspect struct {
	actor causal.Actor
	since int64
}

// survey is the survey in progress.
type survey struct {
	partition ring.Partition
	asked     int64
	deadline  int64
	actors    []surveyedActor
}

type surveyedActor struct {
	actor causal.Actor
	id    uint64
	left  []ring.NodeID // members that have not answered
	dots  causal.Clock
	high  uint64
}

// NewRetirer returns a Retirer without a ring map. peers comes from the Syncer. blocking returns the dots that rows
// awaiting garbage collection lack (Collector.Blocking). hasUnstored reports whether this node holds a write that no
// replica's clock shows: a hint for the partition, or an open proposal of an ended actor.
func NewRetirer(
	cfg RetireConfig, store RetireStore, peers *PeerClocks, blocking func(ring.Partition) causal.Vector,
	hasUnstored func(ring.Partition) bool,
) *Retirer {
	return &Retirer{
		cfg: cfg, store: store, peers: peers, blocking: blocking, hasUnstored: hasUnstored,
		roll: newRollCall(cfg.Self, cfg.Incarnation),
	}
}

// Install switches to the ring map r.
func (m *Retirer) Install(r *ring.Map) {
	m.nextID = max(m.nextID, wire.FirstID(r.Span()))
	m.ring, m.suspects, m.next, m.survey, m.jobs = r, make([][]suspect, r.Q), 0, nil, nil
}

// Connected records the incarnation of a newly connected peer. Call it before Up.
func (m *Retirer) Connected(peer ring.NodeID, incarnation causal.Actor) {
	m.roll.boots[peer] = incarnation
}

// Up records that a peer is connected.
func (m *Retirer) Up(_ int64, peer ring.NodeID) {
	m.forget(peer)
	m.roll.up[peer] = true
}

// Down records that a peer disconnected. It aborts the survey, because the peer may lose what it reported.
func (m *Retirer) Down(_ int64, peer ring.NodeID) {
	m.forget(peer)
	m.roll.up[peer] = false
}

func (m *Retirer) forget(peer ring.NodeID) {
	m.survey = nil
	m.jobs = slices.DeleteFunc(m.jobs, func(j *scanJob) bool { return j.from == peer || j.from == m.cfg.Self })
	m.out = slices.DeleteFunc(m.out, func(o Out) bool { return o.To == peer })
}

// Fenced returns the actors fenced since the last Reset. From now on, the caller must drop every frame from a
// connection whose incarnation is one of them.
func (m *Retirer) Fenced() []causal.Actor { return m.fenced }

// Outs returns the messages to send. They are valid until Reset.
func (m *Retirer) Outs() []Out { return m.out }

// Reset empties Outs and Fenced.
func (m *Retirer) Reset() {
	clear(m.out)
	m.out, m.fenced = m.out[:0], m.fenced[:0]
}

// Busy reports whether the next Ticks have work to do.
func (m *Retirer) Busy() bool { return m.survey != nil || len(m.jobs) > 0 }

// Tick searches for actors to retire and continues the scans that pending answers need.
func (m *Retirer) Tick(now int64) {
	if m.survey != nil && m.scansForItself() {
		m.survey.deadline = scanDeadline(m.survey.asked, now, m.cfg.Timeout)
	}
	if m.survey != nil && now >= m.survey.deadline {
		m.survey = nil
	}
	if now >= m.nextPass {
		m.search(now)
	}
	if len(m.jobs) > 0 {
		m.runScans()
	}
}

// search examines some partitions and starts a survey where an actor has been blocking for long enough.
func (m *Retirer) search(now int64) {
	for left := m.cfg.Partitions; left > 0 && m.ring != nil; m.next++ {
		if m.next >= len(m.suspects) {
			m.next, m.nextPass = 0, now+m.cfg.Every
			return
		}
		p := ring.Partition(m.next)
		at := m.ring.Position(p, m.cfg.Self)
		rep := m.store.Replica(p)
		if at < 0 || rep == nil || rep.Syncing {
			continue
		}
		left--
		m.updateSuspects(now, p, rep)
		if m.survey != nil || !m.roll.allConnected(m.ring) || !m.peers.Known(p) {
			continue
		}
		// The longest-waiting ones go first. Between sites a survey may outlast After, and the same would be due again.
		slices.SortStableFunc(m.suspects[p], func(a, b suspect) int { return cmp.Compare(a.since, b.since) })
		var due []causal.Actor
		for i := range m.suspects[p] {
			if s := &m.suspects[p][i]; now >= s.since+m.cfg.After*int64(at+1) && len(due) < m.cfg.Actors {
				due = append(due, s.actor)
				s.since = now // delays the next survey if this one fails
			}
		}
		if len(due) > 0 {
			m.startSurvey(now, p, due)
		}
	}
}

// updateSuspects records which actors are blocking: those with a gap in the clock, and those of which a row awaiting
// garbage collection names more dots than the clock has.
func (m *Retirer) updateSuspects(now int64, p ring.Partition, rep *causal.Replica) {
	var list []suspect
	add := func(a causal.Actor) {
		same := func(s suspect) bool { return s.actor == a }
		if m.peers.Current(p, a) || slices.ContainsFunc(list, same) {
			return
		}
		if i := slices.IndexFunc(m.suspects[p], same); i >= 0 {
			list = append(list, m.suspects[p][i])
			return
		}
		list = append(list, suspect{a, now})
	}
	for e := range rep.Clock.Entries() {
		if len(e.Above) > 0 {
			add(e.Actor)
		}
	}
	for _, d := range m.blocking(p).Dots() {
		if rep.Clock.Base(d.Actor) < d.Seq {
			add(d.Actor)
		}
	}
	m.suspects[p] = list
}

func (m *Retirer) startSurvey(now int64, p ring.Partition, actors []causal.Actor) {
	m.survey = &survey{partition: p, asked: now, deadline: now + m.cfg.Timeout}
	m.Stats.Surveys++
	members, boots := m.roll.of(m.ring)
	for _, a := range actors {
		m.nextID++
		m.survey.actors = append(m.survey.actors, surveyedActor{actor: a, id: m.nextID, left: slices.Clone(members)})
	}
	for _, x := range slices.Clone(m.survey.actors) { // this node's own answers may end the survey
		for _, id := range members {
			m.send(id, wire.Message{
				Kind: wire.MsgActor, ID: x.id, Partition: p, ActorID: x.actor, Digest: m.ring.Epoch,
				Repair: &wire.Repair{Boots: boots},
			})
		}
	}
}

// send queues a message, or handles it directly if it is addressed to this node.
func (m *Retirer) send(to ring.NodeID, msg wire.Message) {
	if to == m.cfg.Self {
		m.step(to, &msg)
		return
	}
	m.out = append(m.out, Out{To: to, Msg: msg})
}

// Step handles a peer's messages and ignores those meant for other state machines.
func (m *Retirer) Step(_ int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		m.step(from, &msgs[i])
	}
}

func (m *Retirer) step(from ring.NodeID, msg *wire.Message) {
	switch msg.Kind {
	case wire.MsgActor:
		m.onActor(from, msg)
	case wire.MsgActorKnown:
		m.onKnown(from, msg)
	case wire.MsgRetireActor:
		m.onRetire(msg)
	}
}

// onKnown handles a survey answer. The last answer retires the actor.
func (m *Retirer) onKnown(from ring.NodeID, msg *wire.Message) {
	x := m.survey
	if x == nil || x.partition != msg.Partition {
		return
	}
	i := slices.IndexFunc(x.actors, func(a surveyedActor) bool { return a.id == msg.ID && a.actor == msg.ActorID })
	if i < 0 || !slices.Contains(x.actors[i].left, from) {
		return
	}
	a := &x.actors[i]
	over := true
	switch {
	case msg.Has(wire.FlagRefused):
		m.Stats.Refused++
	case msg.Has(wire.FlagShared):
		m.Stats.Held++
	default:
		a.left = slices.DeleteFunc(a.left, func(id ring.NodeID) bool { return id == from })
		a.dots.Union(msg.Clock)
		a.high = max(a.high, msg.Digest, msg.Clock.Max(msg.ActorID))
		if over = len(a.left) == 0; over {
			m.Stats.Completed++
			m.retire(x.partition, a)
		}
	}
	if over {
		if x.actors = slices.Delete(x.actors, i, i+1); len(x.actors) == 0 {
			m.survey = nil
		}
	}
}

func (m *Retirer) retire(p ring.Partition, a *surveyedActor) {
	// A member that has not answered may hold the only copy of a write, which owners would then drop as void.
	if invariant.Enabled {
		invariant.Check(len(a.left) == 0, "an actor is retired only after every member has answered")
	}
	for _, o := range m.ring.OwnersOf(p) {
		dots := a.dots.Clone()
		m.send(o, wire.Message{Kind: wire.MsgRetireActor, Partition: p, ActorID: a.actor, Digest: a.high, Clock: &dots})
	}
}

// onRetire voids the dots that exist nowhere, provided that this replica holds all that do exist. Otherwise it never
// had some of them, or lost them after answering; a later survey retries once it has synced them.
func (m *Retirer) onRetire(msg *wire.Message) {
	rep := m.replicaOf(msg.Partition)
	if rep == nil || m.store.Full() || rep.Partial() || rep.ActorID == msg.ActorID || !rep.Clock.Covers(msg.Clock) {
		return
	}
	m.peers.noteRetired(msg.Partition, msg.ActorID)
	if rep.Clock.Base(msg.ActorID) >= msg.Digest {
		return
	}
	retired := causal.Upto(msg.ActorID, msg.Digest)
	m.store.AdoptClock(msg.Partition, &retired)
	m.Stats.Retired++
}

// replicaOf returns this node's replica of a partition, even if the node no longer owns it.
func (m *Retirer) replicaOf(p ring.Partition) *causal.Replica {
	if m.ring == nil || int(p) >= m.ring.Q {
		return nil
	}
	return m.store.Replica(p)
}
