package resp

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tidwall/redcon"

	"shoal/internal/pubsub"
	"shoal/internal/transport/loop"
)

// Options configure a Server. Backend and Commands are required.
type Options struct {
	Backend  Backend
	Commands *Table
	Settings *Settings    // nil: NewSettings()
	Log      *slog.Logger // nil: discarded
	Loop     *loop.Loop   // serves the sockets that it can, if the Backend is a Starter; nil: each has a goroutine

	Scripts     *Scripts    // nil: this server has its own
	Libraries   *Libraries  // nil: this server has its own
	ScriptPeers ScriptPeers // nil: there are none
	Users       *Users      // nil: this server has its own
	ACLFile     ACLFile     // nil: there is none

	Relay    Relay        // to the clients of other nodes; nil: there are none
	Shutdown func()       // asks the program to end this node; nil: it cannot
	Sync     func() error // puts all that this node has acknowledged on its disk; nil: it has none

	ConfigFile string                          // the file that the node was started with, for INFO; "" none
	Rewrite    func(changed []InfoField) error // writes parameters into it; nil: there is none

	ResetStats func() // is told of CONFIG RESETSTAT; nil: nobody is

	Now        func() time.Time         // nil: time.Now. What commands see; deadlines are in real time
	IsLoopback func(addr net.Addr) bool // nil: loopback IP addresses and unix sockets

	ReadTimeout  time.Duration // for the rest of a started command, plus a second per 64 KiB of it; 0: 10 s
	WriteTimeout time.Duration // without progress on a write; 0: 10 s
	AuthTimeout  time.Duration // from connect to AUTH when there is a password; 0: 30 s
}

func (o *Options) fill() {
	if o.Settings == nil {
		o.Settings = NewSettings()
	}
	if _, ok := o.Backend.(Starter); !ok {
		o.Loop = nil
	}
	if o.Relay == nil {
		o.Relay = &noRelay{relay: pubsub.NewRelay(0)}
	}
	if o.Scripts == nil {
		o.Scripts = NewScripts()
	}
	if o.Libraries == nil {
		o.Libraries = NewLibraries()
	}
	if o.Users == nil {
		o.Users = NewUsers()
	}
	if o.ScriptPeers == nil {
		o.ScriptPeers = noPeers{}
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
	o.Users.settings, o.Users.file, o.Users.now, o.Users.log = o.Settings, o.ACLFile, o.Now, o.Log
	for _, d := range []struct {
		at  *time.Duration
		def time.Duration
	}{{&o.ReadTimeout, 10 * time.Second}, {&o.WriteTimeout, 10 * time.Second}, {&o.AuthTimeout, 30 * time.Second}} {
		if *d.at == 0 {
			*d.at = d.def
		}
	}
}

// Stats count what the server did since its start.
type Stats struct {
	Connections   atomic.Int64 // accepted
	Rejected      atomic.Int64 // refused for maxclients
	Denied        atomic.Int64 // refused by protected mode
	Commands      atomic.Int64 // processed, refused ones included
	ErrorReplies  atomic.Int64
	ProtocolFails atomic.Int64 // connections closed for a protocol error
	Panics        atomic.Int64 // commands that panicked: in the front door that ends their connection
	BytesIn       atomic.Int64
	BytesOut      atomic.Int64
	// reads of a key that were answered with the result of the read before them in their pipeline
	SharedHits   atomic.Int64
	SharedMisses atomic.Int64 // ... and found none
	CutOff       atomic.Int64 // connections closed since they did not take what is in their feeds
}

// Server is the front door: it accepts clients, guards what they send and runs their commands on the Backend.
type Server struct {
	opts      Options
	started   time.Time
	epoch     time.Time // when the stopwatch was started, in real time
	nextID    atomic.Int64
	stats     Stats
	largest   largest
	budget    budget                      // of clients
	strangers budget                      // of who has not said the password
	shown     [2]atomic.Pointer[topology] // the last that was asked for, without TLS and with it
	paused    atomic.Pointer[pause]
	departure departure
	topics    topics
	tracking  tracking
	monitors  monitors
	slowLog   slowLog
	aclLog    aclLog
	latency   latencyLog
	failures  errorCounts
	changed   changed
	fed       atomic.Int64 // bytes that wait in feeds
	blocked   atomic.Int64 // clients whose commands wait
	timed     atomic.Int64 // blocked clients that have a timeout

	mu struct {
		sync.Mutex
		conns    map[int64]*Conn
		doors    []*doorListener
		draining bool
	}
	empty chan struct{} // closed when draining and no connection is left
	stop  chan struct{} // closed when draining begins
}

// NewServer makes a server that serves nothing yet.
func NewServer(opts Options) *Server {
	opts.fill()
	s := &Server{
		opts: opts, started: opts.Now(), epoch: time.Now(), empty: make(chan struct{}), stop: make(chan struct{}),
	}
	s.mu.conns = make(map[int64]*Conn)
	s.budget.limit, s.strangers.limit = &opts.Settings.ClientMemory, new(atomic.Int64)
	s.strangers.limit.Store(strangersShare)
	return s
}

// Backend is the node behind the door.
func (s *Server) Backend() Backend { return s.opts.Backend }

// Settings are the values CONFIG SET changes.
func (s *Server) Settings() *Settings { return s.opts.Settings }

// Commands is the command table.
func (s *Server) Commands() *Table { return s.opts.Commands }

// Now is the server's clock.
func (s *Server) Now() time.Time { return s.opts.Now() }

// stopwatch is the real time since the server was made. It costs half of a time.Now.
func (s *Server) stopwatch() time.Duration { return time.Since(s.epoch) }

// Started is when NewServer ran.
func (s *Server) Started() time.Time { return s.started }

// Stats are the live counters.
func (s *Server) Stats() *Stats { return &s.stats }

// ResetStats zeroes the counters of commands and errors, and lets the backend's start over (CONFIG RESETSTAT).
func (s *Server) ResetStats() {
	for _, c := range s.opts.Commands.All() {
		c.resetStats()
	}
	s.failures.reset()
	if s.opts.ResetStats != nil {
		s.opts.ResetStats()
	}
}

// Holdings are what the front door has at the moment.
type Holdings struct {
	Clients, Blocked, Listening                        int
	Tracking, TrackedKeys, TrackedItems, TrackedPrefix int
	LargestQuery, LargestFeed                          int64 // bytes, of one connection
	// of requests and replies under way, as maxmemory-clients counts them
	Bytes                         int64
	Scripts, Libraries, Functions int
	SlowCalls                     int
	BlockedWithTimeout            int
}

// Holdings looks at every connection.
func (s *Server) Holdings() Holdings {
	h := Holdings{Blocked: int(s.blocked.Load()), Bytes: s.budget.used.Load() + s.strangers.used.Load() + s.fed.Load(),
		Scripts: s.opts.Scripts.count(), SlowCalls: len(s.slowLog.last(-1))}
	h.BlockedWithTimeout = int(s.timed.Load())
	h.TrackedKeys, h.TrackedItems, h.TrackedPrefix, h.Tracking = s.trackingCounts()
	for _, lib := range s.opts.Libraries.list() {
		h.Libraries++
		h.Functions += len(lib.Functions)
	}
	for _, c := range s.open() {
		h.Clients++
		h.LargestQuery = max(h.LargestQuery, c.queryLen.Load())
		if f := c.feed.Load(); f != nil {
			h.Listening++
			h.LargestFeed = max(h.LargestFeed, int64(f.size()))
		}
	}
	return h
}

// ConnCount is the number of open connections.
func (s *Server) ConnCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.mu.conns)
}

// Conns are snapshots of the open connections, oldest first.
func (s *Server) Conns() []ConnInfo {
	s.mu.Lock()
	all := make([]*Conn, 0, len(s.mu.conns))
	for _, c := range s.mu.conns {
		all = append(all, c)
	}
	s.mu.Unlock()
	sort.Slice(all, func(i, j int) bool { return all[i].id < all[j].id })
	infos := make([]ConnInfo, len(all))
	for i, c := range all {
		infos[i] = c.Info()
	}
	return infos
}

// Room is how many more clients there may be.
func (s *Server) Room() int { return int(s.opts.Settings.MaxClients.Load()) - s.ConnCount() }

// Serve accepts clients until Close; it returns nil then. It may be called for several listeners, and the end of one
// ends all.
func (s *Server) Serve(ln net.Listener) error {
	door := &doorListener{Listener: ln, srv: s}
	s.mu.Lock()
	if s.mu.draining {
		s.mu.Unlock()
		return errors.New("resp: server closed")
	}
	s.mu.doors = append(s.mu.doors, door)
	s.mu.Unlock()
	return redcon.Serve(door, s.takeOver, nil, s.closed)
}

// Close stops accepting, lets running pipelines answer and then closes every connection. When ctx ends first, the rest
// is cut and ctx's error returned.
func (s *Server) Close(ctx context.Context) error {
	s.beginDrain()
	select {
	case <-s.empty:
		return nil
	case <-ctx.Done():
	}
	for _, c := range s.open() {
		c.guard.Close()
	}
	return ctx.Err()
}

func (s *Server) beginDrain() {
	s.mu.Lock()
	if s.mu.draining {
		s.mu.Unlock()
		return
	}
	s.mu.draining = true
	close(s.stop)
	doors := s.mu.doors
	s.signalEmptyLocked()
	s.mu.Unlock()
	for _, door := range doors {
		door.Close()
	}
	for _, c := range s.open() {
		c.guard.drain()
	}
}

// open are the connections, without those that were closed a moment ago and whose end is still to be noticed.
func (s *Server) open() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make([]*Conn, 0, len(s.mu.conns))
	for _, c := range s.mu.conns {
		if !c.guard.closed.Load() {
			all = append(all, c)
		}
	}
	return all
}

// signalEmptyLocked closes empty once nothing is left to drain.
func (s *Server) signalEmptyLocked() {
	if !s.mu.draining || len(s.mu.conns) > 0 {
		return
	}
	select {
	case <-s.empty:
	default:
		close(s.empty)
	}
}

func (s *Server) forget(c *Conn) {
	c.held.from.give(c.held.counted)
	c.endListening()
	c.track(nil)
	s.monitors.set(c, false)
	if f := c.feed.Load(); f != nil {
		f.end()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.conns, c.id)
	s.signalEmptyLocked()
}
