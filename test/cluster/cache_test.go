package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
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
			do(t, c, "SET", sessionKey(i), "alive", "EX", 7200)
		}
	}
	get := func(c redis.Pipeliner, key string) *redis.Cmd { return c.Do(background, "GET", key) }
	return &cacheLoad{t: t, readers: readers, read: get, writer: writer}
}

// inDatabases returns a client for each of databases 1 to n, at the machines in turn.
func inDatabases(n int, machines ...*machine) (list []*redis.Client) {
	for db := 1; db <= n; db++ {
		list = append(list, machines[db%len(machines)].client(func(o *redis.Options) { o.DB = db }))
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
		if _, err := p.Exec(background); err != nil {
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
			p.Set(background, fmt.Sprint("page", l.pages), cachedPage, time.Hour)
		}
		if _, err := p.Exec(background); err != nil {
			l.t.Fatal(err)
		}
		time.Sleep(pause)
		l.readSessions()
	}
}

func cacheWith(policy string) change {
	return func(o *node.Options) { o.MaxMemory, o.MemoryPolicy = cacheLimit, policy }
}

// The cache turns over several times a second, so times in whole seconds could not tell the keys apart.
func TestEvictionComparesKeysAcrossDatabasesAndNodes(t *testing.T) {
	for _, mode := range []string{"merging", "strong"} {
		t.Run(mode, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				var all []*machine
				if mode == "strong" {
					all = w.threeStandalone(asCache)
				} else {
					n1, n2, n3 := w.three(asCache)
					all = []*machine{n1, n2, n3}
				}
				configure := func(name string, value any) {
					for _, c := range clients(all...) {
						do(t, c, "CONFIG", "SET", name, value)
					}
				}
				var load *cacheLoad
				for _, policy := range []string{"volatile-ttl", "allkeys-lfu", "allkeys-lru"} {
					do(t, all[0].client(), "FLUSHALL")
					configure("maxmemory-policy", policy)
					load = newCacheLoad(t, all[0].client(), inDatabases(4, all...)...)
					load.run(30, 10*time.Millisecond)
					w.full(cacheLimit, all...)
				}
				load.readSessions()
				configure("maxmemory", cacheLimit/4)
				time.Sleep(2 * time.Second)
				w.full(cacheLimit/4, all...)
				load.readSessions()
			})
		})
	}
}

func TestAReadThatAnyOwnerAnswersCountsAsAUse(t *testing.T) {
	readOnly := func(o *redis.Options) {
		o.OnConnect = func(_ context.Context, c *redis.Conn) error { return c.ReadOnly(background).Err() }
	}
	for _, c := range []struct {
		policy, how string
	}{
		{"allkeys-lru", "READONLY"}, {"allkeys-lfu", "R=1"}, {"allkeys-lru", "script"},
		{"allkeys-lru", "quorum script"}, {"allkeys-lfu", "quorum script"},
	} {
		t.Run(c.policy+" "+c.how, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, _ := w.three(cacheWith(c.policy))
				reader := n2.client(readOnly)
				if c.how == "R=1" {
					reader = n2.client()
					do(t, reader, "CONFIG", "SET", "r", 1)
				}
				if c.how == "quorum script" {
					reader = n2.client()
				}
				load := newCacheLoad(t, n1.client(), reader)
				if strings.HasSuffix(c.how, "script") {
					load.read = func(c redis.Pipeliner, key string) *redis.Cmd {
						return c.EvalRO(background, "return redis.call('get', KEYS[1])", []string{key})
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
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", standalone, small).up()
		w.awaitReadiness(n1)
		value := func(i int) string { return fmt.Sprint(i, strings.Repeat(".", 16<<10)) }
		written := 0
		write := func(m *machine, pages int) {
			for c := m.client(); pages > 0; pages-- {
				do(t, c, "SET", fmt.Sprint("page", written), value(written))
				written++
			}
		}
		write(n1, 900)
		all := []*machine{n1, w.machine("n2", joining("n1"), small).up(), w.machine("n3", joining("n1"), small).up()}
		w.together(30*time.Second, all...)
		leader := w.awaitStrongLeader(0, 3, all...)
		write(all[1], 100)
		w.full(limit, all...)
		before := do(t, n1.client(), "KEYS", "*").([]any)
		if st := n1.status(); st.BlockingReads+st.BackgroundReads == 0 || st.StrongStats.SnapshotsSent == 0 {
			t.Fatalf("n1 has read no row from disk, or has sent no snapshot: %+v", st.StrongStats)
		}

		leader.kill()
		rest := without(all, leader)
		c := rest[0].client()
		want(t, c, len(before), "DBSIZE")
		for _, key := range before {
			var i int
			_, _ = fmt.Sscanf(key.(string), "page%d", &i) // a wrong number fails the comparison
			want(t, c, value(i), "GET", key)
		}
		write(rest[1], 300)
		w.full(limit, rest...)
		leader.up()
		w.awaitStrongLeader(0, 3, all...)
		w.full(limit, all...)
		want(t, leader.client(), value(written-1), "GET", fmt.Sprint("page", written-1))
	})
}

// A monitor that polls TTLs must not keep unread keys in the cache.
func TestAskingAboutAKeyIsNoUse(t *testing.T) {
	for mode, changes := range map[string][]change{"merging": nil, "strong": {standalone}} {
		t.Run(mode, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three(append(changes, cacheWith("allkeys-lru"))...)
				w.awaitReadiness(n1, n2, n3)
				do(t, n1.client(), "SET", "k", "v")
				time.Sleep(10 * time.Second)
				for _, c := range clients(n1, n2, n3) {
					for _, command := range []string{"EXISTS", "TYPE", "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"} {
						do(t, c, command, "k")
					}
					do(t, c, "OBJECT", "ENCODING", "k")
					do(t, c, "MEMORY", "USAGE", "k")
				}
				if idle := do(t, n1.client(), "OBJECT", "IDLETIME", "k").(int64); idle < 10 {
					t.Errorf("the key has been idle for %d s", idle)
				}
				do(t, n2.client(), "TOUCH", "k")
				want(t, n1.client(), 0, "OBJECT", "IDLETIME", "k")
			})
		})
	}
}
