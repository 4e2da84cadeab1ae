package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/internal/tool/harness"
)

const (
	nodeCount     = 6               // the smallest Redis Cluster in which every master has a replica
	clientTimeout = 2 * time.Second // longer than a node's default --deadline
	recoverWithin = time.Minute
	pollInterval  = 200 * time.Millisecond
)

// nodeSet has bit i set for node i.
type nodeSet uint32

func (s nodeSet) has(i int) bool { return s&(1<<i) != 0 }

func (s nodeSet) list() (nodes []int) {
	for i := range nodeCount {
		if s.has(i) {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

func (s nodeSet) String() string {
	var names []string
	for _, i := range s.list() {
		names = append(names, nodeName(i))
	}
	return strings.Join(names, " and ")
}

func nodeName(i int) string { return fmt.Sprintf("n%d", i+1) }

// cluster is the processes of shoal or of Redis, and the proxies between them.
type cluster struct {
	name     string
	dir      string
	nodes    []harness.Process
	pids     []atomic.Int64 // 0 while a node is meant to be down
	clients  []*redis.Client
	networks []*harness.Network // one for each port on which the nodes reach each other
	cutOff   atomic.Uint32      // the nodeSet on one side of the current network partition
}

// newCluster prepares nodes that serve clients at addrs. The caller sets their arguments.
func newCluster(name, program, dir string, env, addrs []string) *cluster {
	n := len(addrs)
	c := &cluster{name: name, dir: dir,
		nodes: make([]harness.Process, n), pids: make([]atomic.Int64, n), clients: make([]*redis.Client, n)}
	for i := range c.nodes {
		c.nodes[i] = harness.Process{Name: nodeName(i), Program: program, Env: env, Log: c.dataDir(i) + ".log"}
		// The client never retries, so each command is sent at most once.
		c.clients[i] = redis.NewClient(&redis.Options{
			Addr: addrs[i], MaxRetries: -1, DialerRetries: 1, Protocol: 2, DisableIdentity: true,
			DialTimeout: clientTimeout, ReadTimeout: clientTimeout, WriteTimeout: clientTimeout,
		})
	}
	return c
}

func (c *cluster) dataDir(i int) string { return filepath.Join(c.dir, nodeName(i)) }

// proxy forwards each address in fronts to the same node's address in targets. It closes the cluster if it fails.
func (c *cluster) proxy(fronts, targets []string) error {
	network, err := harness.NewNetwork(targets, fronts, func(i int) int { return int(c.pids[i].Load()) })
	if err != nil {
		c.close()
		return err
	}
	c.networks = append(c.networks, network)
	return nil
}

func (c *cluster) startAll() error {
	for i := range c.nodes {
		if err := c.start(i); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) start(i int) error {
	if err := os.MkdirAll(c.dataDir(i), 0o700); err != nil {
		return err
	}
	if err := c.nodes[i].Start(); err != nil {
		return err
	}
	c.pids[i].Store(int64(c.nodes[i].Cmd.Process.Pid))
	var errs []error
	for _, network := range c.networks {
		errs = append(errs, network.Fronts[i].Listen())
	}
	return errors.Join(errs...)
}

func (c *cluster) kill(i int) {
	c.pids[i].Store(0)
	for _, network := range c.networks {
		network.Fronts[i].Refuse()
	}
	c.nodes[i].Kill()
}

func (c *cluster) close() {
	for i := range c.nodes {
		c.kill(i)
		_ = c.clients[i].Close()
	}
	for _, network := range c.networks {
		_ = network.Close()
	}
}

// partition silently stops all traffic between some nodes and the others.
func (c *cluster) partition(side nodeSet) {
	c.cutOff.Store(uint32(side))
	c.acrossPartition((*harness.Network).Cut)
}

func (c *cluster) heal() {
	c.acrossPartition((*harness.Network).Heal)
	c.cutOff.Store(0)
}

// acrossPartition changes both directions of every link between the sides of the network partition.
func (c *cluster) acrossPartition(change func(network *harness.Network, from, to int)) {
	for _, network := range c.networks {
		for from := range c.nodes {
			for to := range c.nodes {
				if c.separated(from, to) {
					change(network, from, to)
				}
			}
		}
	}
}

func (c *cluster) separated(i, j int) bool {
	side := nodeSet(c.cutOff.Load())
	return side.has(i) != side.has(j)
}

// condition returns nil if it holds for node i.
type condition func(ctx context.Context, i int) error

// await polls until the conditions hold for all nodes. It gives up if a node has exited by itself.
func (c *cluster) await(ctx context.Context, conditions ...condition) error {
	deadline := time.Now().Add(recoverWithin)
	for {
		for i := range c.nodes {
			if n := &c.nodes[i]; !n.Running() {
				return fmt.Errorf("%s node %s has exited (%w): %s", c.name, n.Name, n.Exit(), n.ExitMessage())
			}
		}
		err := c.firstUnmet(ctx, conditions)
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) || !sleep.For(ctx, pollInterval) {
			return fmt.Errorf("the %s cluster is not healthy after %v, which an overloaded machine can cause: %w",
				c.name, recoverWithin, err)
		}
	}
}

// firstUnmet tries a condition only if the earlier ones hold for all nodes.
func (c *cluster) firstUnmet(ctx context.Context, conditions []condition) error {
	for _, holds := range conditions {
		for i := range c.nodes {
			if err := holds(ctx, i); err != nil {
				return fmt.Errorf("node %s: %w", nodeName(i), err)
			}
		}
	}
	return nil
}

// fields is a reply in the format of INFO.
type fields map[string]string

func (c *cluster) fields(ctx context.Context, i int, command ...any) (fields, error) {
	text, err := c.clients[i].Do(ctx, command...).Text()
	f := fields{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			f[name] = value
		}
	}
	return f, err
}

// want returns an error unless the field has this value.
func (f fields) want(name string, value any) error {
	if f[name] != fmt.Sprint(value) {
		return fmt.Errorf("%s is %q, want %v", name, f[name], value)
	}
	return nil
}

// version names a Redis server, which may be a fork of Redis.
func (c *cluster) version(ctx context.Context) string {
	f, _ := c.fields(ctx, 0, "INFO", "server") // the name alone will do
	if v := f["valkey_version"]; v != "" {
		return "Valkey " + v
	}
	return strings.TrimSpace("Redis " + f["redis_version"])
}
