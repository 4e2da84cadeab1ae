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

// FragmentSize is the largest payload, in bytes, that is sent unfragmented, and the maximum size of a fragment.
const FragmentSize = 256 << 10

// Defaults and bounds.
const (
	DefaultMaxFrame  = 80 << 20
	DefaultMaxQueued = 256 << 20
	DefaultPingEvery = 250 * time.Millisecond
	DefaultDownAfter = time.Second

	handshakeTimeout = time.Second     // for opening a connection, and for a handshake with a nearby node
	maxHandshake     = 5 * time.Second // for a handshake with a distant one
	requestTimeout   = 5 * time.Second // for sending a one-shot request, and for sending its answer
	minBackoff       = 50 * time.Millisecond
	maxBackoff       = 500 * time.Millisecond
	maxHandshakes    = 128     // accepted connections that are not yet a peer
	maxRequests      = 16      // one-shot requests served concurrently
	maxRequest       = 1 << 20 // bytes of a one-shot request
	stallFactor      = 10      // a single write may take this many times DownAfter
)

// Identity is what a node declares about itself in the handshake.
type Identity struct {
	Node         ring.NodeID
	Incarnation  uint64         // one boot of the node
	Cluster      ring.ClusterID // zero while the node belongs to none
	Oldest       uint16         // with Version, the supported protocol versions; the ranges must overlap
	Version      uint16
	Capabilities uint64 // optional features: CapProgress, CapLevel, and those of a group of connections

	Recorded wire.Progress // what the sender has recorded about the receiver; only with CapProgress
}

// Peer is a member to stay connected with.
type Peer struct {
	ID   ring.NodeID
	Addr string // host:port of its peer listener
	Far  bool   // it is in another site
}

// Source is the connection on which a frame has arrived.
type Source struct {
	Node        ring.NodeID
	Incarnation uint64
	Span        ring.Span
}

// Config configures a Transport. Listen, Dial, Self and OnFrame are required.
//
// The callbacks for one peer come in this order: OnUp, OnFrame for each frame, OnDown, and only then the next OnUp.
// Only calls of OnFrame for different spans run concurrently. A slow callback delays that peer's frames (but not
// heartbeats). With a loop, OnFrame runs on the loop and delays all its connections. No callback may call Close.
type Config struct {
	Listen func() (net.Listener, error)
	Dial   func(ctx context.Context, addr string) (net.Conn, error)
	Self   func() Identity // called for every handshake

	// Resolve returns the addresses that a peer's address currently resolves to. They are dialled in turn until the
	// peer answers, because one name may cover many nodes. If nil, the address is used as it is.
	Resolve func(ctx context.Context, addr string) []string

	Security     Security
	Certificates *secure.Certificates // required unless Security is Plain

	Secret []byte // cluster secret; if empty, only loopback addresses are allowed
	// AcceptSecret is a second secret that nodes dialling this one may prove instead, so that Secret can be rotated.
	AcceptSecret []byte

	// InSite says that the node was given a site, so that an address may be distant before any peer is known.
	InSite bool

	IsLoopback func(net.Addr) bool // nil: the address is a loopback IP

	MaxFrame int // bytes of one frame; 0: DefaultMaxFrame
	// FrameSize, if set, returns a lower bound on the size of the frame that begins with these bytes. It only saves
	// copying.
	FrameSize func(start []byte) int
	// MaxQueued bounds the bytes queued for one peer. Frames larger than FragmentSize have a separate allowance of the
	// same size. 0 means DefaultMaxQueued.
	MaxQueued int
	PingEvery time.Duration            // 0: DefaultPingEvery
	DownAfter time.Duration            // silence after which a peer is down; 0: DefaultDownAfter
	Log       *slog.Logger             // nil: discarded
	Name      func(ring.NodeID) string // names a node in log lines; nil: its ID
	// Loops has an entry for each of the node's executors; none stands for one. A loop reads the connections of its
	// span that it can adopt. With a nil loop, each has a goroutine.
	Loops []*loop.Loop

	Progress ProgressKeeper // nil: log positions are not exchanged
	// Stuck reports whether the node cannot handle frames. Meanwhile it sends no heartbeats and connects to no peer,
	// so the others take it for down. It must not block. nil: never.
	Stuck func() bool

	// OnFrame receives a frame. The slice is valid only during the call, unless it is larger than FragmentSize; then
	// the callee may keep it. more guarantees that the next call of OnFrame or OnDown, or the end of the loop's cycle,
	// comes without waiting for the network. Without more, the next call may still be immediate.
	OnFrame func(from Source, frame []byte, more bool)
	OnUp    func(peer Identity)
	OnDown  func(peer ring.NodeID, incarnation uint64, cause error)

	// OnRequest answers a one-shot request from a node that has the cluster secret, but need not be in the ring map or
	// in this cluster. frame is valid only during the call. A nil reply refuses the request. OnRequest may be called
	// concurrently. If it is nil, all requests are refused.
	OnRequest func(from Identity, frame []byte) (reply []byte)

	// OnGossip takes ownership of a gossip stream. It must not block. If it is nil, gossip streams are closed.
	OnGossip func(net.Conn)
}

// withDefaults fills in the unset fields.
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
	if c.Stuck == nil {
		c.Stuck = func() bool { return false }
	}
	if c.OnUp == nil {
		c.OnUp = func(Identity) {}
	}
	if c.OnDown == nil {
		c.OnDown = func(ring.NodeID, uint64, error) {}
	}
	return c
}

// isLoopback reports whether the address is a loopback IP address.
func isLoopback(a net.Addr) bool {
	if a == nil {
		return false
	}
	ap, err := netip.ParseAddrPort(a.String())
	return err == nil && ap.Addr().Unmap().IsLoopback()
}

// allowed reports whether this node may communicate with an address. Without a secret, members cannot be authenticated,
// so only the local machine is trusted.
func (c *Config) allowed(a net.Addr) bool {
	return len(c.Secret) > 0 || c.IsLoopback(a)
}
