package migration

import (
	"flag"
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
)

// instance is a server process: Redis, Valkey or one node of shoal.
type instance struct {
	*process
	addr    string // for clients
	dir     string // the data directory
	clients map[int]*redis.Client
}

// client returns the client of a database, which speaks RESP2 and never retries. The first call for a database must
// not run concurrently with other calls.
func (s *instance) client(db int) *redis.Client {
	if s.clients[db] == nil {
		c := redis.NewClient(&redis.Options{
			Addr: s.addr, DB: db, Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1,
			ReadTimeout: patience,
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
	for line := range strings.Lines(s.client(0).Info(s.t.Context(), section).Val()) {
		if value, ok := strings.CutPrefix(line, field+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// awaitUp waits until the server answers PING, if only to ask for a password.
func (s *instance) awaitUp() {
	s.t.Helper()
	eventually(s.t, "the server at "+s.addr, func() error {
		if !s.running() {
			s.t.Fatalf("the server at %s has ended", s.addr)
		}
		conn, err := net.Dial("tcp", s.addr) // go-redis would log each refusal
		if err != nil {
			return err
		}
		must(s.t, conn.Close())
		if err := s.client(0).Ping(s.t.Context()).Err(); err != nil && !redis.IsAuthError(err) {
			return err
		}
		return nil
	})
}

// restart kills the server if it is running, starts it again on its data directory and waits until it answers.
func (s *instance) restart() {
	s.t.Helper()
	s.kill()
	s.start()
	s.awaitUp()
}

// startRedis starts Redis or Valkey without automatic snapshots, with DEBUG enabled and with any further arguments.
func startRedis(t testing.TB, p program, args ...string) *instance {
	t.Helper()
	return startRedisIn(t, p, t.TempDir(), args...)
}

// startRedisIn is startRedis with a data directory that may hold files to load.
func startRedisIn(t testing.TB, p program, dir string, args ...string) *instance {
	t.Helper()
	s := &instance{addr: freeAddress(t), dir: dir, clients: map[int]*redis.Client{}}
	host, port, _ := strings.Cut(s.addr, ":")
	s.process = newProcess(t, p.path(t), append([]string{
		"--bind", host, "--port", port, "--dir", dir, "--save", "", "--enable-debug-command", "yes",
		"--repl-diskless-sync-delay", "0",
	}, args...)...)
	s.restart()
	return s
}

// node is one process of a cluster.
type node struct {
	*instance
	name, peer, http string
}

// cluster is a shoal cluster. Its own addr, client and do are those of its first node.
type cluster struct {
	*instance
	nodes []*node
}

var standalone = flag.Bool("standalone", false, "found every cluster with --standalone")

// startCluster starts n nodes with any further arguments of shoal serve, and waits until they have settled.
func startCluster(t testing.TB, n int, args ...string) *cluster {
	t.Helper()
	c := &cluster{}
	peers := make([]string, n)
	for i := range peers {
		peers[i] = freeAddress(t)
	}
	if n > 1 {
		args = append([]string{"--expect", strconv.Itoa(n), "--join", strings.Join(peers, ",")}, args...)
	}
	if *standalone {
		args = append(args, "--standalone")
	}
	for _, peer := range peers {
		c.startNode(t, peer, args)
	}
	c.instance = c.nodes[0].instance
	c.awaitSettled()
	return c
}

func (c *cluster) startNode(t testing.TB, peer string, args []string) *node {
	t.Helper()
	n := &node{name: fmt.Sprint("n", len(c.nodes)+1), peer: peer, http: freeAddress(t)}
	n.instance = &instance{addr: freeAddress(t), dir: t.TempDir(), clients: map[int]*redis.Client{}}
	n.process = newProcess(t, shoalPath(t), append([]string{
		"serve", "--name", n.name, "--dir", n.dir, "--listen", n.addr, "--peer", n.peer, "--http", n.http,
	}, args...)...).start()
	c.nodes = append(c.nodes, n)
	return n
}

// join starts one more node, and does not wait for its partitions to arrive.
func (c *cluster) join(args ...string) *node {
	c.t.Helper()
	return c.startNode(c.t, freeAddress(c.t), append([]string{"--join", c.nodes[0].peer}, args...))
}

// awaitSettled waits until every node sees all others, has all its replicas in sync, and no partition is moving.
func (c *cluster) awaitSettled() {
	c.t.Helper()
	for _, n := range c.nodes {
		n.awaitUp()
	}
	for _, n := range c.nodes {
		eventually(c.t, n.name+" to settle", func() error {
			info, err := n.client(0).InfoMap(c.t.Context(), "ring").Result()
			ring := info["Ring"]
			if ring["ring_live"] != strconv.Itoa(len(c.nodes)) || ring["ring_replicas"] == "0" ||
				ring["ring_replicas_whole"] != ring["ring_replicas"] || ring["ring_pending_transfers"] != "0" ||
				ring["ring_moving"] != "0" {
				return fmt.Errorf("INFO has %v (error: %v)", ring, err)
			}
			return nil
		})
	}
}
