package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"shoal/coord"
	"shoal/engine"
	"shoal/internal/console"
	"shoal/internal/member"
	"shoal/internal/pubsub"
	"shoal/internal/stats"
	"shoal/internal/transport/loop"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// Node is one running member. Make it with Start and end it with Close.
type Node struct {
	opts  Options
	world World
	log   *slog.Logger
	id    identity
	kept  bool // it was a member before this start
	began began

	store     *store
	transport *tcp.Transport
	server    *resp.Server
	settings  *resp.Settings
	config    *configuration // live settings, and those of peers
	clients   net.Listener   // nil: all clients speak TLS
	console   *console.Server
	metrics   *prometheus.Registry
	rates     stats.RateMeter
	filled    atomic.Int64                   // rows that it was filled with, since its start
	since     atomic.Pointer[stats.Baseline] // what counters were at the last CONFIG RESETSTAT

	tlsClients net.Listener // nil: no clients speak TLS

	asker     asker
	directory directory
	progress  progressKeeper
	gossiper  gossiper
	entrant   entrant
	knocker   knocker
	catalog   catalog
	relay     relay
	parking   parking
	evictor   evictor

	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	ready  chan struct{} // closed when the node has a map
	failed chan error    // receives why the node cannot go on
	hurry  chan struct{} // holds a token when keepTime has something to do

	parted chan struct{} // holds a token when members may be missing

	loop    *loop.Loop // nil: there is none
	resumed []*batch   // the loop's own

	mu struct { // held for the execution of a tick, never across a wait for anything but the disk
		sync.Mutex
		ticking bool // somebody will end the tick
		inCycle bool // the loop ends its cycle
		open    bool // something was done since the last tick ended that only step has seen
		group   groupCommit
		timers  timers
		stirred bool // time is to pass often for a while: something has happened that machines follow up
		notes   notes

		demand demand

		postponeTimer  *time.Timer
		postponing     bool      // it runs, or the loop waits
		postponedUntil time.Time // until when, if it is the loop

		resigned bool // peers are told to have others coordinate
		closed   bool
		ring     *ring.Map
		*member.Member
		compared map[ring.Partition]int64 // when damage last made a partition be compared, unix ms
		lister   *coord.Lister
		listings map[uint64]*listing // by token
		expired  int64               // keys, while this node coordinated them
		batches  batches
		token    uint64 // of the last listing
		memory   memory
		frames   uint64               // sent
		slept    int64                // ms by which the clock of World.Uptime is ahead of the node's time
		knowLeft map[ring.NodeID]bool // members that know that this node has left; nil: it has not

		displaced string // why this node takes no more operations, "" when it does

		wasReady bool // see NotReady
		losses   losses
	}
}

// Start opens the folder and the listeners and begins to run. A node that joins is ready later: see Ready.
func Start(opts Options, world World) (*Node, error) {
	if err := opts.fill(); err != nil {
		return nil, err
	}
	n := &Node{
		opts: opts, world: world, began: begin(world), log: opts.Log.With("node", opts.Name),
		ready:  make(chan struct{}),
		failed: make(chan error, 1), hurry: make(chan struct{}, 1), parted: make(chan struct{}, 1),
	}
	n.gossiper.n = n
	n.catalog = catalog{n: n, scripts: resp.NewScripts(), libraries: resp.NewLibraries(), users: resp.NewUsers()}
	n.evictor = evictor{n: n, overfull: make(chan struct{}, 1), shorts: map[ring.NodeID]bool{}}
	n.parking = parking{batches: &n.mu.batches, now: n.now, parked: map[uint64]*parked{}}
	n.knocker = knocker{
		n: n, under: map[ring.NodeID]bool{}, taken: map[ring.NodeID]time.Time{}, told: map[ring.NodeID]bool{},
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	if err := n.start(); err != nil {
		_ = n.Close(context.Background())
		return nil, err
	}
	return n, nil
}

func (n *Node) start() error {
	if err := n.world.checkFiles(); err != nil {
		return err
	}
	n.makeSettings()
	if n.opts.Isolated {
		n.opts.Join, n.opts.Expect = nil, 0
	}
	n.opts.Restored = n.opts.Restored || wasRolledBack(engine.Options{FS: n.world.FS, Dir: n.opts.Dir})
	if err := n.openStore(); err != nil {
		return err
	}
	m, err := n.recover()
	if err != nil {
		return err
	}
	n.kept = m != nil
	n.directory = directory{self: n.member(), store: n.store, log: n.log, changed: func() {
		wake(n.parted)
		wake(n.hurry)
	}}
	n.directory.recover()
	from := origin{opts: &n.opts, self: n.id.Node, ring: m, lastAddress: n.directory.lastAddress(m)}
	if n.opts.Isolated {
		if m, err = from.isolate(n.store, &n.id, n.world.Random); err != nil {
			return err
		}
		from.ring = m
	}
	n.progress = progressKeeper{store: n.store, log: n.log, nameOf: n.directory.nameOf, stop: func(err error) {
		n.tick(func(int64) { n.mu.displaced = err.Error() })
		n.fail(err)
	}}
	if err := n.progress.begin(n.store.Store); err != nil {
		return err
	}
	n.mu.losses = readLosses(n.store, n.log)
	if err := errors.Join(n.catalog.recoverLibraries(), n.catalog.recoverUsers()); err != nil {
		return err
	}
	n.makeMachines()
	if !n.opts.NoLoop {
		n.loop = loop.New(n.endCycle)
	}
	if err := n.makeServer(); err != nil {
		return err
	}
	n.transport = tcp.New(n.transportConfig())
	n.asker = asker{transport: n.transport, resolve: n.world.Resolve}
	n.directory.remote = n.transport.Remote
	if err := from.refuseCopy(n.ctx, &n.asker); err != nil {
		return err
	}
	if err := n.transport.Start(); err != nil {
		return fmt.Errorf("peer address %s: %w", n.opts.Peer, err)
	}
	if err := n.listenForClients(); err != nil {
		return err
	}
	n.metrics = stats.NewRegistry(n.Status, n.server, n.opts.TLS.Certificates)
	if err := n.startConsole(); err != nil {
		return err
	}
	n.serveClients()
	if m == nil {
		n.spawn(n.entrant.enter)
	} else if err := n.install(m); err != nil {
		return err
	}
	n.spawn(n.keepTime)
	n.spawn(n.syncs)
	n.spawn(n.evictor.run)
	n.spawn(n.knocker.run)
	n.spawn(n.catalog.run)
	return nil
}

func (n *Node) spawn(f func()) {
	n.wg.Add(1)
	go func() {
		defer n.wg.Done()
		f()
	}()
}

func (n *Node) makeMachines() {
	n.mu.Member, n.mu.compared = member.New(n.memberConfig(), n.store), map[ring.Partition]int64{}
	n.mu.lister = coord.NewLister(coord.ListConfig{
		Self: n.id.Node, R: n.opts.R, Timeout: n.opts.Timeout.Milliseconds(),
		Hedge:   max(1, n.opts.Timeout.Milliseconds()/10),
		MaxRows: listRows, MaxBytes: listBytes,
	}, n.store, n.mu.Syncer.InSync)
	n.relay = relay{n: n, topics: pubsub.NewRelay(n.id.Node), told: map[uint64]chan struct{}{}}
	n.parking.waiters = coord.NewWaiters(n.id.Node, n.store.Look, n.mu.Coord.View.First)
	n.parking.coord = n.mu.Coord
	for _, part := range []wire.Part{n.mu.lister, n.relay.topics, n.parking.waiters} {
		n.mu.Join(part)
	}
	n.evictor.rememberUses()
	n.entrant = entrant{
		n: n, founding: ring.NewBootstrap(n.member(), n.opts.Expect, n.opts.N), alone: len(n.id.Seeds) == 0,
		remembered: map[ring.NodeID]seeker{},
	}
	n.mu.listings = map[uint64]*listing{}
	n.readUptime(n.now())
	n.mu.Clock.Drift(n.now(), n.wall()-n.now())
}

// Ready is closed once the node has a ring map and serves data.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Failed receives the reason when the node cannot go on, for instance because its join was refused.
func (n *Node) Failed() <-chan error { return n.failed }

func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// settled reports whether nothing is being agreed on or caught up with. The lock is held.
func (n *Node) settled() bool {
	whole, all := n.mu.Syncer.InSyncCount()
	return n.mu.ring != nil && whole == all && n.mu.ring.Next == nil && !n.mu.Leaver.Busy()
}

// maintain does the engine's background work in small pieces, notes when a lost tail has been made good, and reports
// whether there is more to do.
func (n *Node) maintain() (more bool) {
	more, err := n.store.Maintain(maintainRows)
	if err != nil {
		n.log.Error("background work of the store failed", "err", err)
	}
	if n.mu.ring == nil {
		return more
	}
	n.compareDamaged()
	if !n.store.TailMayBeLost() {
		return more
	}
	if n.mu.CaughtUp() {
		if err := n.store.TailRestored(); err != nil && !errors.Is(err, engine.ErrFull) { // then it stays in doubt
			n.fatal(err)
		}
	}
	return more
}

// fatal: the disk does not keep what it was given. Going on could acknowledge what is not there.
func (n *Node) fatal(err error) {
	n.log.Error("the disk failed: stopping", "err", err)
	if n.opts.OnFatal != nil {
		n.opts.OnFatal(err)
	}
	n.fail(fmt.Errorf("the disk failed: %w", err))
}

// Close drains and stops: no new clients, running batches end, then connections and folder are closed. ctx bounds the
// drain.
func (n *Node) Close(ctx context.Context) error {
	var errs []error
	if n.server != nil {
		errs = append(errs, n.server.Close(ctx))
		n.resign(ctx)
		n.sendPostponed()
	}
	n.cancel()
	if n.console != nil {
		errs = append(errs, n.console.Close())
	}
	errs = append(errs, n.gossiper.close())
	if n.transport != nil {
		n.transport.Close()
	}
	n.abandon()
	n.wg.Wait()
	n.loop.Close()
	if n.store != nil {
		n.progress.save(n.directory.shown.Load())
		errs = append(errs, n.store.Close())
	}
	for _, ln := range []net.Listener{n.clients, n.tlsClients} {
		if ln != nil {
			_ = ln.Close()
		}
	}
	return errors.Join(errs...)
}

// resign has the peers turn to other coordinators, and answers for a moment what they have forwarded already: a write
// whose answer is cut off can only end -UNCERTAIN.
func (n *Node) resign(ctx context.Context) {
	told := false
	n.tick(func(int64) {
		n.mu.Coord.Leases.Resign()
		n.mu.resigned = true
		told = n.tellHeader()
	})
	if told {
		select {
		case <-ctx.Done():
		case <-time.After(n.opts.Timeout / 10):
		}
	}
}

// abandon answers all that is under way. There are no more ticks that could, and connections end when they have their
// answers.
func (n *Node) abandon() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.closed = true
	if n.mu.postponeTimer != nil {
		n.mu.postponeTimer.Stop()
	}
	n.mu.batches.abandon()
	for token, known := range n.relay.told {
		close(known)
		delete(n.relay.told, token)
	}
	n.parking.takeRan()
	n.parking.wake()
	n.tellLoop()
}
