package migration

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

var liveFull = flag.Bool("live.full", false, "run the live imports with all faults, from all sources")

// liveImport is a running shoal import redis://….
type liveImport struct {
	*process
	t      *testing.T
	state  string
	target *cluster
}

func startLiveImport(t *testing.T, url string, target *cluster, args ...string) *liveImport {
	t.Helper()
	state := filepath.Join(t.TempDir(), "state")
	args = slices.Concat([]string{"import", url, "--state", state}, args, []string{"--at", target.Addr})
	return &liveImport{process: startShoal(t, args...), t: t, state: state, target: target}
}

// await waits until the importer has printed a text for the nth time.
func (l *liveImport) await(text string, n int) {
	l.t.Helper()
	eventually(l.t, text, func() error {
		running := l.Running()
		if strings.Count(l.Output(), text) >= n {
			return nil
		} else if !running {
			l.t.Fatalf("the importer has ended without saying %q", text)
		}
		return errors.New("the importer has not said it")
	})
}

// restartAt kills the importer, and starts it again as a client of the given node.
func (l *liveImport) restartAt(n *instance) {
	l.t.Helper()
	if !l.Running() {
		l.t.Fatal("the importer has ended")
	}
	l.Kill()
	l.Args[len(l.Args)-1] = n.Addr
	l.start()
}

// catchUp waits until a write to the source has arrived.
func (l *liveImport) catchUp(source redis.UniversalClient, db int) {
	l.t.Helper()
	n, err := source.Incr(l.t.Context(), "probe").Result()
	must(l.t, err)
	eventually(l.t, "the importer to catch up", func() error {
		if !l.Running() {
			l.t.Fatal("the importer has ended")
		}
		if got, err := l.target.client(db).Get(l.t.Context(), "probe").Int64(); got != n {
			return fmt.Errorf("the probe is %d (%v), not %d", got, err, n)
		}
		return nil
	})
}

// finish is finishRepairing for an import that must have got every key right by itself.
func (l *liveImport) finish(args ...string) {
	l.t.Helper()
	out := l.finishRepairing(args...)
	l.t.Log(out)
	if strings.Contains(out, "Copying again") {
		l.t.Error("the import has left a key wrong")
	}
}

// finishRepairing cuts over from another process, checks that nothing is left behind, and returns the output.
func (l *liveImport) finishRepairing(args ...string) string {
	l.t.Helper()
	out := runShoal(l.t, 0, append([]string{"import", "--finish", "--state", l.state}, args...)...)
	if status := l.wait(); status != 0 || !strings.Contains(out, "no differences") {
		l.t.Fatalf("the importer's exit status is %d, and --finish said:\n%s", status, out)
	}
	l.requireNoTraces()
	return out
}

func (l *liveImport) requireNoTraces() {
	l.t.Helper()
	for db := range 16 {
		if marks := l.target.do(db, "KEYS", "shoal-import:*").([]any); len(marks) > 0 {
			l.t.Fatalf("database %d still has %d marks", db, len(marks))
		}
	}
	if dbs := l.target.do(0, "IMPORT", "STATUS").([]any); len(dbs) > 0 {
		l.t.Fatalf("the databases %v are still in import mode", dbs)
	}
	if left, _ := filepath.Glob(filepath.Join(l.state, "stream-*")); len(left) > 0 {
		l.t.Fatalf("%v is left", left)
	}
}

// strandBatch leaves a batch on its coordinator alone, which then dies. An importer that believed the other two owners
// would apply it again.
func (l *liveImport) strandBatch(source redis.UniversalClient) {
	first, others := l.target.nodes[0], l.target.nodes[1:]
	l.catchUp(source, 0)
	for _, n := range others {
		n.signal(syscall.SIGSTOP)
	}
	time.Sleep(300 * time.Millisecond)
	for _, n := range l.target.nodes {
		n.Kill()
	}
	for _, n := range others {
		n.restart()
	}
	l.restartAt(others[0])
	time.Sleep(time.Second)
	if *liveFull {
		time.Sleep(5 * time.Second)
	}
	first.restart()
	l.catchUp(source, 0)
	l.restartAt(first)
}

// underFaults imports an application's source while the importer and the nodes are killed and paused.
func underFaults(t *testing.T, addr string, source redis.UniversalClient, crossSlot bool) {
	importerKills, nodeKills, pause := 3, 0, 1500*time.Millisecond
	if *liveFull {
		importerKills, nodeKills, pause = 20, 5, 10*time.Second
	}
	target, random := startCluster(t, 3), rand.New(rand.NewPCG(3, 4))
	app := startApplication(t, source, crossSlot)
	l := startLiveImport(t, "redis://"+addr, target)
	for i := range importerKills {
		time.Sleep(time.Duration(50+random.IntN(400)) * time.Millisecond)
		l.restartAt(target.nodes[0])
		if i%2 == 1 {
			l.catchUp(source, 0)
		}
	}
	for i := range nodeKills {
		l.catchUp(source, 0)
		n := target.nodes[(i+1)%3]
		n.Kill()
		time.Sleep(time.Duration(random.IntN(2000)) * time.Millisecond)
		n.restart()
	}
	l.strandBatch(source)
	l.catchUp(source, 0)
	l.signal(syscall.SIGSTOP)
	time.Sleep(pause)
	l.signal(syscall.SIGCONT)
	app.keepSessions(t)
	l.finish("--freeze")
	app.stop()
	app.requireEqual(t, target.client(0))
	if strings.Contains(l.Output(), "imported again") {
		t.Error("a second snapshot has hidden what the faults did")
	}
}

// roomyBacklog lets a source continue its stream after any pause of these tests.
var roomyBacklog = []string{"--repl-backlog-size", "64mb"}

func TestLiveImportUnderFaults(t *testing.T) {
	sources := []program{redis88}
	if *liveFull {
		sources = []program{redis70, redis88, valkey}
	}
	for _, p := range sources {
		t.Run(p.name, func(t *testing.T) {
			source := startRedis(t, p, roomyBacklog...)
			underFaults(t, source.Addr, source.client(0), true)
		})
	}
	if *liveFull {
		t.Run("cluster", func(t *testing.T) {
			shards, client := startRedisCluster(t, redis74)
			underFaults(t, shards[0].Addr, client, false)
		})
	}
}

// startRedisCluster starts three primaries.
func startRedisCluster(t *testing.T, p program, args ...string) (shards []*instance, _ *redis.ClusterClient) {
	for i, slots := range [][2]int{{0, 5000}, {5001, 11000}, {11001, 16383}} {
		_, bus, _ := strings.Cut(freeAddress(t), ":")
		clustered := []string{"--cluster-enabled", "yes", "--cluster-port", bus}
		s := startRedis(t, p, slices.Concat(clustered, roomyBacklog, args)...)
		s.do(0, "CLUSTER", "ADDSLOTSRANGE", slots[0], slots[1])
		s.do(0, "CLUSTER", "SET-CONFIG-EPOCH", i+1)
		host, port, _ := strings.Cut(s.Addr, ":")
		for _, earlier := range shards {
			earlier.do(0, "CLUSTER", "MEET", host, port, bus)
		}
		shards = append(shards, s)
	}
	for _, s := range shards {
		eventually(t, "the Redis Cluster", func() error {
			if info := s.client(0).ClusterInfo(t.Context()).Val(); !strings.Contains(info, "cluster_state:ok") {
				return errors.New(info)
			}
			return nil
		})
	}
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{shards[0].Addr}, MaxRetries: -1})
	t.Cleanup(func() { _ = client.Close() }) // nothing is pending
	return shards, client
}

func TestLiveImportOfACluster(t *testing.T) {
	shards, client := startRedisCluster(t, redis74)
	target := startCluster(t, 1)
	fill := func() {
		for i := range 100 {
			must(t, client.Incr(t.Context(), fmt.Sprint("key:", i)).Err())
		}
	}
	fill()
	if report := runShoal(t, 0, "import", "redis://"+shards[1].Addr, "--check"); strings.Contains(report, "cluster|") {
		t.Errorf("the check lists a command that only forms a Redis Cluster:\n%s", report)
	}
	l := startLiveImport(t, "redis://"+shards[1].Addr, target, "--db", "0=1")
	l.await("Loaded the snapshot", 3)
	fill()
	shards[0].do(0, "FLUSHALL") // removes only its own keys
	fill()
	l.restartAt(target.nodes[0])
	l.await("Continuing", 3)
	l.finish("--frozen")
	if got := target.do(1, "MGET", "key:0", "key:1"); fmt.Sprint(got) != "[1 3]" {
		t.Errorf("a key of the flushed shard and one of another are %v", got)
	}

	l = startLiveImport(t, "redis://"+shards[1].Addr, target)
	l.await("Loaded the snapshot", 3)
	fill()
	l.catchUp(client, 0)
	for _, s := range []*instance{shards[2], shards[0]} {
		s.do(0, "CLUSTER", "SETSLOT", 7, "NODE", shards[2].do(0, "CLUSTER", "MYID"))
	}
	if status := l.wait(); status != 1 || !strings.Contains(l.Output(), "slots are moving") {
		t.Errorf("exit status %d after a slot has moved", status)
	}
	runShoal(t, 0, "import", "--abort", "--state", l.state, "--at", target.Addr)
	l.requireNoTraces()
}

// The time of the freeze must not depend on the number of keys.
func TestLiveFreezeIsShort(t *testing.T) {
	if !*liveFull {
		t.Skip("needs -live.full")
	}
	source, target := startRedis(t, redis88, roomyBacklog...), startCluster(t, 3)
	source.do(0, "DEBUG", "POPULATE", 1_000_000)
	app := startApplication(t, source.client(0), true)
	l := startLiveImport(t, "redis://"+source.Addr, target)
	for l.Running() && !strings.Contains(l.Output(), "Loaded the snapshot") { // may take longer than patience
		time.Sleep(time.Second)
	}
	out := l.finishRepairing("--freeze")
	t.Log(l.Output())
	seconds, err := strconv.ParseFloat(regexp.MustCompile(`lasted ([\d.]+) s`).FindStringSubmatch(out)[1], 64)
	app.stop()
	if err != nil || seconds >= 2 {
		t.Errorf("the freeze has lasted %v s (%v)", seconds, err)
	}
}
