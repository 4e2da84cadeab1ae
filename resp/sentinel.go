package resp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"shoal/internal/acl"
	"shoal/internal/pubsub"
	"shoal/internal/sleep"
	"shoal/ring"
)

// SentinelCluster is what a Sentinel knows of the cluster. Its methods may block.
type SentinelCluster interface {
	// HasMaster reports whether the last member that Sentinel.Follow was given is the master now.
	HasMaster() bool
	// Sentinels lists the other nodes that have a Sentinel port.
	Sentinels() []SentinelPeer
	// Failover starts to move the master.
	Failover() error
}

// SentinelPeer is another node's Sentinel port.
type SentinelPeer struct {
	ID        ring.NodeID
	Addr      string // host:port
	Reachable bool
}

// Errors of SentinelCluster.Failover.
var (
	ErrNoSuccessor = errors.New("no other node can become the master")
	ErrFailingOver = errors.New("the master is already moving")
)

// SentinelOptions configure a Sentinel.
type SentinelOptions struct {
	Name     string // of the master
	Password string // "" none
	TLS      bool   // its clients use TLS, so they are given the master's TLS port if it has one
	Cluster  SentinelCluster
	Backend  Backend
	IsOpenTo func(loopback bool) bool // see Server.IsOpenTo

	Log        *slog.Logger
	IsLoopback func(net.Addr) bool
}

// Sentinel is a Server that speaks the protocol of Redis Sentinel, and has no data commands. It needs a port of its
// own: its clients do not send the data password, and must neither receive the application's messages nor be able to
// publish +switch-master.
type Sentinel struct {
	*Server
	master *sentinelMaster
}

// sentinelMaster is the one master that a Sentinel monitors, and has the commands about it.
type sentinelMaster struct {
	opts SentinelOptions

	mu   sync.Mutex
	last masterAddress // zero: there has been none
}

type masterAddress struct {
	id   ring.NodeID
	host string
	port int64
}

// NewSentinel returns a Sentinel without a master. Call Serve to accept clients.
func NewSentinel(o SentinelOptions) *Sentinel {
	master, settings := &sentinelMaster{opts: o}, NewSettings()
	settings.SetPassword(o.Password)
	settings.ProtectedMode.Store(false) // as in Redis Sentinel
	settings.ClientMemory.Store(sentinelMemory)
	settings.QueryBuffer.Store(minQueryBuffer)
	server := NewServer(Options{
		Backend: o.Backend, Commands: sentinelCommands(master), Settings: settings, Log: o.Log,
		IsLoopback: o.IsLoopback,
	})
	server.isSentinel = true
	return &Sentinel{server, master}
}

// sentinelMemory is maxmemory-clients of a Sentinel, in bytes.
const sentinelMemory = 16 << 20

// Follow names the current master, and publishes +switch-master if its address has changed. Calls must not overlap.
func (s *Sentinel) Follow(x ring.Member) {
	now := masterAddress{id: x.ID}
	now.host, now.port = hostPort(x.Client)
	if s.master.opts.TLS && x.TLS != 0 {
		now.port = int64(x.TLS)
	}
	s.master.mu.Lock()
	was := s.master.last
	s.master.last = now
	s.master.mu.Unlock()
	if was.id != 0 && (was.host != now.host || was.port != now.port) {
		body := fmt.Appendf(nil, "%s %s %d %s %d", s.master.opts.Name, was.host, was.port, now.host, now.port)
		s.Deliver(pubsub.Message{Kind: pubsub.Channel, Channel: []byte("+switch-master"), Body: body})
	}
}

// current returns the master, or the last one if there is none now.
func (m *sentinelMaster) current() (at masterAddress, up bool) {
	up = m.opts.Cluster.HasMaster()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last, up
}

// How long Close waits for subscribers to take their last message, and how often it looks.
const lastMessageWait, lastMessagePoll = 200 * time.Millisecond, 2 * time.Millisecond

// Close is Server.Close, after the subscribers have been sent what was published.
func (s *Sentinel) Close(ctx context.Context) error {
	flushing, cancel := context.WithTimeout(ctx, lastMessageWait)
	defer cancel()
	unsent := func(c *Conn) bool { return c.socket.outboxSize() > 0 }
	for flushing.Err() == nil && slices.ContainsFunc(s.clients.open(), unsent) {
		sleep.For(flushing, lastMessagePoll)
	}
	return s.Server.Close(ctx)
}

// IsOpenTo reports whether a client may run RING PREFER, the equivalent of SENTINEL FAILOVER, without a password.
func (s *Server) IsOpenTo(loopback bool) bool {
	if !s.opts.Users.AdmitsAll() || !loopback && s.opts.Settings.ProtectedMode.Load() {
		return false
	}
	prefer := [][]byte{[]byte("ring"), []byte("prefer"), nil}
	return NewEntrance(s).Permits(Credentials{User: acl.Default}, prefer) == nil
}
