package migration

import (
	"flag"
	"testing"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
	"shoal/test/resptest"
)

// instance is a server process: Redis, Valkey or one node of shoal.
type instance struct {
	*process
	clients map[int]*redis.Client
}

func newInstance(t testing.TB, p *launch.Process) *instance {
	return &instance{&process{p, t}, map[int]*redis.Client{}}
}

// client returns the client of a database, which speaks RESP2 and never retries. The first call for a database must
// not run concurrently with other calls.
func (s *instance) client(db int) *redis.Client {
	if s.clients[db] == nil {
		c := redis.NewClient(&redis.Options{
			Addr: s.Addr, DB: db, Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1,
			ReadTimeout: launch.Patience,
			PoolSize:    1000, // the pool stops dialing for a second after this many failures
		})
		s.t.Cleanup(func() { _ = c.Close() }) // nothing is pending
		s.clients[db] = c
	}
	return s.clients[db]
}

// do runs a command in a database, and fails the test if the reply is an error.
func (s *instance) do(db int, args ...any) any {
	s.t.Helper()
	reply, err := s.client(db).Do(s.t.Context(), args...).Result()
	if err != nil && err != redis.Nil {
		s.t.Fatalf("%.200v: %v", args, err)
	}
	return reply
}

// info returns a field of INFO, or "" if the server does not answer.
func (s *instance) info(section, field string) string {
	return resptest.InfoField(s.client(0).Info(s.t.Context(), section).Val(), field)
}

// restart kills the server if it is running, starts it again on its data directory and waits until it answers.
func (s *instance) restart() {
	s.t.Helper()
	must(s.t, s.Restart(s.t.Context()))
}

// startRedis starts Redis or Valkey without automatic snapshots, with DEBUG enabled and with any further arguments.
func startRedis(t testing.TB, p program, args ...string) *instance {
	t.Helper()
	return startRedisIn(t, p, t.TempDir(), args...)
}

// startRedisIn is startRedis with a data directory that may hold files to load.
func startRedisIn(t testing.TB, p program, dir string, args ...string) *instance {
	t.Helper()
	args = append([]string{"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"}, args...)
	server, err := launch.ForTest(t).StartRedis(t.Context(), launch.Place{Data: dir}, p.path(t), args...)
	must(t, err)
	return newInstance(t, server)
}

// cluster is a shoal cluster. Its own addr, client and do are those of its first node.
type cluster struct {
	*instance
	nodes []*instance
	group *launch.Group
}

var standalone = flag.Bool("standalone", false, "found every cluster with --standalone")

// startCluster starts n nodes with any further arguments of shoal serve, and waits until they have settled.
func startCluster(t testing.TB, n int, args ...string) *cluster {
	t.Helper()
	if *standalone {
		args = append(args, "--standalone")
	}
	c := &cluster{group: launch.ForTest(t)}
	nodes, err := c.group.StartCluster(t.Context(), shoalPath(t), n, args...)
	must(t, err)
	for _, p := range nodes {
		c.nodes = append(c.nodes, newInstance(t, p))
	}
	c.instance = c.nodes[0]
	return c
}

// join starts one more node, and does not wait for its partitions to arrive.
func (c *cluster) join(args ...string) *instance {
	c.t.Helper()
	p, err := c.group.Node(shoalPath(c.t), append([]string{"--join", c.Peer}, args...)...)
	must(c.t, err)
	n := newInstance(c.t, p)
	n.start()
	c.nodes = append(c.nodes, n)
	return n
}
