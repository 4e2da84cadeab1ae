package verify

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// watchedSettings and sentinelSettings differ from the defaults, each in Redis's favor. A master that is cut off stops
// accepting writes as soon as Redis can notice, a killed one has every write on disk, and a failover starts after one
// second instead of 30 and is soon tried again.
var (
	watchedSettings = []string{
		"min-replicas-to-write 1", "min-replicas-max-lag 1", "appendonly yes", "appendfsync always",
		"repl-diskless-sync-delay 0",
	}
	sentinelSettings = []string{
		"sentinel down-after-milliseconds " + masterName + " 1000", "sentinel failover-timeout " + masterName + " 3000",
	}
)

const sentinelQuorum = machineCount/2 + 1

// redisSentinel has the usual layout for three machines: machine m runs a Redis, node 2m, and a Sentinel, node 2m+1.
type redisSentinel struct {
	*cluster
	addrs, fronts []string // where the nodes listen, and what they announce
	master        int      // the machine, when the cluster last recovered
}

func isSentinel(i int) bool { return i%2 == 1 }

func newRedisSentinel(program, dir string, env []string, ports *portBlock) (*redisSentinel, error) {
	c := &redisSentinel{addrs: ports.take(2 * machineCount), fronts: ports.take(2 * machineCount)}
	c.cluster = newCluster("Redis", program, dir, env, c.addrs)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	for i := range c.nodes {
		file := c.dataDir(i) + ".conf" // Sentinel rewrites it, and it outlasts the data directory
		if err := os.WriteFile(file, []byte(strings.Join(c.configuration(i), "\n")+"\n"), 0o600); err != nil {
			return nil, err
		}
		c.nodes[i].Args = []string{file}
		if isSentinel(i) {
			c.nodes[i].Args = []string{file, "--sentinel"}
		}
	}
	return c, c.proxy(c.fronts, c.addrs)
}

func (c *redisSentinel) configuration(i int) []string {
	lines := []string{"bind 127.0.0.1", "port " + portOf(c.addrs[i]), fmt.Sprintf("dir %q", c.dataDir(i))}
	first, front := "127.0.0.1 "+portOf(c.fronts[0]), portOf(c.fronts[i])
	if isSentinel(i) {
		lines = append(lines, "sentinel announce-ip 127.0.0.1", "sentinel announce-port "+front,
			fmt.Sprintf("sentinel monitor %s %s %d", masterName, first, sentinelQuorum))
		return append(lines, sentinelSettings...)
	}
	lines = append(lines, "replica-announce-ip 127.0.0.1", "replica-announce-port "+front)
	if i > 0 {
		lines = append(lines, "replicaof "+first)
	}
	return append(lines, watchedSettings...)
}

// system returns what the faults and the clients need.
func (c *redisSentinel) system() *system {
	var sentinels []string
	endpoints := map[string]endpoint{}
	for i, front := range c.fronts {
		endpoints[front] = endpoint{i / 2, c.addrs[i]} // the proxy serves only nodes
		if isSentinel(i) {
			sentinels = append(sentinels, front)
		}
	}
	return &system{cluster: c.cluster, seekers: newSeekers(sentinels, endpoints), findMaster: c.recover}
}

// recover waits until the Sentinels have made two nodes the replicas of the third, and returns the master's machine.
func (c *redisSentinel) recover(ctx context.Context) (int, error) {
	err := c.await(ctx, c.agrees, c.replicates)
	return c.master, err
}

// named returns the machine that the Sentinel with this index takes for the master.
func (c *redisSentinel) named(ctx context.Context, i int) (machine int, err error) {
	addr, err := c.clients[i].Do(ctx, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName).StringSlice()
	if err != nil {
		return 0, err
	}
	if len(addr) != 2 || !slices.Contains(c.fronts, net.JoinHostPort(addr[0], addr[1])) {
		return 0, fmt.Errorf("it names %v, which is not a node of this cluster", addr)
	}
	return slices.Index(c.fronts, net.JoinHostPort(addr[0], addr[1])) / 2, nil
}

// agrees holds for a Sentinel that names the same master as the first one, and finds all other nodes healthy.
func (c *redisSentinel) agrees(ctx context.Context, i int) error {
	if !isSentinel(i) {
		return nil
	}
	master, err := c.named(ctx, i)
	if err != nil {
		return err
	}
	if i == 1 {
		c.master = master
	} else if master != c.master {
		return fmt.Errorf("it names machine %d, and another Sentinel machine %d", master+1, c.master+1)
	}
	return cmp.Or(c.lists(ctx, i, "SENTINELS", fields{"flags": "sentinel"}),
		c.lists(ctx, i, "REPLICAS", fields{"flags": "slave", "master-link-status": "ok"}))
}

// lists returns nil if a subcommand of SENTINEL lists two nodes, both with the wanted fields.
func (c *redisSentinel) lists(ctx context.Context, i int, subcommand string, want fields) error {
	list := redis.NewMapStringStringSliceCmd(ctx, "SENTINEL", subcommand, masterName)
	if err := c.clients[i].Process(ctx, list); err != nil {
		return err
	}
	if n := len(list.Val()); n != machineCount-1 {
		return fmt.Errorf("SENTINEL %s lists %d nodes", subcommand, n)
	}
	for _, entry := range list.Val() {
		for name, value := range want {
			if err := fields(entry).want(name, value); err != nil {
				return fmt.Errorf("SENTINEL %s: %w", subcommand, err)
			}
		}
	}
	return nil
}

// replicates holds for a Redis that has the role that the Sentinels have given it.
func (c *redisSentinel) replicates(ctx context.Context, i int) error {
	if isSentinel(i) {
		return nil
	}
	f, err := c.fields(ctx, i, "INFO", "replication")
	if i/2 == c.master {
		return cmp.Or(err, f.want("role", "master"), f.want("min_slaves_good_slaves", machineCount-1))
	}
	return cmp.Or(err, f.want("master_port", portOf(c.fronts[2*c.master])), f.want("master_link_status", "up"))
}

// awaitFailover waits until another machine has replaced the master. A master that came back empty before that would
// erase its replicas.
func (c *redisSentinel) awaitFailover(ctx context.Context) error {
	witness := 2*((c.master+1)%machineCount) + 1
	for deadline := time.Now().Add(recoverWithin); time.Now().Before(deadline); {
		if master, err := c.named(ctx, witness); err == nil && master != c.master {
			return nil
		}
		if !sleep.For(ctx, pollInterval) {
			return ctx.Err()
		}
	}
	return fmt.Errorf("the Sentinels have not replaced the Redis master after %v", recoverWithin)
}
