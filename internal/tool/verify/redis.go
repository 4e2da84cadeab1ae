package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

const (
	slotCount    = 16384
	masterCount  = nodeCount / 2
	maxRedirects = 3
)

// redisSettings are the settings that differ from Redis's defaults, each in Redis's favor. A master that is cut off
// accepts writes until the node timeout, so a short one loses fewer than the default of 15 seconds. The others let
// Redis keep its data on disk, serve the slots that it still has, and replicate again at once.
var redisSettings = []string{
	"cluster-node-timeout 2000", "appendonly yes", "cluster-require-full-coverage no", "repl-diskless-sync-delay 0",
}

// errOtherSide is the outcome of a command whose master is beyond the network partition. It was not executed.
var errOtherSide = errors.New("the key's master is on the other side of the network partition")

// redisCluster has the usual layout for three machines: each pair of nodes is a master and the replica of another
// pair's master. The even nodes are the masters.
type redisCluster struct {
	*cluster
	fronts, busFronts []string             // the addresses that the nodes announce
	reader            *redis.ClusterClient // reads from the masters
}

func masterOf(replica int) int { return (replica + 1) % nodeCount }

func isMaster(i int) bool { return i%2 == 0 }

func newRedisCluster(program, dir string, env []string, ports *portBlock) (*redisCluster, error) {
	addrs, buses := ports.take(nodeCount), ports.take(nodeCount)
	c := &redisCluster{cluster: newCluster("Redis", program, dir, env, addrs)}
	c.fronts, c.busFronts = ports.take(nodeCount), ports.take(nodeCount)
	for i := range nodeCount {
		args := []string{"--bind", "127.0.0.1", "--port", portOf(addrs[i]), "--dir", c.dataDir(i),
			"--cluster-enabled", "yes", "--cluster-port", portOf(buses[i]), "--cluster-announce-ip", "127.0.0.1",
			"--cluster-announce-port", portOf(c.fronts[i]), "--cluster-announce-bus-port", portOf(c.busFronts[i])}
		for _, setting := range redisSettings {
			args = append(args, strings.Fields("--"+setting)...)
		}
		c.nodes[i].Args = args
	}
	if err := c.proxy(c.fronts, addrs); err != nil { // replication uses the client port
		return nil, err
	}
	if err := c.proxy(c.busFronts, buses); err != nil {
		return nil, err
	}
	c.reader = redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: c.fronts, Protocol: 2, DisableIdentity: true,
		Dialer: func(ctx context.Context, network, front string) (net.Conn, error) {
			i := slices.Index(c.fronts, front) // the proxy serves only nodes
			if i < 0 {
				return nil, fmt.Errorf("%s is not a node of this cluster", front)
			}
			return new(net.Dialer).DialContext(ctx, network, addrs[i])
		},
	})
	return c, nil
}

func (c *redisCluster) close() {
	_ = c.reader.Close()
	c.cluster.close()
}

// form starts the nodes and makes them one cluster.
func (c *redisCluster) form(ctx context.Context) error {
	if err := c.startAll(); err != nil {
		return err
	}
	if err := c.await(ctx, func(ctx context.Context, i int) error { return c.clients[i].Ping(ctx).Err() }); err != nil {
		return fmt.Errorf("%w (--against needs Redis 7.0 or later)", err)
	}
	for i, client := range c.clients {
		err := client.Do(ctx, "CLUSTER", "SET-CONFIG-EPOCH", i+1).Err()
		if share := i / 2; err == nil && isMaster(i) {
			err = client.ClusterAddSlotsRange(ctx, share*slotCount/masterCount, (share+1)*slotCount/masterCount-1).Err()
		}
		for j := 0; j < i && err == nil; j++ {
			err = client.Do(ctx, "CLUSTER", "MEET", "127.0.0.1", portOf(c.fronts[j]), portOf(c.busFronts[j])).Err()
		}
		if err != nil {
			return fmt.Errorf("setting up Redis node %s: %w", nodeName(i), err)
		}
	}
	if err := c.await(ctx, c.replicate); err != nil {
		return err
	}
	return c.recover(ctx)
}

// replicate gives a replica its master. It fails until the two have met.
func (c *redisCluster) replicate(ctx context.Context, i int) error {
	if f, err := c.fields(ctx, i, "INFO", "replication"); err != nil || isMaster(i) || f["role"] == "slave" {
		return err
	}
	id, err := c.clients[masterOf(i)].Do(ctx, "CLUSTER", "MYID").Text()
	if err != nil {
		return err
	}
	return c.clients[i].ClusterReplicate(ctx, id).Err()
}

// recover waits until every replica is connected and all nodes agree on the cluster.
func (c *redisCluster) recover(ctx context.Context) error {
	return c.await(ctx, c.failBack, c.agrees)
}

// failBack returns nil if a node is a master or a connected replica. Like an operator, it gives a demoted master its
// role back by a manual failover, which loses nothing, so that no pair of nodes has two masters.
func (c *redisCluster) failBack(ctx context.Context, i int) error {
	f, err := c.fields(ctx, i, "INFO", "replication")
	if err != nil || f["role"] == "master" {
		return err
	}
	if err := f.want("master_link_status", "up"); err != nil || !isMaster(i) {
		return err
	}
	return cmp.Or(c.clients[i].ClusterFailover(ctx).Err(), f.want("role", "master"))
}

// agrees returns nil if a node finds the cluster healthy.
func (c *redisCluster) agrees(ctx context.Context, i int) error {
	state, errState := c.fields(ctx, i, "CLUSTER", "INFO")
	nodes, errNodes := c.clients[i].ClusterNodes(ctx).Result()
	return cmp.Or(errState, errNodes, state.want("cluster_state", "ok"), c.checkRoles(nodes))
}

// checkRoles returns an error unless a reply of CLUSTER NODES shows every node as healthy and in its first role.
func (c *redisCluster) checkRoles(nodes string) error {
	flags := map[string]string{}
	for line := range strings.Lines(nodes) {
		if words := strings.Fields(line); len(words) > 2 {
			addr, _, _ := strings.Cut(words[1], "@")
			flags[addr] = strings.TrimPrefix(words[2], "myself,")
		}
	}
	for i, front := range c.fronts {
		want := "slave"
		if isMaster(i) {
			want = "master"
		}
		if flags[front] != want {
			return fmt.Errorf("it sees %s as %q, want %s", nodeName(i), flags[front], want)
		}
	}
	return nil
}

// send asks a node and follows its redirections, as a client on that node's side of the network partition can.
func (c *redisCluster) send(ctx context.Context, node int, args ...any) *redis.Cmd {
	reply := c.clients[node].Do(ctx, args...)
	for range maxRedirects {
		front, moved := redis.IsMovedError(reply.Err())
		if !moved {
			break
		}
		to := slices.Index(c.fronts, front)
		if to < 0 || c.separated(node, to) {
			return redis.NewCmdResult(nil, errOtherSide)
		}
		reply = c.clients[to].Do(ctx, args...)
	}
	return reply
}
