package node

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/admin"
	"shoal/internal/sentinel"
	"shoal/resp"
)

// Sentinel configures the port for clients that use Redis Sentinel. The zero value means none.
type Sentinel struct {
	Port         int    // on the addresses for clients; 0: none
	AnnouncePort int    // announced to clients; default: Port
	Name         string // of the master; default DefaultSentinelName
	Password     string // "" none
	TLS          bool   // with Options.TLS.Certificates
}

// DefaultSentinelName is the name in Redis's example configuration, which most installations keep.
const DefaultSentinelName = "mymaster"

// Limits on the connections to the Sentinel port. The lower one comes out of the node's reserve of open files.
const minSentinelClients, maxSentinelClients = 32, resp.DefaultMaxClients

// applySentinelDefaults needs the other ports.
func (o *Options) applySentinelDefaults() error {
	s := &o.Sentinel
	orElse(&s.Name, DefaultSentinelName)
	orElse(&s.AnnouncePort, s.Port)
	_, clientPort, _ := net.SplitHostPort(o.Listen)
	_, peerPort, _ := net.SplitHostPort(o.Peer)
	switch port := strconv.Itoa(s.Port); {
	case s.Port == 0:
	case s.Port < 0 || s.Port > 65535 || s.AnnouncePort < 0 || s.AnnouncePort > 65535:
		return fmt.Errorf("--sentinel-port %d, announced as %d: want 1 to 65535", s.Port, s.AnnouncePort)
	case port == clientPort || port == peerPort || s.Port == o.TLS.Port:
		return fmt.Errorf("--sentinel-port %d is already a port for clients or nodes: choose another", s.Port)
	case strings.ContainsFunc(s.Name, func(r rune) bool { return r <= ' ' || r > '~' || r == ',' }):
		return fmt.Errorf("--sentinel-name %q: use printable ASCII without spaces or commas", s.Name)
	case s.TLS && o.TLS.Certificates == nil:
		return errors.New("--sentinel-tls needs a certificate: set --tls-cert-file and --tls-key-file")
	}
	return nil
}

// announcedSentinel returns the host:port at which clients reach the Sentinel port; "" if there is none.
func (o *Options) announcedSentinel() string {
	if o.Sentinel.Port == 0 {
		return ""
	}
	host, _, _ := net.SplitHostPort(o.Announce)
	return net.JoinHostPort(host, strconv.Itoa(o.Sentinel.AnnouncePort))
}

// newSentinel returns the server of the Sentinel port, or nil if the node has none.
func newSentinel(e env, b *backend, data *resp.Server, cluster resp.SentinelCluster) *resp.Sentinel {
	s := e.opts.Sentinel
	if s.Port == 0 {
		return nil
	}
	return resp.NewSentinel(resp.SentinelOptions{
		Name: s.Name, Password: s.Password, TLS: s.TLS, Cluster: cluster, Backend: b, IsOpenTo: data.IsOpenTo,
		Log: e.log, IsLoopback: e.world.IsLoopback,
	})
}

// limitSentinelClients gives the Sentinel port its share of the open files beside some other clients, and returns it.
func (n *Node) limitSentinelClients(clients int64) (files int64) {
	s := n.watcher.sentinel
	if s == nil {
		return 0
	}
	files = n.world.sentinelFiles(clients)
	s.Settings().MaxClients.Store(max(files, minSentinelClients))
	return files
}

// serveSentinel opens the Sentinel port, if there is one.
func (n *Node) serveSentinel() error {
	s := n.watcher.sentinel
	if s == nil {
		return nil
	}
	host, _, _ := net.SplitHostPort(n.opts.Listen)
	addr := net.JoinHostPort(host, strconv.Itoa(n.opts.Sentinel.Port))
	ln, err := n.world.listenClients(addr, false)
	if err != nil {
		return fmt.Errorf("--sentinel-port %s: %w", addr, err)
	}
	if n.opts.Sentinel.TLS {
		ln = n.opts.TLS.Certificates.Listen(ln, s.FreeClientSlots)
	}
	n.tasks.Spawn(func() {
		defer func() { _ = ln.Close() }()
		if err := s.Serve(ln); err != nil && !n.tasks.Stopping() {
			n.tasks.Fail(fmt.Errorf("--sentinel-port %s: %w", addr, err))
		}
	})
	return nil
}

// sentinelCluster implements resp.SentinelCluster.
type sentinelCluster struct {
	env
	book     *addressBook
	peers    *peerConfig
	operator *admin.Operator
	watcher  interface {
		settled() sentinel.Verdict
		outlook() sentinel.Outlook
	}
}

func (c *sentinelCluster) HasMaster() bool { return !c.watcher.settled().Down }

func (c *sentinelCluster) Sentinels() []resp.SentinelPeer { return c.peers.sentinels() }

// Failover prefers another node, which a merging cluster names at once and a leader yields to.
func (c *sentinelCluster) Failover() error {
	o := c.watcher.outlook()
	if o.Standalone {
		distant := c.operator.OutOfReach(c.book.current.Load(), o.Leader)
		o.Candidates = slices.DeleteFunc(o.Candidates, func(x sentinel.Candidate) bool { return distant(x.ID) })
	}
	successor, ok := o.Successor()
	switch {
	case o.Master() == 0 && c.HasMaster(): // an election was in progress
		return resp.ErrFailingOver
	case !ok:
		return resp.ErrNoSuccessor
	case successor.Preferred:
		return resp.ErrFailingOver
	}
	_, err := c.operator.Run(c.tasks.Ctx, c.book.current.Load(), []string{"prefer", successor.ID.Hex()})
	return err
}
