package executor

import (
	"cmp"
	"log/slog"
	"sync"
	"sync/atomic"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/internal/process"
	"shoal/internal/transport/loop"
	"shoal/ring"
)

// Executor runs a member's state machines on a store, in ticks, for one span of the ring.
// Its methods are safe for concurrent use.
type Executor struct {
	// These fields do not change after attach, and are safe to use without the lock.
	env
	loop     *loop.Loop // nil: every connection has its own goroutine
	clients  Clients
	observer Observer
	stall    stallWatch
	long     longRuns
	fsyncer  fsyncer
	exchange exchange

	// mu guards the fields below. Its holder never waits for anything but the disk.
	mu      sync.Mutex
	member  *member.Member
	store   *store
	service service
	batches batches
	inbox   frameBuffer
	disk    diskWaits

	ticks     tickState
	timers    timers
	postponed postponed
	demand    demand

	scans   scans
	relay   relay
	blocked blockedClients
	evictor evictor
	repairs repairLog
	jobs    jobRunner
}

// env is what all parts of an Executor share. It does not change.
type env struct {
	opts *Config
	log  *slog.Logger
	// nodeLog is for what every executor notices. Only that of the first writes anything.
	nodeLog *slog.Logger
	tasks   *process.Tasks
	clock   *process.Clock
	self    ring.Member

	span  ring.Span
	board *board
	entry *entry // its own
}

// service says whether the node takes operations.
type service struct {
	refusal string // why it refuses them; "" if it does not
	closed  bool   // no more ticks will end
	// leftKnownBy holds the members that know that this node has left the cluster; nil until it has.
	leftKnownBy   map[ring.NodeID]bool
	homeReachedAt int64 // see followTakeover
	// takeover mirrors coord.Machine.Takeover. Unlike the other fields, it may be read without the lock.
	takeover atomic.Pointer[string]
}

func newExecutor(e env, s *engine.Store) *Executor {
	x := &Executor{env: e}
	x.store = &store{Store: s, MapStore: e.opts.Maps, log: e.log}
	x.stall.store, x.stall.clock, x.stall.log = s, e.clock, e.log
	x.fsyncer.init()
	x.timers.hurry = make(chan struct{}, 1)
	if !e.opts.NoLoop {
		x.loop = loop.New(x.endCycle)
	}
	x.entry.mail.loop = x.loop
	e.entry.position.Store(s.LogPosition())
	return x
}

// attach is Set.Attach for one executor, which adds what concerns itself to cfg.
func (x *Executor) attach(
	cfg member.Config, clients Clients, observer Observer, send func(ring.NodeID, ring.Span, []byte),
) {
	x.clients, x.observer = clients, observer
	x.long.evaluator = clients.NewEvaluator(x.board.topics, x.evictor.scriptShortage)
	m := x.newMember(cfg, send)
	x.member = m
	m.Coord.Remote.OnHome = x.ticks.prefixes.count
	x.evictor = newEvictor(x.env, m, x.store, &x.batches, clients)
	x.attachDisk(&cfg)
	x.scans = newScans(&cfg, x.store, m.Syncer.InSync)
	x.relay = relay{
		env: x.env, member: m, store: x.store, clients: clients,
		part: topicsPart{topics: x.board.topics}, conflicts: newConflictWatch(x.env, m, x.store, observer),
	}
	x.blocked = newBlockedClients(x.env, m, x.store, &x.batches)
	x.repairs = newRepairLog(x.env, m, x.store, observer)
	x.jobs = jobRunner{env: x.env, member: m, tick: x.tick, running: &x.long.running}
	m.AddPart(x.scans.lister)
	if x.span.IsFirst() {
		m.AddPart(&x.relay.part)
	}
	m.AddPart(x.blocked.waiters)
	m.AddPart(x.blocked.fsyncs)
	x.store.written, x.store.ringMap = x.blocked.waiters.Changed, m.Map
	x.store.changes.tracked, x.store.changes.writer = clients.Tracks, m.Writer
	x.evictor.configure(x.clock.Now())
	x.configureMember(x.clock.Now())
	x.readUptime(x.clock.Now())
	m.Drift(x.clock.Now(), x.clock.Wall()-x.clock.Now())
}

func (x *Executor) newMember(cfg member.Config, send func(ring.NodeID, ring.Span, []byte)) *member.Member {
	cfg.Span, cfg.Siblings = x.span, x.board.standings
	cfg.PassProposal = func(next *ring.Map) { x.board.entries[0].mail.post(func(m *mail) { m.proposal = next }) }
	cfg.Installed, cfg.Removed, cfg.ForcedRenewal = x.onInstalled, x.onRemoved, x.store.logForcedRenewal
	cfg.Coord.Scripts, cfg.Coord.Keys, cfg.Coord.LongRuns = x.long.evaluator, x.store, maxLongRuns(x.span.Of())
	cfg.Coord.Prewrite, cfg.Coord.Miscounts = x.store.Prewrite, x.store.Holes.Miscounts
	cfg.Coord.Entries, cfg.Coord.Fits, cfg.Coord.Claim = x.store, x.store.Fits, x.claimRoom
	cfg.StrongStore = strongStore{x.store}
	cfg.Frames.Emit = func(to ring.NodeID, span ring.Span, frame []byte) {
		x.ticks.framesSent++
		send(to, cmp.Or(span, x.span), frame)
	}
	return member.New(cfg, x.store)
}

// attachDisk starts the loader, and has the member use it.
func (x *Executor) attachDisk(cfg *member.Config) {
	x.disk = diskWaits{
		member: x.member, batches: &x.batches, service: &x.service,
		maxWait:  diskWaitTimeouts * x.opts.Timeout.Milliseconds(),
		fullSync: cfg.FullSync, syncEntries: cfg.Sync.MaxEntries, heavy: cfg.Coord.HeavyFrom,
		spare: new(engine.Wait), peers: map[ring.NodeID]*peerBacklog{},
	}
	x.disk.loader = x.store.StartLoader(func() {
		if x.loop.Running() { // it resumes them in endCycle, and need not compete for the lock
			x.loop.Kick()
		} else {
			x.tick(x.disk.resume)
		}
	})
	x.member.Coord.Disk.Use(engine.NewMisses(x.disk.loader, func(miss uint64, failed bool) {
		x.member.Coord.Disk.Loaded(x.disk.now, miss, failed)
	}))
	x.member.UseLoader(memberLoader{&x.disk})
}

// locked runs f under the lock, outside any tick. f must not produce frames or results, because nothing would send
// them.
func (x *Executor) locked(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f()
}
