package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/node"
	"shoal/internal/stats"
	"shoal/internal/transport/secure"
	"shoal/internal/transport/tcp"
	"shoal/resp"
)

const settleTime = 5 * time.Second

// devCluster is a cluster in this process, on consecutive ports of the loopback interface.
type devCluster struct {
	nodes   []*devNode
	network *network
	stdout  io.Writer
	failed  chan error   // receives the first failure of any node
	started stats.Status // of the first node, at the end of start

	mu      sync.Mutex // held while a node starts or stops, once start has returned
	stopped bool       // no node may start any more
}

// devNode is one node of a devCluster, with the state needed to restart it.
type devNode struct {
	options node.Options
	world   node.World
	address string                    // for clients
	running atomic.Pointer[node.Node] // nil while it is stopped
	halted  chan struct{}             // closed when the running node is stopped
}

func devName(i int) string { return "n" + strconv.Itoa(i+1) }

func devNames(nodes []int) (names []string) {
	for _, i := range nodes {
		names = append(names, devName(i))
	}
	return names
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// newDevCluster prepares a cluster. Without certificates it uses no TLS.
func newDevCluster(f devFlags, certificates *secure.Certificates, stdout, stderr io.Writer) *devCluster {
	peers, count := f.port+peerPortOffset, f.count()
	c := &devCluster{network: newNetwork(peers, count), stdout: stdout, failed: make(chan error, 1)}
	c.network.sites, c.network.roundTrip = f.sites, f.delay
	level := levelNothing
	if f.verbose {
		level = slog.LevelInfo
	}
	var join []string
	for i := range count {
		join = append(join, address(peers+i))
	}
	for i := range count {
		o := node.Options{
			Name:    devName(i),
			Listen:  address(f.port + i),
			Dir:     filepath.Join(f.dir, devName(i)),
			Join:    join,
			Expect:  count,
			Timeout: f.deadline,

			SelfContained: true,
			ReadLease:     node.DefaultReadLease,
			OnFatal:       die,

			Standalone: f.standalone,
		}
		if len(f.threads) > 0 {
			o.Threads = f.threads[i%len(f.threads)]
		}
		if f.sites != nil {
			o.Site, o.Home = c.network.siteOf(i), f.sites[0]
		}
		o.Log, o.LogLevel = newLog(stderr, level)
		if certificates != nil {
			o.Listen = address(0)
			o.TLS = node.TLS{Certificates: certificates, Port: f.port + i, Cluster: tcp.Required}
		}
		if f.sentinelPort != 0 {
			o.Sentinel = node.Sentinel{Port: f.sentinelPort + i, TLS: certificates != nil}
		}
		o.Shown = shownInDev(o)
		world := c.network.world(i)
		world.OpenFiles = func(need int64) int64 { return raiseFileLimit(need*int64(count)) / int64(count) }
		c.nodes = append(c.nodes, &devNode{options: o, world: world, address: address(f.port + i)})
	}
	return c
}

// shownInDev returns the settings for CONFIG GET with which shoal serve would run such a node. The node adds its
// directory, its port and what the ring map says.
func shownInDev(o node.Options) []resp.InfoField {
	s := newSettings()
	s.Options.Name, s.Join, s.Expect, s.Timeout, s.Threads = o.Name, o.Join, o.Expect, o.Timeout, o.Threads
	s.Sentinel.Port, s.Sentinel.TLS = o.Sentinel.Port, o.Sentinel.TLS
	s.bind, _, _ = net.SplitHostPort(o.Listen)
	if o.TLS.Certificates != nil {
		s.tls = tlsFlags{port: o.TLS.Port, files: o.TLS.Certificates.Files(), auth: "optional", cluster: "yes"}
	}
	return s.shown()
}

// start starts all nodes, waits until they are ready, and keeps them running from then on.
func (c *devCluster) start(ctx context.Context) error {
	for _, peer := range c.nodes[0].options.Join { // or the first node would join whatever cluster has another's port
		ln, err := net.Listen("tcp", peer)
		if err != nil {
			return err
		}
		_ = ln.Close() // nothing was accepted
	}
	for _, d := range c.nodes {
		if err := d.launch(); err != nil {
			return err
		}
	}
	for _, d := range c.nodes {
		n := d.running.Load()
		select {
		case <-n.Ready():
		case err := <-n.Failed():
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
		// The first commands should succeed. A reused cluster may have had more nodes, and then never settles.
		awaitCondition(ctx, settleTime, func() bool {
			st := n.Status()
			return st.Live == st.Members && st.ReplicasInSync == st.Replicas && n.NotReady() == ""
		})
		where := n.ClientAddr().String()
		if d.options.Site != "" {
			where += " in " + d.options.Site
		}
		fmt.Fprintf(c.stdout, "%s ready on %s\n", d.options.Name, where)
	}
	c.started = c.nodes[0].running.Load().Status()
	for _, d := range c.nodes {
		c.supervise(d)
	}
	return nil
}

// awaitCondition polls until a condition holds, for a limited time.
func awaitCondition(ctx context.Context, limit time.Duration, holds func() bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for ctx.Err() == nil && !holds() {
		select {
		case <-ctx.Done():
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// supervise watches a node that has just started, until it ends or is stopped.
func (c *devCluster) supervise(d *devNode) {
	n, halted := d.running.Load(), d.halted
	go func() {
		select {
		case <-halted:
		case cause := <-n.Failed():
			if err := c.handleEnd(d, n, cause); err != nil {
				select {
				case c.failed <- err:
				default:
				}
			}
		}
	}()
}

// handleEnd closes a node that has ended, and restarts it if it asked for that. An error ends the whole cluster.
func (c *devCluster) handleEnd(d *devNode, n *node.Node, cause error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d.running.Load() != n {
		return nil
	}
	switch err := d.halt(context.Background()); {
	case node.Removed(cause):
		fmt.Fprintf(c.stdout, "%s stopped: %v\n", d.options.Name, errors.Join(cause, err))
		return nil
	case err != nil || !restarts(cause):
		return errors.Join(cause, err)
	}
	return c.resume(d)
}

// resume starts a node that is stopped. The lock is held.
func (c *devCluster) resume(d *devNode) error {
	if c.stopped {
		return errors.New("the cluster is stopping")
	}
	if err := d.launch(); err != nil {
		return err
	}
	c.supervise(d)
	return nil
}

func (c *devCluster) stop() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = true
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	var errs []error
	for _, d := range c.nodes {
		errs = append(errs, d.halt(ctx))
	}
	return errors.Join(errs...)
}

// runningNodes returns the indexes of the nodes that are running.
func (c *devCluster) runningNodes() (nodes []int) {
	for i, d := range c.nodes {
		if d.running.Load() != nil {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

func (d *devNode) launch() error {
	n, err := node.Start(d.options, d.world)
	if err == nil {
		d.halted = make(chan struct{})
		d.running.Store(n)
	}
	return err
}

// halt stops the node if it is running.
func (d *devNode) halt(ctx context.Context) error {
	n := d.running.Swap(nil)
	if n == nil {
		return nil
	}
	close(d.halted)
	ctx, cancel := context.WithTimeout(ctx, drainTime)
	defer cancel()
	return n.Close(ctx)
}
