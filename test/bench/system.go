//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/ring"
	"shoal/test/launch"
)

// system is something that can be measured.
type system struct {
	name  string
	nodes int    // that clients talk to
	fsync string // appendfsync
	start func(context.Context, *launcher, system, *cluster) error
	more  []string // arguments
}

// reference is the system that ratios are to.
const reference = "redis"

// replicated is a redis-server with two replicas, for which no write waits: what three copies cost without a quorum.
const replicated = "redis-replicas"

// valkeyReplicas is the same with valkey-server.
const valkeyReplicas = "valkey-replicas"

// earlier is three nodes of the program that -before names.
const earlier = "shoal-before"

var systems = []system{
	{reference, 1, "everysec", startRedis, nil},
	{replicated, 1, "everysec", startReplicated, nil},
	{"redis-always", 1, "always", startRedis, nil},
	{"redis-cluster", 3, "everysec", redisCluster(1), nil},
	{"redis-3", 3, "everysec", redisCluster(0), nil},
	{"redis-9", 9, "everysec", redisCluster(0), nil},
	{"shoal", 3, "everysec", startShoal, nil},
	{"shoal-always", 3, "always", startShoal, nil},
	{"shoal-one", 3, "one", startShoal, nil},
	{"shoal-64mb", 3, "everysec", startShoal, []string{"--memory", "64mb"}},
	{"shoal-asks", 3, "everysec", startShoal, []string{"--read-lease", "0"}},
	{earlier, 3, "everysec", startShoal, nil},
	{"shoal-9", 9, "everysec", startShoal, nil},
}

// launcher starts servers, each in a directory of its own.
type launcher struct {
	dir    string // new directories go here
	redis  string // program
	valkey string // program
	shoal  string // program
	before string // program
	http   bool   // profiles of shoal's nodes are wanted
}

// programOf returns the build of shoal that a system runs.
func (l *launcher) programOf(s system) string {
	if s.name == earlier {
		return l.before
	}
	return l.shoal
}

// cluster is a running system.
type cluster struct {
	*launch.Group
	name     string     // of the system
	addrs    []string   // of the nodes that clients talk to; the first of Processes
	route    *slotTable // nil when it is no cluster
	profiled bool       // its processes serve profiles
}

// launch starts a system and waits until it is ready. On failure nothing is left running.
func (l *launcher) launch(ctx context.Context, s system) (*cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	group, err := launch.NewGroup(l.dir)
	if err != nil {
		return nil, err
	}
	c := &cluster{Group: group, name: s.name}
	if err := s.start(ctx, l, s, c); err != nil {
		err = errors.Join(c.Check(), err) // that a server has ended is the better reason
		c.stop()
		return nil, fmt.Errorf("%s does not start: %w", s.name, err)
	}
	return c, nil
}

// stop ends all servers and removes their data.
func (c *cluster) stop() {
	c.Close()
	_ = os.RemoveAll(c.Dir) // what is left goes with the launcher's directory
}

func startRedis(ctx context.Context, l *launcher, s system, c *cluster) error {
	if err := c.addRedis(ctx, l, s); err != nil {
		return err
	}
	c.addrs = addrsOf(c.Processes)
	return nil
}

func startReplicated(ctx context.Context, l *launcher, s system, c *cluster) error {
	if err := c.addRedis(ctx, l, s, "--repl-diskless-sync-delay", "0"); err != nil {
		return err
	}
	c.addrs = addrsOf(c.Processes)
	host, port, err := net.SplitHostPort(c.addrs[0])
	for i := 1; i <= 2 && err == nil; i++ {
		if err = c.addRedis(ctx, l, s, "--replicaof", host, port); err == nil {
			err = c.Processes[i].AwaitReply(ctx, "master_link_status:up", "INFO", "replication")
		}
	}
	return err
}

// addRedis starts a redis-server that appends to a log and makes no snapshots.
func (c *cluster) addRedis(ctx context.Context, l *launcher, s system, more ...string) error {
	program := l.redis
	if s.name == valkeyReplicas {
		program = l.valkey
	}
	args := append([]string{"--appendonly", "yes", "--appendfsync", s.fsync}, slices.Concat(s.more, more)...)
	_, err := c.StartRedis(ctx, launch.Place{}, program, args...)
	return err
}

// redisCluster starts masters with so many replicas each.
func redisCluster(replicas int) func(context.Context, *launcher, system, *cluster) error {
	return func(ctx context.Context, l *launcher, s system, c *cluster) error {
		return startRedisCluster(ctx, l, s, c, replicas)
	}
}

func startRedisCluster(ctx context.Context, l *launcher, s system, c *cluster, replicas int) error {
	masters := s.nodes
	for range (1 + replicas) * masters {
		// By default a master waits five seconds for more replicas before it sends its first snapshot.
		if err := c.addRedis(ctx, l, s, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"); err != nil {
			return err
		}
	}
	c.addrs = addrsOf(c.Processes[:masters])
	ids := make([]string, masters)
	for i, p := range c.Processes {
		err := ask(p, func(r *redis.Client) (err error) {
			if i < masters {
				first, last := i*ring.Slots/masters, (i+1)*ring.Slots/masters-1
				if err := r.ClusterAddSlotsRange(ctx, first, last).Err(); err != nil {
					return err
				}
				if ids[i], err = r.ClusterMyID(ctx).Result(); err != nil {
					return err
				}
			}
			if err := r.Do(ctx, "CLUSTER", "SET-CONFIG-EPOCH", i+1).Err(); err != nil {
				return err
			}
			host, port, err := net.SplitHostPort(c.addrs[0])
			if err != nil {
				return err
			}
			return r.ClusterMeet(ctx, host, port).Err()
		})
		if err != nil {
			return err
		}
	}
	if err := c.known(ctx, len(c.Processes)); err != nil {
		return err
	}
	for i, p := range c.Processes[masters:] {
		if err := p.AwaitReply(ctx, "OK", "CLUSTER", "REPLICATE", ids[i%masters]); err != nil {
			return err
		}
	}
	for _, p := range c.Processes[masters:] {
		if err := p.AwaitReply(ctx, "master_link_status:up", "INFO", "replication"); err != nil {
			return err
		}
	}
	return c.clustered(ctx, len(c.Processes))
}

// startShoal starts nodes that join one after the other.
func startShoal(ctx context.Context, l *launcher, s system, c *cluster) error {
	for range s.nodes {
		if err := c.addShoal(ctx, l, s); err != nil {
			return err
		}
	}
	return c.awaitRing(ctx)
}

// addShoal starts a node, which joins the first one if there is one.
func (c *cluster) addShoal(ctx context.Context, l *launcher, s system) error {
	n, err := c.Node(l.programOf(s), append([]string{"--appendfsync", s.fsync}, s.more...)...)
	if err != nil {
		return err
	}
	if first := c.Processes[0]; n != first {
		n.Args = append(n.Args, "--join", first.Peer)
	}
	c.profiled = l.http
	return n.Restart(ctx)
}

// awaitRing waits for the members, and reads where keys go.
func (c *cluster) awaitRing(ctx context.Context) error {
	if err := c.awaitMembers(ctx); err != nil {
		return err
	}
	return c.clustered(ctx, len(c.Processes))
}

// awaitMembers waits until all processes are members and no partition moves. Before that, clients would go on asking
// nodes that have given up their keys.
func (c *cluster) awaitMembers(ctx context.Context) error {
	c.addrs = addrsOf(c.Processes)
	return launch.AwaitSettled(ctx, c.Processes)
}

func addrsOf(procs []*launch.Process) (addrs []string) {
	for _, p := range procs {
		addrs = append(addrs, p.Addr)
	}
	return addrs
}

// known waits until every process knows so many nodes.
func (c *cluster) known(ctx context.Context, nodes int) error {
	for _, p := range c.Processes {
		if err := p.AwaitReply(ctx, fmt.Sprintf("cluster_known_nodes:%d", nodes), "CLUSTER", "INFO"); err != nil {
			return err
		}
	}
	return nil
}

// clustered waits until every process says that the cluster is well, and reads where keys go.
func (c *cluster) clustered(ctx context.Context, nodes int) error {
	if err := c.known(ctx, nodes); err != nil {
		return err
	}
	for _, p := range c.Processes {
		if err := p.AwaitReply(ctx, "cluster_state:ok", "CLUSTER", "INFO"); err != nil {
			return err
		}
	}
	return ask(c.Processes[0], func(r *redis.Client) error {
		//lint:ignore SA1019 most clients ask CLUSTER SLOTS, so it is what has to be measured
		slots, err := r.ClusterSlots(ctx).Result()
		if err != nil {
			return err
		}
		c.route, err = newSlotTable(slots, c.addrs)
		return err
	})
}
