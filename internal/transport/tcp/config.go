package tcp

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"shoal/internal/transport/loop"
	"shoal/internal/transport/secure"
	"shoal/internal/wire"
	"shoal/ring"
)

// FragmentSize is the payload, in bytes, above which a frame is cut into fragments of at most this size.
const FragmentSize = 256 << 10

// Defaults and bounds.
const (
	DefaultMaxFrame  = 80 << 20
	DefaultMaxQueued = 256 << 20
	DefaultPingEvery = 250 * time.Millisecond
	DefaultDownAfter = time.Second

	handshakeTimeout = time.Second
	requestTimeout   = 5 * time.Second // a stranger's question, and the answer to it, must cross within this
	minBackoff       = 50 * time.Millisecond
	maxBackoff       = 500 * time.Millisecond
	maxHandshakes    = 128     // accepted connections that are not yet a peer
	maxStrangers     = 16      // strangers served at once
	maxRequest       = 1 << 20 // bytes of a stranger's question
	stallFactor      = 10      // a single write may take this many times DownAfter
)

// Identity is what a node says of itself in the handshake.
type Identity struct {
	Node         ring.NodeID
	Incarnation  uint64         // one boot of the node
	Cluster      ring.ClusterID // zero while the node belongs to none
	Oldest       uint16         // ... and newest protocol version spoken: both ends must have one in common
	Version      uint16
	Capabilities uint64 // optional features: CapProgress, and bits whose meaning the caller owns

	Recorded wire.Progress // what the sender has recorded about the receiver; only with CapProgress
}

// Peer is a member to stay connected with.
type Peer struct {
	ID   ring.NodeID
	Addr string // host:port of its peer listener
}

// Config says how a Transport reaches the world and whom it tells. Listen, Dial, Self and OnFrame are required.
//
// OnUp, OnFrame and OnDown of one peer never run at the same time and come in this order: up, its frames, down; and
// only then the next up. They are called by the goroutine that reads the connection: a slow one holds up that peer's
// frames (not its pings). With a loop OnFrame is called by it, and holds up all that it serves. No callback may call
// Close.
type Config struct {
	Listen func() (net.Listener, error)
	Dial   func(ctx context.Context, addr string) (net.Conn, error)
	Self   func() Identity // asked at every handshake

	// Resolve gives the addresses that a peer's address stands for today. They are dialled in turn until the peer
	// answers at one, since a name may be that of many nodes. Nil: the address is one.
	Resolve func(ctx context.Context, addr string) []string

	Security     Security
	Certificates *secure.Certificates // required unless Security is Plain

	Secret []byte // cluster secret; empty: only loopback addresses are spoken to
	// AcceptSecret is a second secret that nodes dialling this one may prove instead, so that Secret can be rotated.
	AcceptSecret []byte

	IsLoopback func(net.Addr) bool // nil: the address is a loopback IP

	MaxFrame int // bytes of one frame; 0: DefaultMaxFrame
	// bytes waiting for one peer, and so many again of frames larger than FragmentSize; 0: DefaultMaxQueued
	MaxQueued int
	PingEvery time.Duration            // 0: DefaultPingEvery
	DownAfter time.Duration            // silence after which a peer is down; 0: DefaultDownAfter
	Log       *slog.Logger             // nil: discarded
	Name      func(ring.NodeID) string // of a node in log lines; nil: its id
	Loop      *loop.Loop               // reads the peers' connections that it can; nil: each has a goroutine

	Progress ProgressKeeper // nil: log positions are not exchanged

	// OnFrame takes a frame. The slice is valid during the call only; one that is larger than FragmentSize is the
	// caller's to keep. more says that the next call, of OnFrame or OnDown, comes without a wait for the network, since
	// another whole frame has already been read, or that the loop's cycle ends before it waits; without more it may
	// come at once all the same.
	OnFrame func(from ring.NodeID, incarnation uint64, frame []byte, more bool)
	OnUp    func(peer ring.NodeID, incarnation uint64)
	OnDown  func(peer ring.NodeID, incarnation uint64, cause error)

	// OnRequest answers the one question of a node that holds the secret but need not be in the map, or of this
	// cluster. frame is valid during the call only. A nil reply refuses. It may be called by several goroutines at
	// once. Nil: every stranger is refused.
	OnRequest func(from Identity, frame []byte) (reply []byte)

	// OnGossip becomes the owner of a gossip stream. It must not block. Nil: gossip streams are closed.
	OnGossip func(net.Conn)
}

// withDefaults fills what was left out.
func (c Config) withDefaults() Config {
	if c.MaxFrame <= 0 {
		c.MaxFrame = DefaultMaxFrame
	}
	if c.MaxQueued <= 0 {
		c.MaxQueued = DefaultMaxQueued
	}
	if c.PingEvery <= 0 {
		c.PingEvery = DefaultPingEvery
	}
	if c.DownAfter <= 0 {
		c.DownAfter = DefaultDownAfter
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Name == nil {
		c.Name = ring.NodeID.String
	}
	if c.IsLoopback == nil {
		c.IsLoopback = isLoopback
	}
	if c.Resolve == nil {
		c.Resolve = func(_ context.Context, addr string) []string { return []string{addr} }
	}
	if c.OnUp == nil {
		c.OnUp = func(ring.NodeID, uint64) {}
	}
	if c.OnDown == nil {
		c.OnDown = func(ring.NodeID, uint64, error) {}
	}
	return c
}

// isLoopback reports whether the address is an IP address of this machine only.
func isLoopback(a net.Addr) bool {
	if a == nil {
		return false
	}
	ap, err := netip.ParseAddrPort(a.String())
	return err == nil && ap.Addr().Unmap().IsLoopback()
}

// allowed reports whether this node may speak with the address at all: without a secret nothing tells a member from
// anybody else, so only this machine is trusted.
func (c *Config) allowed(a net.Addr) bool {
	return len(c.Secret) > 0 || c.IsLoopback(a)
}
