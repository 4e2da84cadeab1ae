package node

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"shoal/engine"
	"shoal/internal/catalog"
	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/pubsub"
	"shoal/internal/transport/loop"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// executor runs the member's state machines on the store, in ticks. It is the only part that takes its lock.
type executor struct {
	// These fields do not change after attach, and are safe to use without the lock.
	env
	loop      *loop.Loop // nil: every connection has its own goroutine
	server    *resp.Server
	transport *tcp.Transport
	book      *addressBook
	progress  *progressKeeper
	meter     meter
	long      longScripts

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

// service says whether the node takes operations.
type service struct {
	refusal string // why it refuses them; "" if it does not
	closed  bool   // no more ticks will end
	// leftKnownBy holds the members that know that this node has left the cluster; nil until it has.
	leftKnownBy map[ring.NodeID]bool
}

// newExecutor returns an executor that the RESP server and the transport can be built on. It cannot run until attach.
func newExecutor(e env, s *store, book *addressBook, progress *progressKeeper, settings *resp.Settings) *executor {
	x := &executor{env: e, store: s, book: book, progress: progress}
	x.timers.hurry = make(chan struct{}, 1)
	x.evictor = newEvictor(e, s, &x.batches, settings)
	if !e.opts.NoLoop {
		x.loop = loop.New(x.endCycle)
	}
	book.changed = func() { wake(x.timers.hurry) }
	return x
}

// attach connects the executor to its outputs and creates the state machines.
func (x *executor) attach(
	server *resp.Server, t *tcp.Transport, scripts *catalog.Scripts, acceptor ring.AcceptorState,
) {
	x.server, x.transport = server, t
	x.meter.server, x.meter.clock = server, x.clock

	cfg := memberConfig(x.env, x.store.Incarnation(), x.book.nameOf)
	cfg.Acceptor, cfg.Installed, cfg.Removed = acceptor, x.onInstalled, x.onRemoved
	topics := pubsub.NewRelay(x.self.ID, x.boot)
	evaluator := newEvaluator(x.env, server, scripts, x.evictor.scriptShortage)
	evaluator.Server = server.ForHurriedScripts(topics)
	cfg.Coord.Scripts, cfg.Coord.Keys = evaluator, x.store
	cfg.Coord.LongRuns, x.long.evaluator = maxLongRuns(), evaluator
	cfg.StrongStore = strongStore{x.store}
	cfg.Coord.Prewrite, cfg.Coord.Miscounts = x.store.Prewrite, x.store.Holes.Miscounts
	cfg.Coord.Panicked = panicLogger(x.log, server.Stats())
	// Send drops a frame if its connection is gone, which onDown reports, or leaves a large row to a later sync.
	cfg.Frames.Emit = func(to ring.NodeID, frame []byte) {
		x.ticks.framesSent++
		t.Send(to, frame)
	}
	m := member.New(cfg, x.store)
	x.member, x.evictor.member = m, m
	x.evictor.execute, x.evictor.view.strongRows = x.disk.execute, m.Strong.Rows

	x.disk = diskWaits{
		member: m, batches: &x.batches, service: &x.service, maxWait: diskWaitTimeouts * x.opts.Timeout.Milliseconds(),
		spare: new(engine.Wait), peers: map[ring.NodeID]*peerBacklog{},
	}
	x.disk.loader = x.store.StartLoader(func() {
		if x.loop.Running() { // it resumes them in endCycle, and need not compete for the lock
			x.loop.Kick()
		} else {
			x.tick(x.disk.resume)
		}
	})
	m.Coord.Disk.Use(engine.NewMisses(x.disk.loader, func(miss uint64, failed bool) {
		m.Coord.Disk.Loaded(x.disk.now, miss, failed)
	}))
	m.Strong.UseLoader(strongLoader{&x.disk})
	x.scans = newScans(x.env, x.store, m.Syncer.InSync)
	x.relay = relay{
		env: x.env, member: m, store: x.store, server: server,
		topics: topics, barriers: map[uint64]chan struct{}{}, conflicts: newConflictWatch(x.env, m, x.store),
	}
	x.blocked = blockedClients{
		waiters: newWaiters(x.self.ID, m, x.store),
		member:  m, batches: &x.batches, clock: x.clock, byID: map[uint64]*blockedClient{},
	}
	x.repairs = newRepairLog(x.env, m, x.store)
	x.jobs = jobRunner{env: x.env, member: m, tick: x.tick, running: &x.long.running}
	x.jobs.malformed = func(from ring.NodeID, err error) {
		x.log.Error("dropped a malformed frame from a peer", "peer", x.book.nameOf(from), "err", err)
	}
	x.blocked.fsyncs = newDurability(x.env, m, x.store, server.Settings())
	for _, part := range []wire.Part{x.scans.lister, x.relay.topics, x.blocked.waiters, x.blocked.fsyncs} {
		m.AddPart(part)
	}
	x.store.written, x.store.ringMap = x.blocked.waiters.Changed, m.Map
	x.store.changes.tracked = server.Tracks
	x.store.changes.writer = func() int64 { return cmp.Or(m.Coord.Eval.Writer(), m.Strong.Writer()) }
	x.evictor.configure(x.clock.now())
	x.readUptime(x.clock.now())
	m.Drift(x.clock.now(), x.clock.wall()-x.clock.now())
}

// locked runs f under the lock, outside any tick. f must not produce frames or results, because nothing would send
// them.
func (x *executor) locked(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f()
}

// ringMap returns the agreed ring map; nil until the node has one.
func (x *executor) ringMap() *ring.Map {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.member.Map()
}

// live reports whether a member is this node or connected to it.
func (x *executor) live(id ring.NodeID) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return id == x.self.ID || x.member.Connected(id)
}

// via returns the connected peer through which another node is reached, which may be that node; 0 if there is none.
func (x *executor) via(id ring.NodeID) ring.NodeID {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.relay.topics.Via(id)
}

// members returns the members of the ring map, if there is one. The lock is held.
func (x *executor) members() []ring.Member {
	if m := x.member.Map(); m != nil {
		return m.Members
	}
	return nil
}

// install gives the member its first ring map of this boot.
func (x *executor) install(m *ring.Map, origin member.Origin) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.store.RaiseFormat(m.Level()); err != nil {
		return err
	}
	return x.member.Start(x.clock.now(), m, origin)
}

// onInstalled passes on a ring map that the member has installed. The lock is held.
func (x *executor) onInstalled(was, m *ring.Map) {
	x.transport.RequireLevel(m.Level())
	x.scans.lister.Install(m)
	x.evictor.install(m)
	x.blocked.waiters.Install(m)
	x.book.install(m)
	x.timers.stirred = true
	if was != nil {
		x.log.Info("ring map changed", "epoch", m.Epoch, "members", len(m.Members), "moving", m.Moving())
	}
	if was != nil && m.Level() > was.Level() {
		x.log.Info("all members support a higher feature level; older releases can no longer run in this cluster",
			"level", m.Level())
	}
}

// onRemoved handles a ring map that no longer lists this node. The lock is held.
func (x *executor) onRemoved(m *ring.Map) {
	if self, _ := x.member.Map().Member(x.self.ID); self.State != ring.Leaving {
		x.tasks.fail(member.RemovalError(m, self))
		return
	}
	x.service.refusal, x.service.leftKnownBy = "this node has left the cluster", map[ring.NodeID]bool{}
	x.log.Info("the ring map no longer lists this node", "epoch", m.Epoch)
}

func (x *executor) peerUp(peer tcp.Identity) {
	x.tick(func(now int64) {
		x.timers.stirred = true
		x.evictor.budget.Invalidate()
		x.relay.topics.Connected(peer.Node, peer.Incarnation)
		x.member.Up(now, peer.Node, causal.Actor(peer.Incarnation), peer.Level())
	})
}

func (x *executor) peerDown(peer ring.NodeID) {
	x.tick(func(now int64) {
		x.timers.stirred = true
		wake(x.book.recheck)
		x.evictor.peerDown(now, peer)
		x.disk.disconnected(peer)
		x.member.Down(now, peer)
		x.relay.checkCoverage()
	})
}

// onFrame handles a peer's frame. Frames that arrived together share a tick, which the last of them ends, or peerDown
// if the connection breaks first.
func (x *executor) onFrame(from ring.NodeID, incarnation uint64, frame []byte, more bool) {
	arrived := false
	handle := func(now int64) {
		if boot := causal.Actor(incarnation); x.member.Fenced(boot) || x.jobs.deferHeavy(now, from, boot, frame) {
			return
		}
		h, msgs, err := x.inbox.take(frame)
		if err != nil {
			x.jobs.malformed(from, err)
			return
		}
		x.member.OnHeader(now, from, h, len(frame) <= tcp.FragmentSize)
		x.evictor.onFrame(now, from, h, msgs)
		if h.State&wire.StateBusy != 0 {
			x.demand.peerIsBusy(now)
		}
		before := x.relay.topics.Stats.Arrived
		if x.member.Admit(now, from, h.Epoch, msgs) {
			f := peerFrame{from: from, boot: causal.Actor(incarnation), epoch: h.Epoch, bytes: frame}
			x.member.Step(now, from, x.disk.setAside(now, f, msgs))
		} else { // pub/sub does not depend on the ring map, and its streams must have no gaps
			x.relay.topics.Step(now, from, msgs)
		}
		arrived = x.relay.topics.Stats.Arrived != before
		x.relay.applyEventSetting()
	}
	if more {
		x.step(handle)
	} else {
		x.tick(handle)
	}
	if arrived {
		x.deliverMessages()
	}
}

// deliverMessages passes other nodes' pub/sub messages to the local subscribers, outside the executor's lock.
func (x *executor) deliverMessages() {
	x.relay.delivering.Lock()
	defer x.relay.delivering.Unlock()
	var messages []pubsub.Message
	x.locked(func() { messages = x.relay.topics.Arrived() })
	for _, m := range messages {
		x.server.Deliver(m)
	}
}

// refuseAndStop fails all further operations and has the node stop.
func (x *executor) refuseAndStop(err error) {
	x.tick(func(int64) { x.service.refusal = err.Error() })
	x.tasks.fail(err)
}

// resign hands this node's partitions to other coordinators. It then briefly keeps answering what peers have already
// forwarded, because a write whose reply is lost can only end in -UNCERTAIN.
func (x *executor) resign(ctx context.Context) {
	alone := false
	x.tick(func(now int64) {
		x.member.Resign(now)
		alone = !slices.ContainsFunc(x.members(), func(peer ring.Member) bool { return x.member.Connected(peer.ID) })
	})
	if !alone {
		x.awaitHandover(ctx)
		select {
		case <-ctx.Done():
		case <-time.After(x.opts.Timeout / 10):
		}
	}
}

// handoverTimeouts bounds, in Timeouts, how long a stopping node waits for its work to end and its peers to notice.
const handoverTimeouts = 3

// awaitHandover waits until the peers have taken over. It stops the long-running scripts, so that the nodes that
// forwarded them can turn to other owners.
func (x *executor) awaitHandover(ctx context.Context) {
	for until := time.Now().Add(handoverTimeouts * x.opts.Timeout); ctx.Err() == nil && time.Now().Before(until); {
		done := false
		x.locked(func() {
			m := x.member
			done = m.Coord.Long.Stop() == 0 && m.Coord.Election.HandedOver() && m.Strong.HandedOver()
		})
		if done {
			return
		}
		x.tasks.sleep(voidCheckEvery)
	}
}

// abandon fails all operations in progress. No tick could finish them any more, and a connection closes only once it
// has its replies.
func (x *executor) abandon() {
	defer x.disk.loader.Close() // after the lock is released
	x.mu.Lock()
	defer x.mu.Unlock()
	x.service.closed = true
	if x.postponed.timer != nil {
		x.postponed.timer.Stop()
	}
	x.batches.abandon()
	x.relay.releaseAll()
	x.blocked.collectFinished()
	x.blocked.wake()
	x.kickLoop()
}
