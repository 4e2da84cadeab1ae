//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/ring"
	"shoal/test/resptest"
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
	ports  ports
	http   bool // shoal's nodes serve profiles
	count  int
}

// cluster is a running system.
type cluster struct {
	name     string // of the system
	dir      string
	procs    []*process
	addrs    []string   // of the nodes that clients talk to; the first of procs
	seed     string     // peer address of the first shoal node
	route    *slotTable // nil when it is no cluster
	profiled bool       // its processes serve profiles
}

// launch starts a system and waits until it is ready. On failure nothing is left running.
func (l *launcher) launch(ctx context.Context, s system) (*cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	l.count++
	c := &cluster{name: s.name, dir: filepath.Join(l.dir, strconv.Itoa(l.count))}
	if err := os.Mkdir(c.dir, 0o700); err != nil {
		return nil, err
	}
	if err := s.start(ctx, l, s, c); err != nil {
		err = errors.Join(c.check(), err) // that a server has ended is the better reason
		c.stop()
		return nil, fmt.Errorf("%s does not start: %w", s.name, err)
	}
	return c, nil
}

// stop ends all servers and removes their data.
func (c *cluster) stop() {
	for _, p := range c.procs {
		p.kill()
	}
	_ = os.RemoveAll(c.dir) // what is left goes with the launcher's directory
}

// check fails when a server has ended.
func (c *cluster) check() error {
	var all []error
	for _, p := range c.procs {
		all = append(all, p.check())
	}
	return errors.Join(all...)
}

// add starts a server on a free port and waits until it answers PING. args makes its arguments from its name, its
// directory and its ports.
func (c *cluster) add(
	ctx context.Context, l *launcher, program string, args func(name, dir string, port int) []string,
) error {
	port, err := l.ports.take()
	if err != nil {
		return err
	}
	name := "n" + strconv.Itoa(len(c.procs))
	dir := filepath.Join(c.dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	p, err := start(c.dir, name, address(port), program, args(name, dir, port)...)
	if err != nil {
		return err
	}
	c.procs = append(c.procs, p)
	return p.until(ctx, func(r *redis.Client) error { return r.Ping(ctx).Err() })
}

const host = "127.0.0.1"

func address(port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func startRedis(ctx context.Context, l *launcher, s system, c *cluster) error {
	if err := c.addRedis(ctx, l, s); err != nil {
		return err
	}
	c.addrs = addrsOf(c.procs)
	return nil
}

func startReplicated(ctx context.Context, l *launcher, s system, c *cluster) error {
	if err := c.addRedis(ctx, l, s, "--repl-diskless-sync-delay", "0"); err != nil {
		return err
	}
	c.addrs = addrsOf(c.procs)
	_, port, err := net.SplitHostPort(c.addrs[0])
	for i := 1; i <= 2 && err == nil; i++ {
		if err = c.addRedis(ctx, l, s, "--replicaof", host, port); err == nil {
			err = c.procs[i].untilSays(ctx, "master_link_status:up", "INFO", "replication")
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
	return c.add(ctx, l, program, func(_, dir string, port int) []string {
		return append([]string{"--bind", host, "--port", strconv.Itoa(port), "--dir", dir,
			"--save", "", "--appendonly", "yes", "--appendfsync", s.fsync}, more...)
	})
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
	c.addrs = addrsOf(c.procs[:masters])
	ids := make([]string, masters)
	for i, p := range c.procs {
		err := p.ask(func(r *redis.Client) (err error) {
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
	if err := c.known(ctx, len(c.procs)); err != nil {
		return err
	}
	for i, p := range c.procs[masters:] {
		err := p.until(ctx, func(r *redis.Client) error { return r.ClusterReplicate(ctx, ids[i%masters]).Err() })
		if err != nil {
			return err
		}
	}
	for _, p := range c.procs[masters:] {
		if err := p.untilSays(ctx, "master_link_status:up", "INFO", "replication"); err != nil {
			return err
		}
	}
	return c.clustered(ctx, len(c.procs))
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
	program, profiles := l.shoal, ""
	if s.name == earlier {
		program = l.before
	}
	err := c.add(ctx, l, program, func(name, dir string, port int) []string {
		peer := address(port + peerOffset)
		args := append([]string{"serve", "--name", name, "--listen", address(port), "--peer", peer,
			"--dir", dir, "--appendfsync", s.fsync}, s.more...)
		if l.http {
			profiles = address(port + httpOffset)
			args = append(args, "--http", profiles)
		}
		if c.seed != "" {
			return append(args, "--join", c.seed)
		}
		c.seed = peer
		return args
	})
	if err == nil && l.http {
		c.profiled, c.procs[len(c.procs)-1].profiles = true, profiles
	}
	return err
}

// awaitRing waits for the members, and reads where keys go.
func (c *cluster) awaitRing(ctx context.Context) error {
	if err := c.awaitMembers(ctx); err != nil {
		return err
	}
	return c.clustered(ctx, len(c.procs))
}

// awaitMembers waits until all processes are members and no partition moves.
func (c *cluster) awaitMembers(ctx context.Context) error {
	c.addrs = addrsOf(c.procs)
	for _, p := range c.procs {
		if err := p.untilSays(ctx, fmt.Sprintf("ring_live:%d", len(c.procs)), "INFO", "ring"); err != nil {
			return err
		}
	}
	for _, p := range c.procs {
		if err := p.until(ctx, func(r *redis.Client) error { return settled(ctx, r) }); err != nil {
			return err
		}
	}
	return nil
}

// settled fails while partitions move: clients would go on asking nodes that own their keys no more.
func settled(ctx context.Context, r *redis.Client) error {
	info, err := r.Info(ctx, "ring").Result()
	if n := resptest.InfoField(info, "ring_moving"); n != "" && n != "0" {
		return fmt.Errorf("%s partitions move", n)
	}
	return err
}

func addrsOf(procs []*process) (addrs []string) {
	for _, p := range procs {
		addrs = append(addrs, p.addr)
	}
	return addrs
}

// known waits until every process knows so many nodes.
func (c *cluster) known(ctx context.Context, nodes int) error {
	for _, p := range c.procs {
		if err := p.untilSays(ctx, fmt.Sprintf("cluster_known_nodes:%d", nodes), "CLUSTER", "INFO"); err != nil {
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
	for _, p := range c.procs {
		if err := p.untilSays(ctx, "cluster_state:ok", "CLUSTER", "INFO"); err != nil {
			return err
		}
	}
	return c.procs[0].ask(func(r *redis.Client) error {
		//lint:ignore SA1019 most clients ask CLUSTER SLOTS, so it is what has to be measured
		slots, err := r.ClusterSlots(ctx).Result()
		if err != nil {
			return err
		}
		c.route, err = newSlotTable(slots, c.addrs)
		return err
	})
}
