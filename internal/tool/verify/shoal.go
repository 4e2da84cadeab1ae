package verify

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// shoalCluster is the cluster under test. Its nodes have the default settings, apart from --standalone,
// --sentinel-port and --site.
type shoalCluster struct {
	*cluster
	standalone bool
	leader     int      // of database 0, when a standalone cluster last recovered
	sentinels  []string // the addresses of the Sentinel ports, if there are any
}

func newShoalCluster(o Options, dir string, ports *portBlock) (*shoalCluster, error) {
	n := o.shoalNodes()
	addrs, peers, fronts := ports.take(n), ports.take(n), ports.take(n)
	c := &shoalCluster{cluster: newCluster("shoal", o.Shoal, dir, o.Env, addrs), standalone: o.Standalone}
	if o.Sentinel {
		c.sentinels = ports.take(n)
	}
	for i := range c.nodes {
		c.nodes[i].Args = []string{"serve", "--name", nodeName(i), "--dir", c.dataDir(i), "--listen", addrs[i],
			"--peer", peers[i], "--announce-peer", fronts[i],
			"--join", strings.Join(fronts, ","), "--expect", strconv.Itoa(n)}
		if len(o.Threads) > 0 {
			c.nodes[i].Args = append(c.nodes[i].Args, "--threads", strconv.Itoa(o.Threads[i%len(o.Threads)]))
		}
		if o.Standalone {
			c.nodes[i].Args = append(c.nodes[i].Args, "--standalone")
		}
		if o.Sentinel {
			c.nodes[i].Args = append(c.nodes[i].Args, "--sentinel-port", portOf(c.sentinels[i]))
		}
		if o.Sites {
			c.nodes[i].Args = append(c.nodes[i].Args, "--site", siteOf(i))
		}
	}
	err := c.proxy(fronts, peers)
	if err == nil && o.Sites {
		c.spread()
	}
	return c, err
}

// form starts the nodes and waits until they are one cluster.
func (c *shoalCluster) form(ctx context.Context) error {
	if err := c.startAll(); err != nil {
		return err
	}
	return c.recover(ctx)
}

// recover waits until every node reaches all others, has its replicas in sync and has delivered its hints.
func (c *shoalCluster) recover(ctx context.Context) error {
	return c.await(ctx, func(ctx context.Context, i int) error {
		f, err := c.fields(ctx, i, "INFO", "ring", "repair")
		return cmp.Or(err, f.want("ring_members", len(c.nodes)), f.want("ring_live", len(c.nodes)),
			f.want("ring_replicas_whole", f["ring_replicas"]), f.want("ring_pending_transfers", 0),
			f.want("repair_hints_waiting", 0))
	}, c.followsLeader)
}

// followsLeader holds if a node knows the leader of database 0, and for that leader if all its replicas are in sync.
// It always holds in a merging cluster.
func (c *shoalCluster) followsLeader(ctx context.Context, i int) error {
	if !c.standalone {
		return nil
	}
	info, err := c.fields(ctx, i, "INFO", "strong")
	db := fields{}
	for pair := range strings.SplitSeq(info["strong_db0"], ",") {
		name, value, _ := strings.Cut(pair, "=")
		db[name] = value
	}
	if db["role"] != "leader" {
		return cmp.Or(err, db.want("has_leader", 1))
	}
	c.leader = i
	return cmp.Or(db.want("serving", 1), db.want("settled", 1), db.want("voters_in_sync", db["voters"]))
}

// missesNodes reports whether a node says that it cannot reach some others, which shows that a fault is real.
func (c *shoalCluster) missesNodes(ctx context.Context, i int) bool {
	f, err := c.fields(ctx, i, "INFO", "ring")
	return err == nil && f.want("ring_live", len(c.nodes)) != nil
}

func (c *shoalCluster) send(ctx context.Context, node int, args ...any) *redis.Cmd {
	return c.clients[node].Do(ctx, args...)
}

// checkEach checks a workload through some nodes, and returns the first result that has violations, if any does.
func (c *shoalCluster) checkEach(ctx context.Context, nodes nodeSet, w workload) (r result, err error) {
	for _, i := range nodes.list() {
		if r, err = w.check(ctx, c.clients[i]); err != nil {
			return r, fmt.Errorf("reading through shoal node %s: %w", nodeName(i), err)
		}
		if r.violations.count > 0 {
			break
		}
	}
	return r, nil
}

// crashes lists the panics in the nodes' logs, including those from which a node recovered.
func (c *shoalCluster) crashes() (lines []string) {
	for i := range c.nodes {
		if line := c.nodes[i].PanicLine(); line != "" {
			lines = append(lines, nodeName(i)+" logged: "+line)
		}
	}
	return lines
}
