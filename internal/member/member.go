package member

import (
	"cmp"
	"slices"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/strong"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store is the member's storage. Most of its methods are documented with the state machines that use them.
type Store interface {
	coord.Store
	handoff.HintStore
	handoff.FullSyncStore
	antientropy.Rows
	antientropy.GCStore
	handoff.LeaveStore

	// Create durably creates replicas. CreateSyncing does the same for replicas that need a full sync first.
	Create(ps ...ring.Partition) error
	CreateSyncing(ps ...ring.Partition) error
	// TailMayBeLost reports whether the disk may lack the most recent writes that this node acknowledged.
	TailMayBeLost() bool
	// KeepMap and KeepAcceptor store their argument durably. They return false, and store nothing, if the disk is full.
	KeepMap(r *ring.Map) bool
	KeepAcceptor(s *ring.AcceptorState) bool
}

// Config holds the settings of all state machines. Shared settings appear once, and New copies them to each machine.
type Config struct {
	Self   ring.NodeID
	R, W   ring.Quorum // either may be ring.DefaultQuorum
	Level  ring.Level  // the highest feature level that the member proposes
	Travel wire.Travel
	// Receiving, if set, reports whether a large frame is arriving from a peer in another site.
	Receiving func(peer ring.NodeID) bool

	// Span is the part of the ring that the member serves. Unless it is all of it, the next two are required: see
	// Standing.
	Span         ring.Span
	Siblings     func() []Standing    // the latest of the node's other members
	PassProposal func(next *ring.Map) // the first member should propose a map; it may be dropped

	Coord    coord.Config
	Sync     antientropy.Config
	Compare  antientropy.CompareConfig
	Handoff  handoff.HintConfig
	FullSync handoff.FullSyncConfig
	GC       antientropy.GCConfig
	Retire   antientropy.RetireConfig
	Seal     antientropy.SealConfig
	Leave    handoff.LeaveConfig
	Frames   FramesConfig
	Clock    ClockConfig
	Moves    MovesConfig

	Strong      strong.Config
	StrongStore strong.Store // nil: the member has no strong databases

	SpaceAfter int64 // ms of free space before a full disk is used again
	AwayAfter  int64 // ms without a connection before a member is assigned no new partitions
	// Settle is how many milliseconds a member waits for the others after startup, before it proposes moves.
	Settle int64

	Acceptor ring.AcceptorState // as last stored
	Random   func() uint64      // source of jitter for proposals

	// Combined, if set, is told of each batch that StartCombined starts.
	Combined func(now int64, token uint64, ops []wire.Op)

	// ForcedRenewal, if set, is told when a fault makes a replica take a new actor ID.
	ForcedRenewal func(p ring.Partition)

	Installed func(was, now *ring.Map)        // a new ring map was installed; was is nil at startup
	Removed   func(now *ring.Map)             // a newer map does not list this member; called once
	Malformed func(from ring.NodeID, e error) // a peer's ring map or agreement message is invalid
	Failed    func(error)                     // the member cannot install the decided map
}

// Member combines the state machines of one node. The driver may query them directly, and pass them what only it knows,
// but events that concern all of them go through the Member. A Member is not safe for concurrent use.
type Member struct {
	Coord      *coord.Machine
	Syncer     *antientropy.Syncer
	Comparer   *antientropy.Comparer
	Keeper     *handoff.Keeper
	FullSyncer *handoff.FullSyncer
	Collector  *antientropy.Collector
	Retirer    *antientropy.Retirer
	Sealer     *antientropy.Sealer
	Leaver     *handoff.Leaver
	Mover      *handoff.Mover
	HomeMover  *handoff.HomeMover
	Strong     *strong.Machine // nil without Config.StrongStore

	Frames Frames
	Clock  Clock
	Roster Roster
	Moves  Moves
	Disks  Disks

	Jobs     wire.Jobs // the driver runs them
	Arrivals Arrivals

	Unsupported uint64      // messages from peers that this version does not know
	Abandoned   func(error) // if not nil, reports a page that has cut background work short

	cfg         Config
	ops         operations
	events      types.Events // as last configured
	reminders   reminders
	transfers   transfers
	store       *notifyingStore
	parts       []wire.Part // all state machines except the coordinator, in calling order
	driverParts int         // index of the first part added by AddPart
	tickedAt    int64       // when the background state machines last ticked
	droppedAt   int64       // see dropRows
	origin      Origin
	rate        rateLimit
	fences      fences
	lags        siteLags
	back        homeReturn
	maps        maps
	states      map[ring.NodeID][]uint32 // of the last header on each connection to a divided peer
	out         outbox
}

// New returns a Member without a ring map.
func New(cfg Config, store Store) *Member {
	cfg.distribute()
	m := &Member{
		Frames: Frames{cfg: cfg.Frames},
		Clock:  Clock{peers: map[ring.NodeID]offset{}},
		Roster: newRoster(cfg.Self, cfg.AwayAfter),
		Moves:  Moves{cfg: cfg.Moves, random: cfg.Random},
		cfg:    cfg,
		states: map[ring.NodeID][]uint32{},
		ops:    operations{parts: map[uint64]*batchPart{}},
	}
	m.Disks = Disks{
		self: cfg.Self, after: cfg.SpaceAfter, w: cfg.Coord.W, sloppy: !cfg.Coord.Strict,
		ringMap: m.SiteMap, isUp: m.Connected, peers: map[ring.NodeID]wire.DiskSpace{},
		rooms: map[ring.NodeID]int64{},
	}
	m.store = &notifyingStore{Store: store, disk: &m.Disks, forced: cfg.ForcedRenewal}
	background := backgroundStore{m.store, wire.SpaceScarce}
	store = background
	freeing := backgroundStore{m.store, wire.SpaceExhausted}
	m.transfers = transfers{travel: cfg.Travel, receiving: cfg.Receiving}
	m.Frames.jobs, m.Frames.reminders = &m.Jobs, &m.reminders
	m.Frames.prolong = func(now int64, from ring.NodeID, announcement wire.Message) {
		m.Coord.Step(now, from, []wire.Message{announcement})
	}
	m.Arrivals = Arrivals{
		heavy: cfg.Coord.HeavyFrom, jobs: &m.Jobs, store: store, watch: &m.store.watch, reply: m.Send,
		reminders: &m.reminders,
		prewrite:  cfg.Coord.Prewrite,
	}
	m.maps.make(&cfg)
	m.Syncer = antientropy.New(cfg.Sync, store)
	m.store.renewals, m.Syncer.Exhausted = m.Syncer, freeing.Full
	m.Syncer.TakesReports = func(peer ring.NodeID) bool { return m.Coord.Levels.Supports(peer, ring.Level4) }
	m.Comparer = antientropy.NewComparer(cfg.Compare, store)
	m.Comparer.Jobs = &m.Jobs
	m.Comparer.DurableAt = m.Syncer.DurableAt
	m.Comparer.SetLostRows = m.Syncer.SetLostRows
	m.Keeper = handoff.NewKeeper(cfg.Handoff, store)
	m.Keeper.Exhausted = freeing.Full
	m.FullSyncer = handoff.NewFullSyncer(cfg.FullSync, store, m.Syncer)
	m.FullSyncer.OnCorruptRows = m.fetchCorruptRows
	m.Syncer.OnCorruptRows = m.fetchCorruptRows
	m.Collector = antientropy.NewCollector(cfg.GC, freeing, m.Syncer)
	m.Collector.Leads = func(p ring.Partition) bool { return m.Coord.Election.Announces(p) }
	m.Syncer.Leads = func(p ring.Partition) bool { return m.Coord.Election.Leads(p) }
	m.Retirer = antientropy.NewRetirer(cfg.Retire, store, m.Syncer.PeerClocks(), m.Collector.Blocking, m.hasUnstored)
	m.Sealer = antientropy.NewSealer(cfg.Seal, sealingStore{background}, m.Syncer.PeerClocks(), m.hasUnstored)
	m.Sealer.Blocking = m.Collector.Blocking
	m.Sealer.Writing = func(p ring.Partition) bool { return m.Coord.Writing(p) }
	m.Leaver = handoff.NewLeaver(cfg.Leave, store, m.Syncer.PeerClocks(), m.Comparer.Compared)
	m.Mover = handoff.NewMover(cfg.Self, cfg.Span, cfg.Settle, store, m.Syncer, m.Leaver)
	m.HomeMover = handoff.NewHomeMover(cfg.Self, cfg.Span, store, m.Syncer)
	if cfg.StrongStore != nil {
		m.Strong = newStrong(&cfg, m)
	}
	m.ListParts()
	m.NewCoordinator(cfg.Coord, m.Syncer.InSync)
	return m
}

// hasUnstored reports whether this node may hold a write of an ended actor that no replica's clock shows.
func (m *Member) hasUnstored(p ring.Partition) bool {
	return m.Keeper.Held(p) || m.Coord.ProposesAsEndedActor(p)
}

// fetchCorruptRows requests corrupt rows that block a sync from the other owners, and from learners unless a retired
// replica is still to be compared.
func (m *Member) fetchCorruptRows(now int64, p ring.Partition, keys []wire.KeyDigest) {
	m.Comparer.Rescue(now, p, keys)
	r := m.maps.ring
	if !slices.ContainsFunc(r.Members, func(x ring.Member) bool {
		return !r.Assigned(p, x.ID) && m.Syncer.PeerHasRetired(x.ID, p)
	}) {
		m.Comparer.OnCorruptRows(p, keys)
	}
}

// ListParts sets the list of state machines, in calling order, from the Member's current fields.
func (m *Member) ListParts() {
	m.parts = []wire.Part{m.Syncer, m.Comparer, m.Keeper, m.FullSyncer, m.Collector, m.Retirer, m.Sealer, m.Leaver}
	if m.Strong != nil {
		m.parts = append(m.parts, m.Strong)
	}
	m.driverParts = len(m.parts)
}

// NewCoordinator creates the coordinator. For inSync, see coord.New.
func (m *Member) NewCoordinator(cfg coord.Config, inSync func(ring.Partition) bool) {
	cfg.Others, cfg.IsFar, cfg.PeerCannotVote = m.Syncer, m.Syncer.IsFar, m.Syncer.PeerCannotVote
	if cfg.Entries != nil {
		cfg.Entries = notifyingEntries{cfg.Entries, m.store}
	}
	m.SetCoordinator(coord.New(cfg, m.store, inSync))
	m.Coord.View.ReadFirstUnless(m.Syncer.Current)
	m.Coord.Eval.FirstLaneIf(m.Syncer.Succession.SoleFirst)
	m.Coord.Eval.SealWith(m.Sealer.Settled)
	m.Coord.Buffer.Fetch = m.Syncer.Fetch
	m.Coord.Buffer.Prepare = func(from ring.NodeID, msg *wire.Message, deliver func(now int64)) {
		m.Arrivals.prepare(from, msg, nil, deliver)
	}
}

// SetCoordinator makes c the coordinator, which the store then notifies of writes.
func (m *Member) SetCoordinator(c *coord.Machine) {
	m.Coord, m.store.writes, m.Arrivals.subject = c, c, c.Buffer.Subject
	c.Spans.Own = m.cfg.Span
}

// distribute copies the shared settings to each state machine's configuration.
func (c *Config) distribute() {
	c.Sync.Deadline = c.Coord.Timeout
	c.Coord.Self, c.Sync.Self, c.Compare.Self, c.Handoff.Self, c.FullSync.Self = c.Self, c.Self, c.Self, c.Self, c.Self
	c.GC.Self, c.Retire.Self, c.Leave.Self = c.Self, c.Self, c.Self
	c.Seal.Self, c.Seal.Incarnation = c.Self, c.Retire.Incarnation
	r, w := cmp.Or(c.R, ring.Majority), cmp.Or(c.W, ring.Majority) // until there is a map
	c.Coord.R, c.Coord.W = cmp.Or(c.Coord.R, r), cmp.Or(c.Coord.W, w)
	c.Sync.R, c.Sync.W = cmp.Or(c.Sync.R, r), cmp.Or(c.Sync.W, w)
	c.Coord.BlockBytes = min(postponedBytes, c.Frames.Bytes/2)
	heavy := c.Coord.HeavyFrom
	c.Sync.HeavyFrom, c.Compare.HeavyFrom, c.FullSync.HeavyFrom, c.Leave.HeavyFrom = heavy, heavy, heavy, heavy
	for _, t := range []*wire.Travel{
		&c.Coord.Travel, &c.Sync.Travel, &c.Compare.Travel, &c.Handoff.Travel, &c.FullSync.Travel,
	} {
		*t = c.Travel
	}
}

// AddPart adds a state machine of the driver's own, which is called after the others. It receives no ring maps.
func (m *Member) AddPart(part wire.Part) { m.parts = append(m.parts, part) }

// Up records a connection to a boot of a peer, which has announced a feature level. The first message to the peer is
// this member's ring map.
func (m *Member) Up(now int64, peer ring.NodeID, boot causal.Actor, level ring.Level) {
	m.Roster.up(peer)
	m.Coord.Levels.Set(peer, min(level, Level(m.cfg.Level, m.maps.ring))) // both ends must agree on what they use
	m.Retirer.Connected(peer, boot)
	m.Sealer.Connected(peer, boot)
	m.Coord.Grants.Connected(peer, boot)
	m.Coord.Up(peer)
	for _, part := range m.parts {
		part.Up(now, peer)
	}
	m.SendMap(peer)
}

// Down records that a peer disconnected. No state of this connection may carry over to the next.
func (m *Member) Down(now int64, peer ring.NodeID) {
	m.Clock.forget(peer)
	m.Disks.heard(peer, 0)
	m.checkClock(now)
	m.Coord.Down(now, peer)
	m.forgetSiteState(now, peer)
	for _, part := range m.parts {
		part.Down(now, peer)
	}
	m.Roster.down(now, peer)
	m.Coord.Levels.Forget(peer)
	m.Coord.Spans.Forget(peer)
	delete(m.states, peer)
	m.out.forget(peer)
	m.Frames.forget(peer)
	m.Jobs.Drop(peer)
	m.reminders.forget(peer)
	m.transfers.forget(peer)
	m.Arrivals.forget(peer)
}

// Connected reports whether a peer is connected.
func (m *Member) Connected(peer ring.NodeID) bool { return m.Roster.connected[peer] }

// Step handles the messages of a frame that Admit has accepted.
func (m *Member) Step(now int64, from ring.NodeID, items []wire.Message) {
	m.Coord.Step(now, from, items)
	m.eachPart(func(_ int, part wire.Part) { part.Step(now, from, items) })
	m.raiseFences()
	answered := false
	for i := range items {
		if items[i].Kind == wire.MsgSynced {
			answered = true
			if !m.Syncer.RequestPending(items[i].Partition, from) {
				m.Coord.Fetched(now, items[i].Partition, from)
			}
		}
		m.onControl(now, from, &items[i])
	}
	if answered && m.Syncer.Eager {
		m.Syncer.Tick(now) // send the next request now, so that startup does not wait for the timer
	}
}

// onControl handles the messages that carry no data. Admit has already adopted any ring maps.
func (m *Member) onControl(now int64, from ring.NodeID, it *wire.Message) {
	switch it.Kind {
	case wire.MsgInvalid:
		if answer, ok := it.Unsupported(); ok {
			m.Unsupported++
			m.Send(from, answer)
		}
	case wire.MsgLargeAnswer:
		m.transfers.announced(now, from, it)
	case wire.MsgSynced, wire.MsgFullSynced, wire.MsgFetched:
		m.transfers.arrived(from, it.Kind, it.ID)
	case wire.MsgMap:
		if len(it.Blob) == 0 {
			m.SendMap(from)
		}
	case wire.MsgAgree:
		msg, err := ring.DecodeAgreeMsg(it.Blob)
		if err != nil {
			m.cfg.Malformed(from, err)
			return
		}
		m.perform(now, m.maps.agree.Step(now, from, msg))
	}
}

// repairEvery is the interval, in milliseconds, at which idle background state machines tick. The coordinator ticks
// more often, because clients wait for it.
const repairEvery = 10

// Tick advances the time of the state machines.
func (m *Member) Tick(now int64) {
	m.reminders.tick(now, m.cfg.Coord.Timeout)
	for _, x := range m.transfers.due(now) {
		m.eachPart(func(_ int, part wire.Part) { part.Step(now, x.from, []wire.Message{x.announcement}) })
	}
	m.Coord.Tick(now)
	idle := now-m.tickedAt < repairEvery && now >= m.tickedAt && !m.Busy(now)
	if !idle {
		m.tickedAt = now
	}
	m.eachPart(func(i int, part wire.Part) {
		if i >= m.driverParts || !idle {
			part.Tick(now)
		}
	})
	if now-m.droppedAt >= dropRowsEvery || now < m.droppedAt {
		m.dropRows(now)
	}
	m.followSites(now)
	m.fences.tick(now)
	m.raiseFences()
	m.perform(now, m.maps.agree.Tick(now))
	if now-m.Clock.checked >= checkEvery {
		m.checkClock(now)
	}
}

// dropRowsEvery is how long, in milliseconds, the memory that commands reuse may refer to the rows of the last one.
const dropRowsEvery = 100

// dropRows keeps a deleted collection from holding its memory and its disk space until the next command.
func (m *Member) dropRows(now int64) {
	m.droppedAt = now
	m.Coord.Eval.DropRows()
	if m.Strong != nil {
		m.Strong.DropRows()
	}
}

// Busy reports whether a background state machine has work that does not wait for an answer.
func (m *Member) Busy(now int64) bool {
	return m.Comparer.Busy(now) || m.Keeper.Busy(now) || m.FullSyncer.Busy() || m.Retirer.Busy() ||
		m.Collector.Busy() || m.reminders.busy()
}

// Hurried reports whether Tick should be called often, although no operation of the coordinator may be waiting.
func (m *Member) Hurried(now int64) bool { return m.Busy(now) || m.Strong != nil && m.Strong.Busy() }

// IdleTickEvery returns the longest interval between Ticks, in ms, or 0 if the member has no such limit.
func (m *Member) IdleTickEvery() int64 {
	if m.Strong != nil && m.Strong.Active() {
		return strong.IdleTickEvery
	}
	return 0
}

// CaughtUp reports whether all of this member's replicas are in sync, so that any writes its disk lost no longer
// matter.
func (m *Member) CaughtUp() bool {
	inSync, all := m.Syncer.InSyncCount()
	return m.maps.ring != nil && inSync == all
}
