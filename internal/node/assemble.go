package node

import (
	"fmt"
	"net"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/discovery"
	"shoal/internal/snapshot/online"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/resp"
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
	n.catalog, err = catalog.Open(n.tasks.ctx, catalog.Config{
		Self: n.self.ID, Store: n.store, Timeout: n.opts.Timeout, PasswordAt: n.opts.PasswordAt, Log: n.log,
		Peers: peers, Broadcast: peers.broadcast, NameOf: n.book.nameOf, Commands: resp.ACLCommands(),
		LearnUsers: func(entries []byte) error { return n.server.LearnUsers(entries) },
	})
	if err != nil {
		return requester{}, n.opts.unusable("%w", err)
	}

	n.exec = newExecutor(n.env, n.store, n.book, n.progress, n.settings)
	n.exec.timers.stall = &stallWatch{store: n.store.Store, clock: n.clock, log: n.log}
	n.transport = tcp.New(n.transportConfig(handler))
	n.book.transport = n.transport
	ask := requester{n.transport, n.world.Resolve}
	post := courier{ask: ask, ring: n.book.current.Load, via: n.exec.via}
	n.limiter = memoryLimiter{n.exec}
	n.config = newConfiguration(n.env, n.exec, n.book, post, n.settings)
	n.settings.OutOfMemory, n.settings.NodeParameters = n.limiter.outOfMemory, n.config.tunables.parameters()
	n.settings.OutOfDisk = n.limiter.outOfDisk
	snapshots, saver := newSnapshots(n.env, n.exec, post)
	options := n.serverOptions(back, peers, commands, saver)
	topKeys, ranked := newTopKeys(n.env, n.exec, post, n.catalog.Users)
	options.TopKeys = ranked
	n.server = resp.NewServer(options)
	n.config.peers.server = n.server
	n.exec.attach(n.server, n.transport, n.catalog.ScriptCache, n.id.acceptor)
	n.resolver = newResolver(n.env, back, conflictSearch{back, peers}, n.catalog)
	n.exec.relay.conflicts.found = n.resolver.found
	n.progress.stop = n.exec.refuseAndStop

	members := &membership{env: n.env, exec: n.exec, book: n.book, ask: ask, users: n.catalog.Users}
	restart := &restarter{env: n.env, exec: n.exec, store: n.store}
	n.bootstrapper = newBootstrapper(n.env, n.id, n.store, members, ask, n.server.JoinUsers)
	n.gossiper = &gossiper{env: n.env, book: n.book, ask: ask}
	n.prober = &prober{
		env: n.env, members: members, book: n.book, progress: n.progress, ask: ask, restart: restart,
		remember: n.bootstrapper.remember, state: discovery.NewProber(n.self, n.boot, len(n.opts.Join) > 0),
	}
	n.reporter = &reporter{
		env: n.env, exec: n.exec, config: n.config, resolver: n.resolver, waitsFor: n.bootstrapper.waitingFor,
	}
	*peers = cluster{env: n.env, courier: post, book: n.book, own: n.reporter.holdings}
	peers.recoverOwn = func(q admin.RecoverRequest) error { return n.exec.recoverDatabase(q) }
	settle := &settler{env: n.env, exec: n.exec, peers: peers, server: n.server}
	*handler = peerHandler{
		env: n.env, exec: n.exec, book: n.book, members: members, bootstrapper: n.bootstrapper, prober: n.prober,
		restart: restart, gossiper: n.gossiper, catalog: n.catalog, config: n.config, reporter: n.reporter,
		courier: post, snapshots: snapshots, settler: settle, topKeys: topKeys,
	}
	*back = backend{
		env: n.env, exec: n.exec, book: n.book, transport: n.transport, config: n.config, reporter: n.reporter,
		operator: &admin.Operator{
			Self: n.self, Membership: members, Peers: peers, Restarter: restart, Quorums: n.config.tunables.quorums,
			Settler: admin.Settler{Map: n.book.current.Load, Ask: settle.ask},
			Now:     n.clock.wall, Random: n.world.Random,
		},
	}
	n.reporter.switcher = newSwitcher(n.env, n.exec, back.operator)
	n.book.installed = n.reporter.switcher.Install
	return ask, nil
}

func newSettings(o *Options) *resp.Settings {
	s := resp.NewSettings()
	s.SetPassword(o.Password)
	s.Copies.Store(int64(o.W))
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

		AcceptSecret: n.opts.AcceptSecret,
		Certificates: n.opts.TLS.Certificates,

		IsLoopback: n.world.IsLoopback,
		Log:        n.log,
		Name:       n.book.nameOf,
		Loop:       n.exec.loop,
		MaxFrame:   wire.MaxFrame,
		FrameSize:  wire.FirstMessageEnd,
		Progress:   n.progress,
		Stuck:      n.exec.timers.stall.stuck,
		OnFrame:    n.exec.onFrame,
		OnUp:       h.onUp,
		OnDown:     h.onDown,
		OnRequest:  h.onRequest,
		OnGossip:   h.onGossip,
	}
}

func (n *Node) serverOptions(b *backend, peers *cluster, commands *resp.Table, saver *online.Saver) resp.Options {
	return resp.Options{
		Backend:     b,
		Relay:       pubsubService{n.exec, &n.exec.relay},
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
		Loop:        n.exec.loop,
		Shutdown:    func() { n.tasks.fail(resp.ErrShutdown) },
		Saver:       saver,
		Conflicts:   conflictSearch{b, peers},
		Sync:        n.store.Sync,
		ResetStats:  b.resetStats,
		IsLoopback:  n.world.IsLoopback,
		ConfigFile:  n.opts.ConfigFile,
		Rewrite:     n.opts.Rewrite,
		WriterBase:  int64(n.self.ID >> 2),
		HideCluster: n.opts.HideCluster || n.opts.Standalone,

		ScriptControl: n.catalog,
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
	if fit := n.world.fitClients(wanted); fit < wanted { // the log line is Redis's
		n.log.Warn(fmt.Sprintf("Current maximum open files is %d. maxclients has been reduced to %d to compensate "+
			"for low ulimit. If you need higher maxclients increase 'ulimit -n'.", n.world.openFiles(wanted), fit))
		n.settings.MaxClients.Store(fit)
	}
	n.settings.FitClients, n.settings.MemoryChanged = n.world.fitClients, n.limiter.settingsChanged
	return nil
}
