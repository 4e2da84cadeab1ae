package commands

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// Scripts as applications send them.
var (
	// Redlock, Laravel
	release = redis.NewScript(
		`if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end`)
	// Laravel's cache
	add = redis.NewScript(
		`return redis.call('exists', KEYS[1]) < 1 and redis.call('setex', KEYS[1], ARGV[2], ARGV[1])`)
	extend = redis.NewScript(`local token = redis.call('get', KEYS[1])
		if not token or token ~= ARGV[1] then return 0 end
		local left = redis.call('pttl', KEYS[1])
		if left < 0 then return 0 end
		redis.call('pexpire', KEYS[1], ARGV[2] + left)
		return 1`)
	fixedWindow = redis.NewScript(`local n = redis.call('incr', KEYS[1])
		if n == 1 then redis.call('pexpire', KEYS[1], ARGV[1]) end
		return n`)
	slidingWindow = redis.NewScript(`local now = tonumber(ARGV[1])
		redis.call('zremrangebyscore', KEYS[1], '-inf', now - ARGV[2])
		if redis.call('zcard', KEYS[1]) >= tonumber(ARGV[3]) then return 0 end
		redis.call('zadd', KEYS[1], now, ARGV[4])
		redis.call('pexpire', KEYS[1], ARGV[2])
		return 1`)
	tokenBucket = redis.NewScript(`local rate, size, now = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
		local b = redis.call('hmget', KEYS[1], 'tokens', 'at')
		local tokens = math.min(size, (tonumber(b[1]) or size) + (now - (tonumber(b[2]) or now)) * rate / 1000)
		local allowed = tokens >= 1
		if allowed then tokens = tokens - 1 end
		redis.call('hset', KEYS[1], 'tokens', tokens, 'at', now)
		return {allowed and 1 or 0, tostring(tokens)}`)
	take = redis.NewScript(`local job = redis.call('lpop', KEYS[1])
		if job then
			redis.call('hset', KEYS[2], cjson.decode(job).id, job)
			redis.call('zadd', KEYS[3], ARGV[1], cjson.decode(job).id)
		end
		return {job, redis.call('llen', KEYS[1])}`)
)

func wantRun(t *testing.T, c *redis.Client, answer any, s *redis.Script, keys []string, args ...any) {
	t.Helper()
	got, err := s.Run(Background, c, keys, args...).Result()
	if err != nil && err != redis.Nil || fmt.Sprint(got) != fmt.Sprint(answer) {
		t.Errorf("%v %v answers %v (%v), want %v", keys, args, got, err, answer)
	}
}

func TestApplicationScripts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(w.Three())
		wantRun(t, n[0], "OK", add, []string{"lock"}, "mine", 10)
		wantRun(t, n[1], nil, add, []string{"lock"}, "theirs", 10)
		wantRun(t, n[2], 0, release, []string{"lock"}, "theirs")
		wantRun(t, n[1], 1, extend, []string{"lock"}, "mine", 5000)
		Want(t, n[0], 15, "TTL", "lock")
		wantRun(t, n[1], 1, release, []string{"lock"}, "mine")
		wantRun(t, n[2], "OK", add, []string{"lock"}, "theirs", 10)

		for i := 1; i <= 5; i++ {
			wantRun(t, n[i%3], i, fixedWindow, []string{"fixed"}, 1000)
			allowed := 0
			if i <= 3 {
				allowed = 1
			}
			wantRun(t, n[i%3], allowed, slidingWindow, []string{"sliding"}, 1000+i, 1000, 3, i)
			wantRun(t, n[i%3], []any{allowed, max(0, 3-i)}, tokenBucket, []string{"bucket"}, 1, 3, 0)
		}
		time.Sleep(1100 * time.Millisecond)
		wantRun(t, n[0], 1, fixedWindow, []string{"fixed"}, 1000)
		wantRun(t, n[0], 1, slidingWindow, []string{"sliding"}, 3000, 1000, 3, "x")
		wantRun(t, n[0], []any{1, 1}, tokenBucket, []string{"bucket"}, 1, 3, 2000)

		Do(t, n[0], "RPUSH", "{q}jobs", `{"id":"a"}`, `{"id":"b"}`)
		queue := []string{"{q}jobs", "{q}taken", "{q}due"}
		wantRun(t, n[1], []any{`{"id":"a"}`, 1}, take, queue, 5)
		wantRun(t, n[2], []any{`{"id":"b"}`, 0}, take, queue, 6)
		wantRun(t, n[0], []any{nil, 0}, take, queue, 7)
		Want(t, n[0], []any{"a", "b"}, "ZRANGE", "{q}due", 0, -1)
		Want(t, n[1], 2, "HLEN", "{q}taken")
	})
}

// Every node finds a script that one node has run or loaded. The writes of a script before its failure stay, and its
// error is the reply. That also holds if it only created keys or only removed some, which the owners vote on.
func TestAScriptFailsAfterItHasWritten(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(w.Three())
		for _, command := range []string{
			"'del', '{t}k'", "'set', '{t}k', 2", "'get', '{t}k') redis.call('set', '{t}new', 1",
		} {
			Do(t, n[0], "DEL", "{t}new", "{t}k")
			Do(t, n[0], "SET", "{t}k", 1)
			WantError(t, n[1], "ERR user_script:1: no more ", "EVAL", "redis.call("+command+") error('no more')", 0)
		}
		if got := fmt.Sprint(Do(t, n[2], "MGET", "{t}k", "{t}new")); got != "[1 1]" {
			t.Errorf("afterwards there is %s", got)
		}
	})
}

func TestScriptsAreKnownToAllNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n := Clients(n1, n2, n3)
		Do(t, n[0], "EVAL", "return 'seen'", 0)
		seen := redis.NewScript("return 'seen'").Hash()
		Want(t, n[1], "seen", "EVALSHA", seen, 0)
		loaded := Do(t, n[0], "SCRIPT", "LOAD", "return 'loaded'")
		n1.Kill()
		time.Sleep(3 * time.Second)
		Want(t, n[2], "seen", "EVALSHA", seen, 0) // by n2
		Want(t, n[2], "loaded", "EVALSHA", loaded, 0)
		Want(t, n[1], []any{1, 1, 0}, "SCRIPT", "EXISTS", seen, loaded, "x")
		Do(t, n[1], "SCRIPT", "FLUSH")
		WantError(t, n[2], "NOSCRIPT ", "EVALSHA", loaded, 0)
	})
}

// Clients take locks by a script and release them by another one, while nodes die, return and are cut off. No two ever
// hold one.
func TestLocksByScriptHaveOneHolder(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		machines := make([]*Machine, 3)
		machines[0], machines[1], machines[2] = w.Three()
		const locks = 3
		var holders [locks]atomic.Int32
		var taken atomic.Int64
		var all sync.WaitGroup
		done := make(chan struct{})
		for worker := range 9 {
			c := machines[worker%3].Client(func(o *redis.Options) {
				o.Dialer, o.MaxRetries = w.Dialer(machines[worker%3].IP), -1
			})
			all.Go(func() {
				for i := 0; ; i++ {
					select {
					case <-done:
						return
					case <-time.After(time.Duration(10+worker) * time.Millisecond):
					}
					lock, token := (worker+i)%locks, fmt.Sprint(worker, "-", i)
					key := []string{fmt.Sprint("lock", lock)}
					if got, err := add.Run(Background, c, key, token, 10).Result(); err == nil && got == "OK" {
						if n := holders[lock].Add(1); n != 1 {
							t.Errorf("%s has %d holders", key, n)
						}
						taken.Add(1)
						time.Sleep(20 * time.Millisecond)
						holders[lock].Add(-1)
					}
					for try := 0; try < 3 && release.Run(Background, c, key, token).Err() != nil; try++ {
						time.Sleep(100 * time.Millisecond)
					}
				}
			})
		}
		for round := range 4 {
			m := machines[round%3]
			time.Sleep(2 * time.Second)
			if round%2 == 0 {
				m.Kill()
				time.Sleep(2 * time.Second)
				m.Up()
			} else {
				w.Net.Isolate(m.IP)
				time.Sleep(3 * time.Second)
				w.Net.HealAll()
			}
		}
		close(done)
		all.Wait()
		if taken.Load() < 100 {
			t.Errorf("only %d locks were taken", taken.Load())
		}
		t.Log(taken.Load(), "locks")
	})
}

// A long-running script can be a conditional write too: the minority of a network partition grants no lock, although it
// accepts plain writes.
func TestLongScriptsUseConditionalWrites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(func(o *node.Options) { o.R, o.W = 1, 1 })
		c := n1.Client(func(o *redis.Options) { o.Dialer, o.MaxRetries = w.Dialer(n1.IP), -1 })
		const long = GoLong + `return redis.call('exists', KEYS[1]) < 1 and redis.call('set', KEYS[1], 1)`
		Want(t, c, "OK", "EVAL", long, 1, "before")
		w.Net.Isolate(n1.IP)
		time.Sleep(5 * time.Second)
		Want(t, c, "OK", "SET", "plain", 1)
		WantError(t, c, "NOREPLICAS ", "EVAL", long, 1, "lock")
	})
}

// A conditional write with an uncertain outcome may be a sibling of the holder's value, and may be the visible one. The
// client that cleans up after it must leave the holder's lock.
func TestLockReleaseKeepsSibling(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(w.Three())
		each := redis.NewScript(`for _, k in ipairs(KEYS) do if redis.call('get', k) == ARGV[1] then ` +
			`redis.pcall('del', k) end end return 1`)
		for _, s := range []*redis.Script{release, release, each} { // the first call of a script is interpreted
			Do(t, n[0], "SET", "lock", "holder")
			Do(t, n[0], "VSET", "lock", "", "doubtful")
			Want(t, n[1], "doubtful", "GET", "lock")
			wantRun(t, n[1], 1, s, []string{"lock"}, "doubtful")
			Want(t, n[2], "holder", "GET", "lock")
		}
	})
}

// A script's messages are delivered after it ends, wherever it ran.
func TestScriptsPublish(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(w.Three())
		s := n[2].Subscribe(Background, "news")
		defer s.Close()
		if _, err := s.Receive(Background); err != nil {
			t.Fatal(err)
		}
		for i, script := range []string{
			`redis.call('set', KEYS[1], 'v') return redis.call('publish', 'news', 'wrote')`,
			`return redis.call('publish', 'news', 'only told')`,
			GoLong + `return redis.call('publish', 'news', 'late')`,
		} {
			Want(t, n[i], 1, "EVAL", script, 1, "k")
			m, err := s.ReceiveMessage(Background)
			if err != nil || m.Payload != []string{"wrote", "only told", "late"}[i] {
				t.Errorf("%v %v", m, err)
			}
		}
	})
}

// Every node stores the functions on its disk. A node that was down or cut off fetches the missed ones when it returns.
func TestFunctionsAreOnAllNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		library := func(name, answer string) string {
			return fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() return '%s' end)",
				name, name, answer)
		}
		Do(t, n1.Client(), "FUNCTION", "LOAD", library("first", "old"))
		Want(t, n2.Client(), "old", "FCALL", "first", 0)
		n3.Kill()
		time.Sleep(3 * time.Second)
		Do(t, n2.Client(), "FUNCTION", "LOAD", "REPLACE", library("first", "new"))
		Do(t, n2.Client(), "FUNCTION", "LOAD", library("second", "x"))
		n3.Up()
		w.Together(15*time.Second, n1, n2, n3)
		w.Eventually(5*time.Second, "n3 has the new library", func() string {
			if got := Do(t, n3.Client(), "FCALL", "first", 0); got != "new" {
				return fmt.Sprint(got)
			}
			return ""
		})
		Want(t, n3.Client(), "x", "FCALL", "second", 0)
		for _, m := range []*Machine{n1, n2, n3} {
			m.Kill()
		}
		for _, m := range []*Machine{n1, n2, n3} {
			m.Up()
		}
		w.Together(15*time.Second, n1, n2, n3)
		Want(t, n1.Client(), "new", "FCALL", "first", 0)
		Do(t, n3.Client(), "FUNCTION", "FLUSH")
		Want(t, n1.Client(), []any{}, "FUNCTION", "LIST")
	})
}
