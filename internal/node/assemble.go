package node

import (
	"fmt"
	"log/slog"
	"net"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/discovery"
	"shoal/internal/member"
	"shoal/internal/snapshot/online"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// assemble creates the parts and connects them. It starts nothing, and if it fails there is nothing to close.
//
// The RESP server and the transport call parts that call them in turn. So the receivers of their calls are allocated
// first and filled in last.
func (n *Node) assemble() (requester, error) {
	var renames []resp.Rename
	for _, r := range n.opts.Renames {
		renames = append(renames, resp.Rename{From: r[0], To: r[1]})
	}
	commands, err := resp.Commands().Renamed(renames)
	if err != nil {
		return requester{}, err
	}
	back, handler, peers := new(backend), new(peerHandler), new(cluster)
	n.catalog, err = catalog.Open(n.tasks.Ctx, catalog.Config{
		Self: n.self.ID, Store: n.store, Timeout: n.opts.Timeout, PasswordAt: n.opts.PasswordAt, Log: n.log,
		Peers: peers, Broadcast: peers.broadcast, NameOf: n.book.nameOf, Commands: resp.ACLCommands(),
		Allowance:  peers.allowance,
		LearnUsers: func(entries []byte) error { return n.server.LearnUsers(entries) },
	})
	if err != nil {
		return requester{}, n.opts.unusable("%w", err)
	}

	n.executors = newExecutors(n.env, n.store, n.book)
	n.progress.position = n.executors.LogPosition
	n.transport = tcp.New(n.transportConfig(handler))
	n.book.transport = n.transport
	ask := requester{n.transport, n.world.Resolve}
	post := courier{ask: ask, ring: n.book.current.Load, via: n.executors.Via}
	n.config = newConfiguration(n.env, n.executors, n.book, post, n.settings)
	n.settings.OutOfMemory, n.settings.OutOfDisk = n.executors.OutOfMemory, n.executors.OutOfDisk
	n.settings.NodeParameters = n.config.tunables.parameters()
	n.conflicts = loadConflictLog(n.env, n.store)
	search := conflictSearch{back, peers, n.conflicts}
	snapshots, saver := newSnapshots(n.env, n.store, n.executors.Snapshots(), post)
	options := n.serverOptions(back, search, commands, saver)
	topKeys, ranked := newTopKeys(n.env, n.executors.Snapshots(), post, n.catalog.Users)
	options.TopKeys, options.Nodes = ranked, nodeControl{n.env, &n.config.peers}
	options.Timelines = timelines{n.env, post, n.timeline}
	n.server = resp.NewServer(options)
	n.config.peers.server = n.server
	n.resolver = newResolver(n.env, back, search, n.catalog)
	events := n.attachExecutors(back.LockSpans)

	members := &membership{
		env: n.env, executors: n.executors, book: n.book, ask: ask, users: n.catalog.Users,
		survivors: n.store.survivors,
	}
	restart := &restarter{env: n.env, executors: n.executors, store: n.store, progress: n.progress}
	n.bootstrapper = newBootstrapper(n.env, n.id, n.store, members, ask, n.server.JoinUsers)
	n.gossiper = &gossiper{env: n.env, book: n.book, ask: ask}
	n.prober = &prober{
		env: n.env, members: members, book: n.book, progress: n.progress, ask: ask, restart: restart,
		remember: n.bootstrapper.remember, state: discovery.NewProber(n.self, n.boot, len(n.opts.Join) > 0),
	}
	n.watcher = &watcher{env: n.env, executors: n.executors, book: n.book, transport: n.transport, server: n.server}
	n.reporter = &reporter{
		env: n.env, executors: n.executors, book: n.book, store: n.store, server: n.server, meter: events.meter,
		losses: events.losses, config: n.config, resolver: n.resolver, waitsFor: n.bootstrapper.waitingFor,
		watcher: n.watcher,
	}
	*peers = cluster{env: n.env, courier: post, book: n.book, own: n.reporter.holdings}
	peers.recoverOwn = n.executors.Recover
	settle := &settler{env: n.env, executors: n.executors, store: n.store, peers: peers, server: n.server}
	*handler = peerHandler{
		env: n.env, executors: n.executors, book: n.book, members: members, bootstrapper: n.bootstrapper,
		prober: n.prober, restart: restart, gossiper: n.gossiper, catalog: n.catalog, config: n.config,
		reporter: n.reporter, courier: post, snapshots: snapshots, settler: settle, conflicts: n.conflicts,
		topKeys: topKeys, server: n.server, timeline: n.timeline,
	}
	*back = backend{
		env: n.env, executors: n.executors, book: n.book, transport: n.transport, config: n.config,
		reporter: n.reporter,
		operator: &admin.Operator{
			Self: n.self, Membership: members, Peers: peers, Restarter: restart,
			Quorums: n.config.tunables.quorums.numbers, Configured: n.config.tunables.quorums.configured,
			Settler: admin.Settler{Map: n.book.current.Load, Ask: settle.ask},
			Now:     n.clock.Wall, Random: n.world.Random,
		},
	}
	n.watcher.sentinel = newSentinel(n.env, back, n.server, &sentinelCluster{
		env: n.env, book: n.book, peers: &n.config.peers, operator: back.operator, watcher: n.watcher,
	})
	n.reporter.switcher = newSwitcher(n.env, n.executors.SwitchRows(), back.operator)
	n.book.installed = n.reporter.switcher.Install
	return ask, nil
}

// attachExecutors connects the executors to the server, to the transport and to the parts that observe them.
func (n *Node) attachExecutors(lockSpans func() int) *observer {
	events := &observer{
		quorums: &n.config.tunables.quorums,
		env:     n.env, transport: n.transport, book: n.book, conflicts: n.conflicts,
		resolver: n.resolver, meter: &meter{server: n.server, clock: n.clock}, losses: readLosses(n.store, n.log),
	}
	configure := func(span ring.Span, own, once *slog.Logger) member.Config {
		cfg := memberConfig(n.env, span, n.store.Incarnation(), n.book.nameOf)
		cfg.Acceptor, cfg.Clock.Changed = n.id.acceptor, clockLogger(once)
		cfg.Coord.Panicked = panicLogger(own, n.server.Stats())
		cfg.Coord.Congested = func(peer ring.NodeID) bool { return n.transport.Congested(peer, span) }
		cfg.Coord.Heard = n.transport.Heard
		cfg.Coord.LockSpans = lockSpans
		cfg.Receiving = func(peer ring.NodeID) bool { return n.transport.Receiving(peer, span) }
		cfg.Strong.Sending = func(peer ring.NodeID) bool { return n.transport.Sending(peer, span) }
		cfg.Sync.Room = func(peer ring.NodeID) int { return n.transport.Room(peer, span) }
		return cfg
	}
	// Send drops a frame if its connection is gone, which onDown reports, or leaves a large row to a later sync.
	send := func(to ring.NodeID, span ring.Span, frame []byte) { n.transport.Send(to, span, frame) }
	served := clients{n.env, n.server, n.settings, n.catalog.ScriptCache, &n.config.peers.hold}
	n.executors.Attach(configure, served, events, send)
	n.progress.stop = func(err error) {
		n.executors.Refuse(err.Error())
		n.tasks.Fail(err)
	}
	return events
}

func newSettings(o *Options) *resp.Settings {
	s := resp.NewSettings()
	s.SetPassword(o.Password)
	s.MaxMemory.Store(o.MaxMemory)
	if p := resp.PolicyNamed(o.MemoryPolicy); p != nil {
		s.MemoryPolicy.Store(p)
	}
	return s
}

func (n *Node) transportConfig(h *peerHandler) tcp.Config {
	return tcp.Config{
		Listen:   func() (net.Listener, error) { return n.world.Listen(n.opts.Peer) },
		Dial:     n.world.Dial,
		Resolve:  requester{resolve: n.world.Resolve}.addresses,
		Self:     h.identity,
		Secret:   n.opts.Secret,
		Security: n.opts.TLS.Cluster,
		InSite:   n.opts.Site != "",

		AcceptSecret: n.opts.AcceptSecret,
		Certificates: n.opts.TLS.Certificates,

		IsLoopback: n.world.IsLoopback,
		Log:        n.log,
		Name:       n.book.nameOf,
		Loops:      n.executors.Loops(),
		MaxFrame:   wire.MaxFrame,
		FrameSize:  wire.FirstMessageEnd,
		Progress:   n.progress,
		Stuck:      n.executors.Stuck,
		OnFrame:    n.executors.OnFrame,
		OnUp:       h.onUp,
		OnDown:     h.onDown,
		OnRequest:  h.onRequest,
		OnGossip:   h.onGossip,
	}
}

func (n *Node) serverOptions(
	b *backend, conflicts resp.Conflicts, commands *resp.Table, saver *online.Saver,
) resp.Options {
	return resp.Options{
		Backend:     b,
		Relay:       n.executors.PubSub(),
		Scripts:     n.catalog.ScriptCache,
		Libraries:   n.catalog.Functions,
		Users:       n.catalog.Users,
		Saves:       n.catalog.Saves,
		Policies:    n.catalog.Policies,
		ACLFile:     n.opts.ACLFile,
		ScriptPeers: n.catalog,
		Commands:    commands,
		Settings:    n.settings,
		Log:         n.log,
		Loops:       n.executors.Loops(),
		Shutdown:    func() { n.tasks.Fail(resp.ErrShutdown) },
		Saver:       saver,
		Conflicts:   conflicts,
		Sync:        n.store.Sync,
		ResetStats:  b.resetStats,
		IsLoopback:  n.world.IsLoopback,
		ConfigFile:  n.opts.ConfigFile,
		Rewrite:     n.opts.Rewrite,
		HideCluster: n.opts.HideCluster || n.opts.Standalone,

		ScriptControl:  n.catalog,
		UsersElsewhere: n.opts.UsersElsewhere,
	}
}

// configureServer applies the start-up settings and users, and fits maxclients to the limit on open files.
func (n *Node) configureServer() error {
	for _, c := range n.opts.Config {
		if err := n.server.Configure(c.Name, c.Value); err != nil {
			return fmt.Errorf("%s %q: %w", c.Name, c.Value, err)
		}
	}
	if err := n.catalog.Users.Configure(n.opts.Users, n.opts.UsersAt); err != nil {
		return err
	}
	wanted := n.settings.MaxClients.Load()
	aside := n.limitSentinelClients(wanted) + n.world.filesOfThreads(len(n.executors.Loops()), wanted)
	fitClients := n.world.fitClientsBeside(aside)
	if fit := fitClients(wanted); fit < wanted { // the log line is Redis's
		n.log.Warn(fmt.Sprintf("Current maximum open files is %d. maxclients has been reduced to %d to compensate "+
			"for low ulimit. If you need higher maxclients increase 'ulimit -n'.",
			n.world.openFiles(wanted+aside), fit))
		n.settings.MaxClients.Store(fit)
	}
	n.settings.FitClients, n.settings.MemoryChanged = fitClients, n.executors.MemoryChanged
	return nil
}
