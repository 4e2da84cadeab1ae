package resp

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tidwall/redcon"

	"shoal/internal/catalog"
	"shoal/internal/pubsub"
	"shoal/internal/snapshot/online"
	"shoal/internal/topkeys"
	"shoal/internal/transport/loop"
)

// Options configure a Server. Backend and Commands are required.
type Options struct {
	Backend  Backend
	Commands *Table
	Settings *Settings    // nil: NewSettings()
	Log      *slog.Logger // nil: discarded
	// Loops has an entry for each of the Backend's executors; none stands for one. They take the sockets in turn, and
	// serve those that they can. With a nil loop, each has a goroutine.
	Loops []*loop.Loop

	Scripts     *catalog.Scripts   // nil: this server has its own
	Libraries   *catalog.Libraries // nil: this server has its own
	ScriptPeers ScriptPeers        // nil: there are none
	Users       *catalog.Users     // nil: this server has its own
	Saves       *catalog.Saves     // nil: this server has its own
	Policies    *catalog.Policies  // nil: this server has its own
	ACLFile     catalog.ACLFile    // nil: there is none

	ScriptControl ScriptControl // nil: there are no other nodes
	Nodes         NodeControl   // likewise

	Relay     Relay            // to the clients of other nodes; nil: there are none
	Shutdown  func()           // asks the program to end this node; nil: it cannot
	Sync      func() error     // writes all acknowledged data to disk; nil: there is no disk
	Saver     *online.Saver    // nil: there are no snapshots
	TopKeys   *topkeys.Cluster // nil: keys cannot be ranked
	Timelines Timelines        // nil: there is no history, and there are no events
	Conflicts Conflicts        // nil: they cannot be listed

	ConfigFile string                          // the file that the node was started with, for INFO; "" none
	Rewrite    func(changed []InfoField) error // writes parameters into it; nil: there is none
	// UsersElsewhere are the names and rules of the users that the node was started with from outside that file. A
	// later line for the same user takes precedence.
	UsersElsewhere [][]string

	HideCluster bool // present a single Redis to clients, even if the cluster is not standalone

	ResetStats func() // called by CONFIG RESETSTAT, unless nil

	Now        func() time.Time         // nil: time.Now. What commands see; deadlines are in real time
	IsLoopback func(addr net.Addr) bool // nil: loopback IP addresses and unix sockets

	ReadTimeout  time.Duration // for the rest of a started command, plus a second per 64 KiB of it; 0: 10 s
	WriteTimeout time.Duration // without progress on a write; 0: 10 s
	AuthTimeout  time.Duration // from connect or RESET to AUTH when there is a password; 0: 30 s
}

func (o *Options) fill() {
	if o.Settings == nil {
		o.Settings = NewSettings()
	}
	if o.Relay == nil {
		o.Relay = &noRelay{relay: pubsub.NewRelay(0, 0)}
	}
	if o.Scripts == nil {
		o.Scripts = catalog.NewScripts()
	}
	if o.Libraries == nil {
		o.Libraries = catalog.NewLibraries()
	}
	if o.Users == nil {
		o.Users = catalog.NewUsers(ACLCommands())
	}
	if o.Saves == nil {
		o.Saves = new(catalog.Saves)
	}
	if o.Policies == nil {
		o.Policies = new(catalog.Policies)
	}
	if o.ScriptPeers == nil {
		o.ScriptPeers = noPeers{}
	}
	if o.ScriptControl == nil {
		o.ScriptControl = noScriptControl{}
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.IsLoopback == nil {
		o.IsLoopback = isLoopback
	}
	o.Users.Attach(o.Settings, o.ACLFile, o.Now, o.Log)
	for _, d := range []struct {
		at  *time.Duration
		def time.Duration
	}{{&o.ReadTimeout, 10 * time.Second}, {&o.WriteTimeout, 10 * time.Second}, {&o.AuthTimeout, 30 * time.Second}} {
		if *d.at == 0 {
			*d.at = d.def
		}
	}
}

// Stats are the server's counters since its start.
type Stats struct {
	Connections   atomic.Int64 // accepted
	Rejected      atomic.Int64 // refused for maxclients
	Denied        atomic.Int64 // refused by protected mode
	Commands      atomic.Int64 // processed, refused ones included
	ErrorReplies  atomic.Int64
	ProtocolFails atomic.Int64 // connections closed for a protocol error
	Panics        atomic.Int64 // commands that panicked; in the RESP server that closes the connection
	BytesIn       atomic.Int64
	BytesOut      atomic.Int64
	// Reads that shared the result of the previous read in their pipeline, by whether they found the key.
	SharedHits   atomic.Int64
	SharedMisses atomic.Int64
	CutOff       atomic.Int64 // connections closed for exceeding an output buffer limit
	NotReading   atomic.Int64 // connections closed after Options.WriteTimeout
	QueryTooLong atomic.Int64 // connections closed for exceeding client-query-buffer-limit
	Abandoned    atomic.Int64 // connections whose requests were dropped; see abandonedAfter
	Stranded     atomic.Int64 // connections closed because the node could not serve
	ACL          Denials

	CrossSlotScripts ScriptRefusals
}

// Server accepts clients and runs their commands on the Backend. It owns the state that connections share.
type Server struct {
	opts    Options
	started time.Time
	ids     clientIDs

	adopted    atomic.Uint64 // sockets that were given to a loop
	lockTokens atomic.Uint64 // issued so far; see Conn.lock

	isSentinel bool

	clients      *clientRegistry
	sockets      socketConfig
	budgets      budgets
	largestValue largestValue
	access       accessControl
	broker       broker
	tracking     trackingTable
	monitors     monitors
	pause        pauseGate
	departure    departure
	dismissal    atomic.Pointer[dismissal] // nil: clients are served
	sites        siteCache
	topologies   [2]atomic.Pointer[topology] // cached, for clients without TLS and with it
	changed      changed

	machines       *machinePool
	sourceFallback sourceFallback
	clusterScripts chan struct{} // semaphore; see maxClusterScripts

	stats              Stats
	timer              commandTimer
	errorCounts        errorCounts
	blocked            atomic.Int64 // clients in a blocking command
	blockedWithTimeout atomic.Int64

	mu        sync.Mutex // guards listeners, and orders Serve with beginDrain
	listeners []*listener
}

// NewServer returns a server. Call Serve to accept clients.
func NewServer(opts Options) *Server {
	opts.fill()
	s := &Server{opts: opts, started: opts.Now(), clients: newClientRegistry(), machines: newMachinePool()}
	s.clusterScripts = make(chan struct{}, maxClusterScripts)
	s.sockets = socketConfig{
		settings: opts.Settings, stats: &s.stats, epoch: time.Now(), stop: s.clients.stop,
		readTimeout: opts.ReadTimeout, writeTimeout: opts.WriteTimeout, authTimeout: opts.AuthTimeout,
	}
	s.budgets.clients.limit, s.budgets.noAuth.limit = &opts.Settings.ClientMemory, new(atomic.Int64)
	s.budgets.noAuth.limit.Store(noAuthBudget)
	s.budgets.rows.limit = new(atomic.Int64)
	s.budgets.rows.limit.Store(rowBudget)
	pusher := &pusher{config: &s.sockets, clients: s.clients, log: opts.Log}
	s.access = accessControl{
		users: opts.Users, commands: builtinTable(), numbers: currentCatalog(),
		settings: opts.Settings, now: opts.Now, denied: &s.stats.ACL,
	}
	s.broker = broker{relay: opts.Relay, pusher: pusher, access: &s.access}
	s.tracking = trackingTable{
		relay: opts.Relay, pusher: pusher, registry: s.clients, limit: &opts.Settings.TrackedKeys,
		notices: noticeQueue{relay: opts.Relay, stop: s.clients.stop},
	}
	s.changed.configured, s.changed.shared = map[string]string{}, SharedValues{}
	s.monitors = monitors{pusher: pusher, now: opts.Now}
	opts.Libraries.Host = s
	s.timer = commandTimer{settings: opts.Settings, now: opts.Now}
	return s
}

// Backend returns the node behind the server.
func (s *Server) Backend() Backend { return s.opts.Backend }

// Settings are the values CONFIG SET changes.
func (s *Server) Settings() *Settings { return s.opts.Settings }

// Commands is the command table.
func (s *Server) Commands() *Table { return s.opts.Commands }

// Now is the server's clock.
func (s *Server) Now() time.Time { return s.opts.Now() }

// Started is when NewServer ran.
func (s *Server) Started() time.Time { return s.started }

// Stats are the live counters.
func (s *Server) Stats() *Stats { return &s.stats }

// ResetStats zeroes the counters of commands and errors, and resets those of the backend (CONFIG RESETSTAT).
func (s *Server) ResetStats() {
	for _, c := range s.opts.Commands.All() {
		c.resetStats()
	}
	s.errorCounts.reset()
	if s.opts.ResetStats != nil {
		s.opts.ResetStats()
	}
}

// Usage is a snapshot of what the RESP server holds.
type Usage struct {
	Clients, Blocked, Subscribers                      int
	Tracking, TrackedKeys, TrackedItems, TrackedPrefix int
	LargestQuery, LargestOutbox                        int64 // bytes, of one connection
	// of requests and replies under way, as maxmemory-clients counts them
	Bytes                         int64
	Scripts, Libraries, Functions int
	SlowCalls                     int
	BlockedWithTimeout            int
	Watching, WatchedKeys         int // clients with WATCH, and their distinct keys
	EvictedScripts                int64
}

// Usage examines every connection.
func (s *Server) Usage() Usage {
	h := Usage{Blocked: int(s.blocked.Load()), SlowCalls: len(s.timer.slowLog.last(-1))}
	h.Bytes = s.budgets.used() + s.sockets.outboxBytes.Load() + s.sockets.aheadPool.bytes.Load()
	h.Scripts, h.EvictedScripts = s.opts.Scripts.Count()
	h.BlockedWithTimeout = int(s.blockedWithTimeout.Load())
	h.TrackedKeys, h.TrackedItems, h.TrackedPrefix, h.Tracking = s.tracking.counts()
	for _, lib := range s.opts.Libraries.List() {
		h.Libraries++
		h.Functions += len(lib.Functions)
	}
	watched := map[string]bool{}
	for _, c := range s.clients.open() {
		h.Clients++
		h.LargestQuery = max(h.LargestQuery, c.queryLen.Load())
		if o := c.socket.outbox.Load(); o != nil {
			h.LargestOutbox = max(h.LargestOutbox, int64(o.size()))
		}
		if c.subscribed() {
			h.Subscribers++
		}
		keys := c.tx.watchedKeys()
		h.Watching += min(len(keys), 1)
		for _, k := range keys {
			watched[string(k.Key)] = true
		}
	}
	h.WatchedKeys = len(watched)
	return h
}

// ConnCount returns the number of connections.
func (s *Server) ConnCount() int { return s.clients.count() }

// Conns returns snapshots of the connections, oldest first.
func (s *Server) Conns() (infos []ConnInfo) {
	all := s.clients.all()
	slices.SortFunc(all, func(a, b *Conn) int { return cmp.Compare(a.id, b.id) })
	for _, c := range all {
		infos = append(infos, c.Info())
	}
	return infos
}

// FreeClientSlots returns how many more clients maxclients allows.
func (s *Server) FreeClientSlots() int { return int(s.opts.Settings.MaxClients.Load()) - s.ConnCount() }

// Serve accepts clients until Close, and then returns nil. It may be called for several listeners. If one of them is
// closed, the server shuts down.
func (s *Server) Serve(ln net.Listener) error {
	l := &listener{Listener: ln, server: s, stop: s.clients.stop, empty: s.clients.empty, log: s.opts.Log}
	s.mu.Lock()
	if s.clients.isDraining() {
		s.mu.Unlock()
		return errors.New("resp: server closed")
	}
	s.listeners = append(s.listeners, l)
	s.mu.Unlock()
	return redcon.Serve(l, detach, nil, redconClosed)
}

// Close stops accepting, lets running pipelines reply, and closes all connections. If ctx ends first, it closes the
// rest immediately and returns ctx's error.
func (s *Server) Close(ctx context.Context) error {
	s.beginDrain()
	select {
	case <-s.clients.empty:
		return nil
	case <-ctx.Done():
	}
	for _, c := range s.clients.all() {
		c.socket.Close()
	}
	return ctx.Err()
}

// beginDrain closes the listeners, and makes each connection end after its current pipeline.
func (s *Server) beginDrain() {
	s.mu.Lock()
	first, listeners := s.clients.beginDrain(), s.listeners
	s.mu.Unlock()
	if !first {
		return
	}
	for _, l := range listeners {
		l.Close()
	}
	for _, c := range s.clients.open() {
		c.socket.drain()
	}
}

// forget releases everything that the server holds for a connection that has ended.
func (s *Server) forget(c *Conn) {
	c.memory.close()
	s.stopPushes(c)
	if c.export.snapshot != nil {
		go c.export.closeSnapshot() // it asks another node
	}
	c.socket.openOutbox().close() // or a late invalidation would open one that is counted forever
	s.clients.remove(c)
	s.tracking.forgetTarget(c.id)
}

// stopPushes ends a client's subscriptions, tracking and monitoring.
func (s *Server) stopPushes(c *Conn) {
	s.broker.unsubscribeAll(c)
	s.tracking.set(c, nil)
	s.monitors.set(c, false)
}
