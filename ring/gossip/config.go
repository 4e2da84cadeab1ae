package gossip

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"shoal/ring"
)

// Defaults.
const (
	DefaultRejoinEvery = 2 * time.Second
)

// PacketConn is what gossip needs of a packet socket; *net.UDPConn is one.
type PacketConn interface {
	ReadFrom(p []byte) (n int, addr net.Addr, err error)
	WriteTo(p []byte, addr net.Addr) (n int, err error)
	Close() error
}

// Config identifies this node and says how it reaches others. Self, Advertise, Cluster, Packet and DialStream are
// required.
type Config struct {
	Self      ring.NodeID
	Meta      Meta
	Advertise string         // host:port at which others reach this node, packets and streams alike
	Cluster   ring.ClusterID // nodes of other clusters are ignored
	Secret    []byte         // cluster secret; if empty, only loopback addresses are accepted
	// AcceptSecret is a second secret that incoming gossip may be encrypted with, so that Secret can be rotated.
	AcceptSecret []byte

	Packet     PacketConn // Gossip takes ownership of it
	DialStream func(ctx context.Context, addr string) (net.Conn, error)

	Seeds       func() []string // host:port of stored members and configured seeds; called for every attempt
	RejoinEvery time.Duration   // 0: DefaultRejoinEvery

	LoopbackOnly bool                // ignore other addresses even with a secret
	IsLoopback   func(net.Addr) bool // nil: the address is a loopback IP

	Log *slog.Logger // nil: discarded

	// OnAlive reports that a node joined, returned or changed its Meta, and OnDead that it seems to be down. One
	// goroutine calls both, and skips updates that a later one for the same node has superseded. They may block, but
	// must not call Close.
	OnAlive func(ring.NodeID, Meta)
	OnDead  func(ring.NodeID)
}

// Errors of Start.
var (
	ErrConfig = errors.New("gossip: incomplete configuration")
	ErrMeta   = errors.New("gossip: node metadata is too long or corrupt")
)

func (c Config) withDefaults() Config {
	if c.RejoinEvery <= 0 {
		c.RejoinEvery = DefaultRejoinEvery
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.IsLoopback == nil {
		c.IsLoopback = isLoopback
	}
	if c.Seeds == nil {
		c.Seeds = func() []string { return nil }
	}
	if c.OnAlive == nil {
		c.OnAlive = func(ring.NodeID, Meta) {}
	}
	if c.OnDead == nil {
		c.OnDead = func(ring.NodeID) {}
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

// trusted reports whether traffic from an address is accepted. Without a secret, packets are not authenticated, so only
// the local machine is trusted.
func (c *Config) trusted(a net.Addr) bool {
	if len(c.Secret) > 0 && !c.LoopbackOnly {
		return true
	}
	return c.IsLoopback(a)
}
