package member

import (
	"cmp"
	"slices"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store is the member's disk. Most of it is what the machines ask for; see there.
type Store interface {
	coord.Store
	handoff.HintStore
	handoff.FullSyncStore
	antientropy.Rows
	antientropy.GCStore
	handoff.LeaveStore

	// Create makes replicas, CreateSyncing such as are to be filled before they are anything. Durable before they
	// return.
	Create(ps ...ring.Partition) error
	CreateSyncing(ps ...ring.Partition) error
	// TailMayBeLost reports whether the disk may lack the last of what it had acknowledged.
	TailMayBeLost() bool
	// KeepMap and KeepAcceptor are durable before they return. false: there is no room, and nothing was kept.
	KeepMap(r *ring.Map) bool
	KeepAcceptor(s *ring.AcceptorState) bool
}

// Config has the settings of all machines, each in its own words. What several of them need stands here once, and is
// given to those that have it not set.
type Config struct {
	Self   ring.NodeID
	R, W   int
	Travel wire.Travel

	Coord    coord.Config
	Sync     antientropy.Config
	Compare  antientropy.CompareConfig
	Handoff  handoff.HintConfig
	FullSync handoff.FullSyncConfig
	GC       antientropy.GCConfig
	Close    antientropy.RetireConfig
	Leave    handoff.LeaveConfig
	Frames   FramesConfig
	Clock    ClockConfig
	Moves    MovesConfig

	SpaceAfter int64 // ms for which a disk that was full must have had room
	AwayAfter  int64 // ms without a connection after which a member is given nothing new
	// ms that a member which has just begun looks for the others, before it proposes that places change hands
	Settle int64

	Acceptor ring.AcceptorState // as it was kept last
	Random   func() uint64      // chance, for the moments at which proposals are repeated

	Installed  func(was, now *ring.Map)        // the machines have a new ring map; was is nil after a boot
	Expelled   func(now *ring.Map)             // a newer map does not list this member; said once
	Unreadable func(from ring.NodeID, e error) // what a peer said of ring maps cannot be read
	Failed     func(error)                     // the member cannot go by the map that was decided
}

// Member is not safe for concurrent use. The machines may be asked, and told what only their driver knows; what all of
// them are told goes through the member.
type Member struct {
	Coord      *coord.Machine
	Syncer     *antientropy.Syncer
	Comparer   *antientropy.Comparer
	Keeper     *handoff.Keeper
	FullSyncer *handoff.FullSyncer
	Collector  *antientropy.Collector
	Retirer    *antientropy.Retirer
	Leaver     *handoff.Leaver
	Mover      *handoff.Mover

	Frames Frames
	Clock  Clock
	Roster Roster
	Moves  Moves

	Unsupported uint64 // items of peers that this version does not know

	cfg      Config
	store    Store
	parts    []wire.Part // but for the coordinator, in the order in which they are driven
	joined   int         // from here on: see Join
	repaired int64       // when the time of the others passed last
	past     Past
	room     room
	pace     pace
	peers    peers
	maps     maps
	out      outbox
}

// New makes a member without a ring map.
func New(cfg Config, store Store) *Member {
	cfg.distribute()
	m := &Member{cfg: cfg, Frames: Frames{cfg: cfg.Frames}}
	m.store = &told{store, m}
	store = m.store
	m.peers.up = map[ring.NodeID]bool{}
	m.Clock = Clock{m: m, peers: map[ring.NodeID]lead{}}
	m.Roster = Roster{m: m, missing: map[ring.NodeID]int64{}, replaced: map[ring.NodeID]bool{}}
	m.Moves.m, m.room.after = m, cfg.SpaceAfter
	m.maps.make(&cfg)
	m.Syncer = antientropy.New(cfg.Sync, store)
	m.Comparer = antientropy.NewComparer(cfg.Compare, store)
	m.Keeper = handoff.NewKeeper(cfg.Handoff, store)
	m.FullSyncer = handoff.NewFullSyncer(cfg.FullSync, store, m.Syncer)
	m.FullSyncer.Holes = m.holes
	m.Collector = antientropy.NewCollector(cfg.GC, store, m.Syncer)
	m.Retirer = antientropy.NewRetirer(cfg.Close, store, m.Syncer.PeerClocks(), m.Collector.Blocking, m.Keeper.Held)
	m.Leaver = handoff.NewLeaver(cfg.Leave, store, m.Syncer.PeerClocks(), m.Comparer.Compared)
	m.Mover = handoff.NewMover(cfg.Self, cfg.Settle, store, m.Syncer, m.Leaver)
	m.Drive()
	m.Coordinate(cfg.Coord, m.Syncer.InSync)
	return m
}

// holes has guests asked for damaged rows, unless a former replica is still to be compared with them.
func (m *Member) holes(p ring.Partition, keys []wire.KeyDigest) {
	r := m.maps.ring
	if !slices.ContainsFunc(r.Members, func(x ring.Member) bool {
		return !r.Concerns(p, x.ID) && m.Syncer.Holds(x.ID, p)
	}) {
		m.Comparer.Holes(p, keys)
	}
}

// Drive has the machines driven that the fields hold now, in this order.
func (m *Member) Drive() {
	m.parts = []wire.Part{m.Syncer, m.Comparer, m.Keeper, m.FullSyncer, m.Collector, m.Retirer, m.Leaver}
	m.joined = len(m.parts)
}

// Coordinate makes the coordinator. whole: see coord.New.
func (m *Member) Coordinate(cfg coord.Config, whole func(ring.Partition) bool) {
	cfg.Others = m.Syncer
	m.Coord = coord.New(cfg, m.store, whole)
	m.Coord.View.ReadFirstUnless(m.Syncer.Current)
	m.Coord.Parts.Fetch = m.Syncer.Fetch
}

// distribute gives each machine what all have in common.
func (c *Config) distribute() {
	c.Sync.Deadline = c.Coord.Timeout
	c.Coord.Self, c.Sync.Self, c.Compare.Self, c.Handoff.Self, c.FullSync.Self = c.Self, c.Self, c.Self, c.Self, c.Self
	c.GC.Self, c.Close.Self, c.Leave.Self = c.Self, c.Self, c.Self
	c.Coord.R, c.Coord.W = cmp.Or(c.Coord.R, c.R), cmp.Or(c.Coord.W, c.W)
	c.Sync.R, c.Sync.W = cmp.Or(c.Sync.R, c.R), cmp.Or(c.Sync.W, c.W)
	for _, t := range []*wire.Travel{
		&c.Coord.Travel, &c.Sync.Travel, &c.Compare.Travel, &c.Handoff.Travel, &c.FullSync.Travel,
	} {
		*t = c.Travel
	}
}

// Join has a machine of the driver's own driven with the others, behind them. It gets no ring map.
func (m *Member) Join(part wire.Part) { m.parts = append(m.parts, part) }

// Up says that the connection to a boot of a peer stands. The first that the peer hears is this member's ring map.
func (m *Member) Up(now int64, peer ring.NodeID, boot causal.Actor) {
	m.peers.up[peer] = true
	delete(m.Roster.missing, peer)
	m.Retirer.Connected(peer, boot)
	m.Coord.Grants.Connected(peer, boot)
	m.Coord.Up(peer)
	for _, part := range m.parts {
		part.Up(now, peer)
	}
	m.ShowMap(peer)
}

// Down says that the connection is gone. Nothing of it may reach the next.
func (m *Member) Down(now int64, peer ring.NodeID) {
	m.Roster.missing[peer] = now
	delete(m.Clock.peers, peer)
	m.Clock.judge(now)
	m.Coord.Down(now, peer)
	for _, part := range m.parts {
		part.Down(now, peer)
	}
	delete(m.peers.up, peer)
	m.out.forget(peer)
	m.Frames.forget(peer)
}

// Step takes in the items of a frame that Admit has let in.
func (m *Member) Step(now int64, from ring.NodeID, items []wire.Item) {
	m.Coord.Step(now, from, items)
	for _, part := range m.parts {
		part.Step(now, from, items)
	}
	m.fence()
	answered := false
	for i := range items {
		if items[i].Kind == wire.ItemSynced {
			answered = true
			if !m.Syncer.Asks(items[i].Partition, from) {
				m.Coord.Fetched(now, items[i].Partition, from)
			}
		}
		m.take(now, from, &items[i])
	}
	if answered && m.Syncer.Eager {
		m.Syncer.Tick(now) // an answer makes room for the next question: a boot must not wait for the timer
	}
}

// take handles what concerns no data. The maps themselves were taken in by Admit.
func (m *Member) take(now int64, from ring.NodeID, it *wire.Item) {
	switch it.Kind {
	case wire.ItemInvalid:
		if answer, ok := it.Unsupported(); ok {
			m.Unsupported++
			m.Send(from, answer)
		}
	case wire.ItemMap:
		if len(it.Blob) == 0 {
			m.ShowMap(from)
		}
	case wire.ItemAgree:
		msg, err := ring.DecodeAgreeMsg(it.Blob)
		if err != nil {
			m.cfg.Unreadable(from, err)
			return
		}
		m.perform(now, m.maps.agree.Step(now, from, msg))
	}
}

// repairEvery is how often, ms, repair looks whether there is something to do while it has nothing: clients that wait
// need the coordinator's time to pass more often than that.
const repairEvery = 10

// Tick lets time pass.
func (m *Member) Tick(now int64) {
	m.Coord.Tick(now)
	rests := now-m.repaired < repairEvery && now >= m.repaired && !m.Busy(now)
	if !rests {
		m.repaired = now
	}
	for i, part := range m.parts {
		if i >= m.joined || !rests {
			part.Tick(now)
		}
	}
	m.fence()
	m.perform(now, m.maps.agree.Tick(now))
	if now-m.Clock.judged >= judgeEvery {
		m.Clock.judge(now)
	}
}

// Busy reports whether repair has work to do that waits for no answer.
func (m *Member) Busy(now int64) bool {
	return m.Comparer.Busy(now) || m.Keeper.Busy(now) || m.FullSyncer.Busy() || m.Retirer.Busy() ||
		m.Collector.Busy()
}

// CaughtUp reports whether this member has, of all that it had acknowledged, nothing less than it should: then what its
// disk may have lost is no matter any more.
func (m *Member) CaughtUp() bool {
	whole, all := m.Syncer.InSyncCount()
	return m.maps.ring != nil && whole == all
}
