package costs

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
	"shoal/internal/strong"
	"shoal/ring/gossip"
	"shoal/test/bubble"
	"shoal/test/simnet"
)

const (
	nodeCount            = 3
	clientPort, peerPort = 6379, 16379
	// readyBy is when the load begins, however early the nodes are ready.
	readyBy = 3 * time.Second
)

// cluster is three nodes in a synctest bubble.
type cluster struct {
	t     *testing.T
	net   *network
	nodes []*node.Node
}

func hostOf(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}) }

func addrOf(i int, port uint16) string { return netip.AddrPortFrom(hostOf(i), port).String() }

// withCluster runs a function on a new cluster, in virtual time, on one processor and without garbage collection.
func withCluster(t *testing.T, standalone bool, use func(*cluster)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	// Libraries keep timers and channels in global pools, which must not carry them from bubble to bubble.
	runtime.GC()
	runtime.GC()
	bubble.Test(t, func(t *testing.T) { use(startCluster(t, standalone)) })
}

// startCluster bootstraps a cluster, which the test's cleanup stops.
func startCluster(t *testing.T, standalone bool) *cluster {
	c := &cluster{t: t, net: &network{listeners: map[string]*listener{}}}
	t.Cleanup(c.stop)
	packets := simnet.New()
	var peers []string
	for i := range nodeCount {
		peers = append(peers, addrOf(i, peerPort))
	}
	for i := range nodeCount {
		n, err := node.Start(node.Options{
			Name: fmt.Sprint("n", i+1), Listen: addrOf(i, clientPort), Dir: "/data", Join: peers, Expect: nodeCount,
			Standalone: standalone, ReadLease: node.DefaultReadLease, Secret: []byte("the cluster's secret"),
			Postpone: node.DefaultPostpone + time.Nanosecond, // so that it never ends at the instant of another timer
			Log:      slog.New(slog.DiscardHandler),
			OnFatal:  func(err error) { t.Errorf("n%d: %v", i+1, err) },
		}, c.worldOf(i, packets))
		if err != nil {
			t.Fatal(err)
		}
		c.nodes = append(c.nodes, n)
		c.net.settle()
	}
	c.pass(readyBy)
	for i, n := range c.nodes {
		answer := make(chan string, 1)
		go func() { answer <- n.NotReady() }() // a follower asks its leader
		c.net.settle()
		if why := <-answer; why != "" {
			t.Fatalf("n%d is not ready after %v: %s", i+1, readyBy, why)
		}
	}
	return c
}

func (c *cluster) worldOf(i int, packets *simnet.Network) node.World {
	var mu sync.Mutex
	random := rand.NewPCG(uint64(i), 1)
	return node.World{
		FS: vfs.NewMem(), Now: time.Now, MachineBoot: "boot",
		Listen: func(addr string) (net.Listener, error) {
			time.Sleep(17 * time.Nanosecond) // or the timers of the transport and of the executor would fire together
			return c.net.listen(addr)
		},
		ListenPacket: func(addr string) (gossip.PacketConn, error) {
			return packets.Host(hostOf(i).String()).ListenPacket(addr)
		},
		Dial: func(_ context.Context, addr string) (net.Conn, error) {
			conn, err := c.net.dial(hostOf(i), addr)
			if err != nil {
				return nil, err
			}
			return conn, nil
		},
		Random: func() uint64 {
			mu.Lock()
			defer mu.Unlock()
			return random.Uint64()
		},
		IsLoopback: func(net.Addr) bool { return true },
	}
}

// pass lets time pass without a load.
func (c *cluster) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); c.net.settle() {
		time.Sleep(time.Millisecond)
	}
}

// entry returns the index of the node for clients: the leader of database 0 if that is strong, or else the first.
func (c *cluster) entry() int {
	for i, n := range c.nodes {
		for _, db := range n.Status().Strong {
			if db.DB == 0 && db.Role == strong.Leader {
				return i
			}
		}
	}
	return 0
}

func (c *cluster) framesSent() (frames uint64) {
	for _, n := range c.nodes {
		frames += n.Status().FramesSent
	}
	return frames
}

func (c *cluster) stop() {
	c.net.loosen()
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // no node hands over
	for _, n := range c.nodes {
		_ = n.Close(ctx) // it reports the cancellation
	}
	time.Sleep(2 * time.Minute) // goroutines of memberlist wait for their last timers
}

// client sends pipelines on one connection.
type client struct {
	*cluster
	conn    *conn
	replies []byte
}

func (c *cluster) connect() *client {
	conn, err := c.net.dial(hostOf(9), addrOf(c.entry(), clientPort))
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = conn.Close() }) // it cannot fail
	return &client{cluster: c, conn: conn}
}

// exchange sends a pipeline, and lets time pass in steps of pace until its replies have so many lines, but at least one
// step.
func (c *client) exchange(pipeline []byte, lines int, pace time.Duration) {
	if _, err := c.conn.Write(pipeline); err != nil {
		c.t.Fatal(err)
	}
	c.replies = c.replies[:0]
	for waited := time.Duration(0); bytes.Count(c.replies, newline) < lines; waited += pace {
		if waited > 5*time.Second {
			c.t.Fatalf("the replies are only %q", c.replies)
		}
		c.net.settle()
		c.replies = c.conn.take(c.replies)
		time.Sleep(pace)
		c.net.settle()
	}
	if c.replies[0] == '-' || bytes.Contains(c.replies, errorLine) {
		c.t.Fatalf("the replies are %q", c.replies)
	}
}

var newline, errorLine = []byte("\n"), []byte("\n-")
