package node

import (
	"context"
	"errors"
	"fmt"
	"net"

	"shoal/engine"
	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/executor"
	"shoal/internal/member"
	"shoal/internal/process"
	"shoal/internal/stats"
	"shoal/internal/statushttp"
	"shoal/internal/timeline"
	"shoal/internal/transport/tcp"
	"shoal/resp"
	"shoal/ring"
)

// Node is one running member. Create it with Start and stop it with Close.
type Node struct {
	env
	ready chan struct{} // closed when the node has a ring map

	settings *resp.Settings
	store    *store
	id       *identity
	progress *progressKeeper
	book     *addressBook

	executors *executor.Set
	transport *tcp.Transport
	server    *resp.Server
	catalog   *catalog.Catalog
	config    *configuration
	conflicts *conflictLog
	reporter  *reporter
	resolver  *resolver
	watcher   *watcher
	timeline  *timeline.Timeline

	bootstrapper *bootstrapper
	prober       *prober
	gossiper     *gossiper

	clients    net.Listener // nil: all clients use TLS
	tlsClients net.Listener // nil: no client uses TLS
	http       *statushttp.Server
}

// Start opens the data directory and the listeners, and runs the node. A node that has to join a cluster first becomes
// ready later: see Ready.
func Start(opts Options, world World) (*Node, error) {
	if err := opts.applyDefaults(); err != nil {
		return nil, err
	}
	n := &Node{ready: make(chan struct{}), settings: newSettings(&opts), timeline: new(timeline.Timeline)}
	clock := process.NewClock(world.Now, &n.settings.ClockOffset)
	log := timeline.Recording(opts.Log.With("node", opts.Name), &n.timeline.Events, clock.Wall)
	n.env = env{opts: &opts, world: &world, log: log, tasks: process.NewTasks(), clock: clock}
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
	from, err := n.openDataDir()
	if err != nil {
		return err
	}
	peers, err := n.assemble()
	if err != nil {
		return err
	}
	n.prober.state.RestoredAt(n.copied.Epoch)
	if m := from.ring; m != nil {
		n.catalog.Users.CatchUp = func() { fetchCatalog(n.tasks.Ctx, n.catalog, peers, m, n.book.others(m)) }
	}
	if err := n.configureServer(); err != nil {
		return err
	}
	if err := from.refuseCopy(n.tasks.Ctx, peers); err != nil {
		return err
	}
	if err := n.transport.Start(); err != nil {
		return fmt.Errorf("peer address %s: %w", n.opts.Peer, err)
	}
	if err := n.listenForClients(); err != nil {
		return err
	}
	if err := n.serveSentinel(); err != nil {
		return err
	}
	if err := n.startStatusHTTP(); err != nil {
		return err
	}
	if from.ring != nil {
		n.executors.PubSub().ExpectMembers(from.ring)
	}
	n.serveClients()
	if from.ring == nil {
		n.tasks.Spawn(func() { n.enterCluster(peers) })
	} else if err := n.begin(from.ring, true); err != nil {
		return err
	}
	n.executors.StartTimers()
	n.tasks.Spawn(n.book.keepDialing)
	n.tasks.Spawn(func() { n.store.syncPeriodically(n.tasks.Ctx, n.config.tunables.fsync) })
	n.tasks.Spawn(n.catalog.Run)
	n.tasks.Spawn(n.conflicts.keepSaving)
	return nil
}

// openDataDir opens the store and loads what the node remembers of itself and its cluster.
func (n *Node) openDataDir() (from origin, err error) {
	n.opts.Restored = n.opts.Restored || wasRolledBack(engine.Options{FS: n.world.FS, Dir: n.opts.Dir})
	if n.store, err = openStore(n.env); err != nil {
		return from, err
	}
	isolateAgain := n.opts.Isolated && n.opts.Restored
	if mark, _ := n.store.Meta(metaIsolated); mark != nil { // isolation is permanent, with or without the flag
		n.opts.Isolated = true
	}
	if n.opts.Isolated {
		if len(n.opts.Join) > 0 {
			n.log.Warn("ignoring --join: the data directory is an isolated copy", "dir", n.opts.Dir)
		}
		n.opts.Join, n.opts.Expect = nil, 0
	}
	var m *ring.Map
	if n.id, m, err = loadIdentity(n.store.Directory, n.opts, n.world.Random); err != nil {
		return from, err
	}
	if err := n.opts.checkStandalone(m); err != nil {
		return from, err
	}
	n.self, n.boot = n.opts.member(n.id.Node), uint64(n.store.Incarnation())
	n.book = loadAddressBook(n.env, n.store)
	from = origin{opts: n.opts, self: n.self.ID, ring: m, lastAddress: n.book.lastAddress(m)}
	if n.opts.Isolated {
		if from.ring, err = from.isolate(n.store, n.id, isolateAgain, n.world.Random); err != nil {
			return from, err
		}
	}
	restored := n.opts.Restored && from.ring == m // and not isolated by this boot
	if n.copied, err = loadCopyRecord(n.store, from.ring, restored); err != nil {
		return from, err
	}
	if restored && n.copied.Epoch != 0 && m.RaftDatabases() != 0 {
		n.log.Warn("the cluster had one node when the copy was taken, and may have grown since: its strong databases " +
			`wait for the other nodes or, if there are none, for "shoal strong recover --all"`)
	}
	n.progress = &progressKeeper{store: n.store, log: n.log, nameOf: n.book.nameOf}
	return from, n.progress.begin(n.store.Directory)
}

// enterCluster bootstraps or joins a cluster, however long that takes.
func (n *Node) enterCluster(peers requester) {
	m, err := n.bootstrapper.run()
	if m != nil {
		fetchCatalog(n.tasks.Ctx, n.catalog, peers, m, n.book.others(m))
		n.executors.PubSub().ExpectMembers(m)
		err = n.begin(m, false)
	}
	if err != nil {
		n.tasks.Fail(err)
	}
}

// begin starts the node's work as a member of a map that is already on disk. wasMember says that it was a member before
// this boot.
func (n *Node) begin(m *ring.Map, wasMember bool) error {
	if n.opts.allowedThreads(m) < len(n.store.Stores()) {
		return ErrFewerThreads
	}
	if err := n.store.RaiseFormat(m.Level()); err != nil {
		return err
	}
	from := member.Origin{WasMember: wasMember, Replaces: n.id.Replaces, RestoredAlone: n.copied.Epoch == m.Epoch}
	n.config.peers.hold.started(m)
	if err := n.executors.Install(m, from); err != nil {
		return err
	}
	n.book.redial()
	if err := n.gossiper.start(m, n.id.Seeds); err != nil {
		return fmt.Errorf("gossip on %s: %w", n.opts.Peer, err)
	}
	close(n.ready)
	n.log.Info("ring map loaded", "epoch", m.Epoch, "members", len(m.Members), "n", m.N)
	n.tasks.Spawn(func() { n.prober.run(n.id.Seeds) })
	n.tasks.Spawn(n.watcher.run)
	n.tasks.Spawn(func() { n.reporter.keepHistory(&n.timeline.History) })
	n.tasks.Spawn(func() { n.resolver.run(resp.NewMerger(n.server, n.tasks.Ctx.Err)) })
	return nil
}

// serveClients accepts clients. They get -LOADING until the node has a ring map.
func (n *Node) serveClients() {
	n.tasks.Spawn(func() { n.config.watch(n.tasks.Ctx, n.ready, placementGiven(n.opts), n.boot) })
	for _, ln := range []net.Listener{n.clients, n.tlsClients} {
		if ln == nil {
			continue
		}
		n.tasks.Spawn(func() {
			if err := n.server.Serve(ln); err != nil && !n.tasks.Stopping() {
				n.tasks.Fail(fmt.Errorf("client address %s: %w", ln.Addr(), err))
			}
		})
	}
}

func (n *Node) startStatusHTTP() error {
	if n.opts.HTTP == "" {
		return nil
	}
	ln, err := n.world.Listen(n.opts.HTTP)
	if err != nil {
		return fmt.Errorf("http address %s: %w", n.opts.HTTP, err)
	}
	n.http = statushttp.Serve(ln, statushttp.Options{
		Backend: httpBackend{n.reporter}, Pprof: !n.opts.NoPprof,
		Metrics: stats.NewRegistry(n.reporter.status, n.server, n.opts.TLS.Certificates),
	})
	return nil
}

// Ready is closed once the node has a ring map and serves data.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Failed receives the reason when the node must stop, for example because its join was refused.
func (n *Node) Failed() <-chan error { return n.tasks.Failed() }

// NotReady explains why the next node of a rolling restart must not be stopped yet. It is empty when the node is ready.
func (n *Node) NotReady() string { return n.reporter.notReady() }

// Refusal explains why the node refuses its clients' operations, as it does before it has a ring map. It is empty when
// the node accepts them. Like a client, it waits while the node is stalled.
func (n *Node) Refusal() string {
	if why := n.reporter.loading(); why != "" {
		return why
	}
	return n.executors.Refusal()
}

// NotServing explains why clients should use another node. It is empty when this one can complete their writes.
func (n *Node) NotServing() string { return n.reporter.notServing() }

// Status returns a snapshot of the node.
func (n *Node) Status() stats.Status { return n.reporter.status() }

// Switches describes the switches of databases that this node carries out, without asking other nodes.
func (n *Node) Switches() map[int]admin.SwitchProgress { return n.reporter.switcher.Progress() }

// Entrance admits clients that are in this process.
func (n *Node) Entrance() resp.Entrance { return resp.NewEntrance(n.server) }

// SetQuorums changes R and W on this node, as CONFIG SET does.
func (n *Node) SetQuorums(r, w ring.Quorum) error {
	_, err := n.server.RunConfig([]string{"set", "r", r.String(), "w", w.String()})
	return err
}

// ClientAddr returns the address of the plain client listener, or of the TLS listener if there is no plain one.
func (n *Node) ClientAddr() net.Addr {
	if n.clients == nil {
		return n.tlsClients.Addr()
	}
	return n.clients.Addr()
}

// Close hands over the node's partitions, stops accepting clients, lets running batches finish, and closes the
// connections and the data directory. ctx bounds the waits. Close also cleans up after a start that failed halfway.
func (n *Node) Close(ctx context.Context) error {
	var errs []error
	if n.server != nil {
		n.executors.Resign(ctx) // first, because a slow client may use up ctx
		if s := n.watcher.sentinel; s != nil {
			n.watcher.observe() // which announces the successor
			errs = append(errs, s.Close(ctx))
		}
		if n.server.Close(ctx) != nil {
			n.log.Warn("closed connections whose commands had not finished in time")
		}
		n.executors.SendPostponed()
	}
	n.tasks.Cancel()
	if n.http != nil {
		errs = append(errs, n.http.Close())
	}
	if n.server != nil {
		errs = append(errs, n.gossiper.close())
		n.transport.Close()
		n.executors.Close()
		n.tasks.Wait()
		n.executors.CloseLoops()
		n.progress.save(n.book.current.Load())
	}
	if n.store != nil {
		errs = append(errs, n.store.close())
	}
	for _, ln := range []net.Listener{n.clients, n.tlsClients} {
		if ln != nil {
			_ = ln.Close()
		}
	}
	return errors.Join(errs...)
}
