package storage

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

var cachedPage = strings.Repeat("p", 2000)

// cacheLoad reads sessions all the time, and writes pages that nobody reads.
type cacheLoad struct {
	t       *testing.T
	readers []*redis.Client // each has sessions in its database
	read    func(c redis.Pipeliner, key string) *redis.Cmd
	writer  *redis.Client
	pages   int
}

const sessionsPerDatabase = 20

func sessionKey(i int) string { return fmt.Sprint("session", i) }

func newCacheLoad(t *testing.T, writer *redis.Client, readers ...*redis.Client) *cacheLoad {
	for _, c := range readers {
		for i := range sessionsPerDatabase {
			Do(t, c, "SET", sessionKey(i), "alive", "EX", 7200)
		}
	}
	get := func(c redis.Pipeliner, key string) *redis.Cmd { return c.Do(Background, "GET", key) }
	return &cacheLoad{t: t, readers: readers, read: get, writer: writer}
}

// inDatabases returns a client for each of databases 1 to n, at the machines in turn.
func inDatabases(n int, machines ...*Machine) (list []*redis.Client) {
	for db := 1; db <= n; db++ {
		list = append(list, machines[db%len(machines)].Client(func(o *redis.Options) { o.DB = db }))
	}
	return list
}

// readSessions fails if a session is gone.
func (l *cacheLoad) readSessions() {
	l.t.Helper()
	for _, c := range l.readers {
		p := c.Pipeline()
		for i := range sessionsPerDatabase {
			l.read(p, sessionKey(i))
		}
		if _, err := p.Exec(Background); err != nil {
			l.t.Fatalf("database %d, after %d pages: %v", c.Options().DB, l.pages, err)
		}
	}
}

// run writes 20 pages and reads all sessions in each round.
func (l *cacheLoad) run(rounds int, pause time.Duration) {
	l.t.Helper()
	for range rounds {
		p := l.writer.Pipeline()
		for range 20 {
			l.pages++
			p.Set(Background, fmt.Sprint("page", l.pages), cachedPage, time.Hour)
		}
		if _, err := p.Exec(Background); err != nil {
			l.t.Fatal(err)
		}
		time.Sleep(pause)
		l.readSessions()
	}
}

func cacheWith(policy string) Change {
	return func(o *node.Options) { o.MaxMemory, o.MemoryPolicy = CacheLimit, policy }
}

// The cache turns over several times a second, so times in whole seconds could not tell the keys apart.
func TestEvictionComparesKeysAcrossDatabasesAndNodes(t *testing.T) {
	for _, mode := range []string{"merging", "strong"} {
		t.Run(mode, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				var all []*Machine
				if mode == "strong" {
					all = w.ThreeStandalone(AsCache)
				} else {
					n1, n2, n3 := w.Three(AsCache)
					all = []*Machine{n1, n2, n3}
				}
				configure := func(name string, value any) {
					for _, c := range Clients(all...) {
						Do(t, c, "CONFIG", "SET", name, value)
					}
				}
				var load *cacheLoad
				for _, policy := range []string{"volatile-ttl", "allkeys-lfu", "allkeys-lru"} {
					Do(t, all[0].Client(), "FLUSHALL")
					configure("maxmemory-policy", policy)
					load = newCacheLoad(t, all[0].Client(), inDatabases(4, all...)...)
					load.run(30, 10*time.Millisecond)
					w.Full(CacheLimit, all...)
				}
				load.readSessions()
				configure("maxmemory", CacheLimit/4)
				time.Sleep(2 * time.Second)
				w.Full(CacheLimit/4, all...)
				load.readSessions()
			})
		})
	}
}

func TestAReadThatAnyOwnerAnswersCountsAsAUse(t *testing.T) {
	readOnly := func(o *redis.Options) {
		o.OnConnect = func(_ context.Context, c *redis.Conn) error { return c.ReadOnly(Background).Err() }
	}
	for _, c := range []struct {
		policy, how string
	}{
		{"allkeys-lru", "READONLY"}, {"allkeys-lfu", "R=1"}, {"allkeys-lru", "script"},
		{"allkeys-lru", "quorum script"}, {"allkeys-lfu", "quorum script"},
	} {
		t.Run(c.policy+" "+c.how, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, _ := w.Three(cacheWith(c.policy))
				reader := n2.Client(readOnly)
				if c.how == "R=1" {
					reader = n2.Client()
					Do(t, reader, "CONFIG", "SET", "r", 1)
				}
				if c.how == "quorum script" {
					reader = n2.Client()
				}
				load := newCacheLoad(t, n1.Client(), reader)
				if strings.HasSuffix(c.how, "script") {
					load.read = func(c redis.Pipeliner, key string) *redis.Cmd {
						return c.EvalRO(Background, "return redis.call('get', KEYS[1])", []string{key})
					}
				}
				for range 50 {
					load.readSessions()
				}
				load.run(30, 500*time.Millisecond)
			})
		})
	}
}

// The database is three times --memory. A new node can get it only as a snapshot.
func TestAStrongCacheLargerThanMemorySurvivesASnapshotAndAFailover(t *testing.T) {
	const memory, limit = 1 << 20, 3 << 20
	small := func(o *node.Options) { o.MemoryBytes, o.MaxMemory, o.MemoryPolicy = memory, limit, "allkeys-lru" }
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", Standalone, small).Up()
		w.AwaitReadiness(n1)
		value := func(i int) string { return fmt.Sprint(i, strings.Repeat(".", 16<<10)) }
		written := 0
		write := func(m *Machine, pages int) {
			for c := m.Client(); pages > 0; pages-- {
				Do(t, c, "SET", fmt.Sprint("page", written), value(written))
				written++
			}
		}
		write(n1, 900)
		all := []*Machine{n1, w.Machine("n2", Joining("n1"), small).Up(), w.Machine("n3", Joining("n1"), small).Up()}
		w.Together(30*time.Second, all...)
		leader := w.AwaitStrongLeader(0, 3, all...)
		write(all[1], 100)
		w.Full(limit, all...)
		before := Do(t, n1.Client(), "KEYS", "*").([]any)
		if st := n1.Status(); st.BlockingReads+st.BackgroundReads == 0 || st.StrongStats.SnapshotsSent == 0 {
			t.Fatalf("n1 has read no row from disk, or has sent no snapshot: %+v", st.StrongStats)
		}

		leader.Kill()
		rest := Without(all, leader)
		c := rest[0].Client()
		Want(t, c, len(before), "DBSIZE")
		for _, key := range before {
			var i int
			_, _ = fmt.Sscanf(key.(string), "page%d", &i) // a wrong number fails the comparison
			Want(t, c, value(i), "GET", key)
		}
		write(rest[1], 300)
		w.Full(limit, rest...)
		leader.Up()
		w.AwaitStrongLeader(0, 3, all...)
		w.Full(limit, all...)
		Want(t, leader.Client(), value(written-1), "GET", fmt.Sprint("page", written-1))
	})
}

// A monitor that polls TTLs must not keep unread keys in the cache.
func TestAskingAboutAKeyIsNoUse(t *testing.T) {
	for mode, changes := range map[string][]Change{"merging": nil, "strong": {Standalone}} {
		t.Run(mode, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(append(changes, cacheWith("allkeys-lru"))...)
				w.AwaitReadiness(n1, n2, n3)
				Do(t, n1.Client(), "SET", "k", "v")
				time.Sleep(10 * time.Second)
				for _, c := range Clients(n1, n2, n3) {
					for _, command := range []string{"EXISTS", "TYPE", "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"} {
						Do(t, c, command, "k")
					}
					Do(t, c, "OBJECT", "ENCODING", "k")
					Do(t, c, "MEMORY", "USAGE", "k")
				}
				if idle := Do(t, n1.Client(), "OBJECT", "IDLETIME", "k").(int64); idle < 10 {
					t.Errorf("the key has been idle for %d s", idle)
				}
				Do(t, n2.Client(), "TOUCH", "k")
				Want(t, n1.Client(), 0, "OBJECT", "IDLETIME", "k")
			})
		})
	}
}
