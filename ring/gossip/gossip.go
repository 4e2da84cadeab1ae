package gossip

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"log"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"shoal/ring"
)

const (
	streamTimeout = 3 * time.Second // of a dial, and of a whole exchange on a stream
	leaveTimeout  = time.Second
	// gossipEvery is the interval between dedicated gossip messages, in addition to the updates carried by probes. It
	// is long because addresses rarely change, and an idle node would wake for nothing. Close waits this long.
	gossipEvery = 500 * time.Millisecond
	// reclaimAfter is how long a dead node's ID stays tied to its address. After that, the node may return at another.
	reclaimAfter = 5 * time.Second
)

// Member is a node that seems alive.
type Member struct {
	ID   ring.NodeID
	Meta Meta
	Addr string // ip:port it gossips from
}

// Gossip is a running gossip member. It is safe for concurrent use.
type Gossip struct {
	cfg       Config
	log       *limitedLog
	announced atomic.Pointer[[]byte]
	view      *view
	transport *transport
	list      *memberlist.Memberlist

	ctx    context.Context // cancelled when Close starts
	cancel context.CancelFunc
	wg     sync.WaitGroup
	once   sync.Once
}

// Start starts gossiping. It does not wait for other nodes, only for the lookup of Advertise if that is a name. The
// errors are ErrConfig, ErrMeta and lookup errors. After an error, Packet is closed.
func Start(cfg Config) (*Gossip, error) {
	cfg = cfg.withDefaults()
	g := &Gossip{cfg: cfg, log: &limitedLog{log: cfg.Log}, view: newView(cfg.Self)}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	if err := g.start(); err != nil {
		g.cancel()
		if cfg.Packet != nil {
			_ = cfg.Packet.Close()
		}
		return nil, err
	}
	g.wg.Add(2)
	go g.notify()
	go g.rejoin()
	return g, nil
}

func (g *Gossip) start() error {
	c := &g.cfg
	if c.Self == 0 || c.Cluster == (ring.ClusterID{}) || c.Packet == nil || c.DialStream == nil {
		return ErrConfig
	}
	if err := g.announce(c.Meta); err != nil {
		return err
	}
	ip, port, err := resolve(c.Advertise)
	if err != nil {
		return err
	}
	g.transport = newTransport(c, ip, port, g.log)
	mc, err := g.memberlistConfig(ip, port)
	if err == nil {
		g.list, err = memberlist.Create(mc)
	}
	if err != nil {
		_ = g.transport.Shutdown()
	}
	return err
}

// memberlistConfig starts from memberlist's settings for one local network.
func (g *Gossip) memberlistConfig(ip net.IP, port int) (*memberlist.Config, error) {
	mc := memberlist.DefaultLANConfig()
	mc.Name = g.cfg.Self.String()
	mc.Label = g.cfg.Cluster.String()
	mc.BindPort, mc.AdvertiseAddr, mc.AdvertisePort = port, ip.String(), port
	mc.Transport = g.transport
	mc.TCPTimeout = streamTimeout
	mc.GossipInterval = gossipEvery
	mc.DeadNodeReclaimTime = reclaimAfter
	mc.EnableCompression = false // the messages are small
	mc.Logger = log.New(g.log, "", 0)
	d := delegate{g}
	mc.Delegate, mc.Events, mc.Alive, mc.Merge, mc.Conflict = d, d, d, d, d
	if len(g.cfg.Secret) > 0 {
		keys, err := keyring(g.cfg.Secret, g.cfg.AcceptSecret)
		if err != nil {
			return nil, err
		}
		mc.Keyring, mc.GossipVerifyIncoming, mc.GossipVerifyOutgoing = keys, true, true
	}
	return mc, nil
}

// keyring encrypts with the first secret and decrypts with any that is not empty. The keys are derived, so that the
// same secrets can serve other purposes too.
func keyring(secrets ...[]byte) (*memberlist.Keyring, error) {
	var keys [][]byte
	for _, secret := range secrets {
		if len(secret) == 0 {
			continue
		}
		key, err := hkdf.Key(sha256.New, secret, nil, "shoal gossip", 32)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return memberlist.NewKeyring(keys, keys[0])
}

// resolve converts host:port to the IP address and port that memberlist advertises.
func resolve(addr string) (net.IP, int, error) {
	host, service, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: advertise %q: %w", ErrConfig, addr, err)
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil || port == 0 {
		return nil, 0, fmt.Errorf("%w: advertise %q: bad port", ErrConfig, addr)
	}
	ip := net.ParseIP(host)
	if ip == nil {
		ips, err := net.LookupIP(host)
		if err != nil {
			return nil, 0, err
		}
		ip = ips[0]
	}
	if ip.IsUnspecified() {
		return nil, 0, fmt.Errorf("%w: advertise %q: other nodes cannot connect to that address", ErrConfig, addr)
	}
	if v4 := ip.To4(); v4 != nil {
		ip = v4
	}
	return ip, int(port), nil
}

// AcceptStream takes a stream that arrived on the peer port, and never blocks. After Close it closes the stream.
func (g *Gossip) AcceptStream(c net.Conn) { g.transport.accept(c) }

func (g *Gossip) announce(m Meta) error {
	b, err := announcement{cluster: g.cfg.Cluster, node: g.cfg.Self, meta: m}.encode()
	if err == nil {
		g.announced.Store(&b)
	}
	return err
}

// Members returns the nodes that seem alive, this one included, sorted by id.
func (g *Gossip) Members() []Member { return g.view.list() }

// notify runs the callbacks.
func (g *Gossip) notify() {
	defer g.wg.Done()
	for {
		select {
		case <-g.view.wake:
		case <-g.ctx.Done():
			return
		}
		for g.ctx.Err() == nil {
			m, alive, ok := g.view.next()
			if !ok {
				break
			}
			if alive {
				g.cfg.OnAlive(m.ID, m.Meta)
			} else {
				g.cfg.OnDead(m.ID)
			}
		}
	}
}

// Close announces that this node is leaving, which takes up to a second, then stops and waits for running callbacks. It
// closes the packet connection and all streams. A few of memberlist's goroutines wait for a timer, and end some seconds
// later.
func (g *Gossip) Close() error {
	g.once.Do(func() {
		g.cancel()
		g.log.closed.Store(true)
		_ = g.list.Leave(leaveTimeout)
		_ = g.list.Shutdown()
		g.wg.Wait()
	})
	return nil
}
