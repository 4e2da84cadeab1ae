package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// Pieces of Lua. Computing takes no virtual time, so a script passes time by logging a line on which the logger sleeps.
const (
	goLong    = `string.rep('x', 10000000) ` // exceeds the limits of a short run
	sleepLine = "sleep for 100 ms"
	sleep100  = `redis.log(redis.LOG_WARNING, '` + sleepLine + `') redis.call('ping') `
	sleep2000 = `for i = 1, 20 do ` + sleep100 + `end `
	forever   = `while true do ` + sleep100 + `end `
)

// sleeper is a log handler that sleeps on sleepLine.
type sleeper struct{ slog.Handler }

func (s sleeper) WithAttrs(attrs []slog.Attr) slog.Handler {
	return sleeper{s.Handler.WithAttrs(attrs)}
}

func (s sleeper) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == sleepLine {
		time.Sleep(100 * time.Millisecond)
		return nil
	}
	return s.Handler.Handle(ctx, r)
}

// sleepyCluster starts three nodes whose scripts can sleep. The first coordinates the keys with the hash tag {k}.
func sleepyCluster(t *testing.T, w *world) []*machine {
	n1, n2, n3 := w.three(func(o *node.Options) { o.Log = slog.New(sleeper{w.logs.of(o.Name).Handler()}) })
	return coordinatorFirst(t, "{k}", n1, n2, n3)
}

// coordinatorFirst reorders machines so that the first is the preferred coordinator of a key.
func coordinatorFirst(t *testing.T, key string, all ...*machine) []*machine {
	c := all[0].client()
	slot := int(c.ClusterKeySlot(background, key).Val())
	//lint:ignore SA1019 SHARDS lists each range with one node only
	for _, r := range c.ClusterSlots(background).Val() {
		for i, m := range all {
			if r.Start <= slot && slot <= r.End && r.Nodes[0].Addr == clientAddr(m.name) {
				all[0], all[i] = all[i], all[0]
				return all
			}
		}
	}
	t.Fatal("no node coordinates the slot")
	return nil
}

// meanwhile sends a command, lets 300 ms pass, and returns a function that waits for the reply or the error.
func meanwhile(c *redis.Client, args ...any) (reply func() string) {
	done := make(chan string, 1)
	go func() {
		if got, err := c.Do(background, args...).Result(); err != nil {
			done <- err.Error()
		} else {
			done <- fmt.Sprint(got)
		}
	}()
	time.Sleep(300 * time.Millisecond)
	return func() string { return <-done }
}

func wantPrefix(t *testing.T, got, prefix string) {
	t.Helper()
	if !strings.HasPrefix(got, prefix) {
		t.Errorf("got %q, want %q", got, prefix)
	}
}

// The script outlasts the deadline of an operation. Writes to its slot wait for it, and nothing else does.
func TestALongScriptStopsOnlyWritesToItsSlot(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n := clients(sleepyCluster(t, w)...)
		const increment = goLong + `local n = redis.call('get', KEYS[1]) ` + sleep2000 +
			`redis.call('set', KEYS[1], n + 1) redis.call('rpush', '{k}list', unpack(ARGV)) return n + 1`
		for i, c := range n {
			do(t, c, "SET", "{k}n", 10)
			script := meanwhile(c, "EVAL", increment, 1, "{k}n", "a", "b")
			write := meanwhile(n[(i+1)%3], "INCR", "{k}n")
			began := time.Now()
			for key := range 60 { // some are in the script's partition, and use up the dots that it began with
				do(t, n[key%3], "SET", fmt.Sprint("other", key), i)
				want(t, n[key%3], "10", "GET", "{k}n")
			}
			if took := time.Since(began); took > time.Second {
				t.Errorf("reads and other slots waited for %v", took)
			}
			wantPrefix(t, script()+" "+write(), "11 12")
		}
		for _, c := range n {
			want(t, c, []any{"a", "b", "a", "b", "a", "b"}, "LRANGE", "{k}list", 0, -1)
		}
	})
}

func TestLongScriptsFinishBesideWriters(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n := clients(sleepyCluster(t, w)...)
		const (
			increment = `local n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('set', KEYS[1], n) ` +
				`return redis.call('sadd', '{k}set', n)`
			count = goLong + `local n = redis.call('get', KEYS[1]) ` + sleep100 +
				`return (n or 0) - redis.call('scard', '{k}set')`
		)
		var all sync.WaitGroup
		for i := range 30 {
			all.Go(func() {
				for round := range 5 {
					text, command, reply := increment, "EVAL", "1"
					if round == i%5 && i < 9 {
						text = goLong + sleep100 + increment
					} else if round == i%5 && i < 15 {
						text, command, reply = count, "EVAL_RO", "0"
					}
					if got, err := n[i%3].Do(background, command, text, 1, "{k}n").Result(); fmt.Sprint(got) != reply {
						t.Errorf("%s: got %v (%v), want %s", text, got, err, reply)
					}
				}
			})
		}
		all.Wait()
		want(t, n[1], "144", "GET", "{k}n")
	})
}

func TestLongScriptsInTransactions(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n := clients(sleepyCluster(t, w)...)
		c := n[1].Conn()
		defer c.Close()
		exec := func(commands ...[]any) string {
			c.Do(background, "MULTI")
			for _, args := range commands {
				c.Do(background, args...)
			}
			return fmt.Sprint(c.Do(background, "EXEC").Result())
		}
		script := []any{"EVAL", goLong + sleep100 + `return {redis.call('incr', KEYS[1]), redis.call('spop', '{k}s')}`,
			1, "{k}a"}
		do(t, n[0], "SADD", "{k}s", "m")
		c.Do(background, "WATCH", "{k}a")
		wantPrefix(t, exec([]any{"SET", "{k}a", 1}, script, []any{"GET", "{k}a"}), "[OK [2 m] 2]")
		c.Do(background, "WATCH", "{k}a")
		do(t, n[2], "SET", "{k}a", 7)
		wantPrefix(t, exec(script), "<nil>redis: nil")
		wantPrefix(t, exec([]any{"INCR", "another slot"}, script), "[1 [8 <nil>]]")
	})
}

func TestLongScriptsAreStoppedFromAnyNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n := clients(sleepyCluster(t, w)...)
		const endless = goLong + `redis.call('set', '{k}a', 'torn') ` + forever
		do(t, n[0], "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() "+endless+" end)")

		reply := meanwhile(n[1], "EVAL", endless, 1, "{k}a")
		wantError(t, n[2], "BUSY Redis is busy running a script. You can only call SCRIPT KILL", "FUNCTION", "KILL")
		want(t, n[2], "OK", "SCRIPT", "KILL")
		wantPrefix(t, reply(), "ERR Script killed by user")
		wantError(t, n[2], "NOTBUSY ", "SCRIPT", "KILL")

		reply = meanwhile(n[1], "FCALL", "f", 1, "{k}a", "x")
		if got := fmt.Sprint(do(t, n[2], "FUNCTION", "STATS")); !strings.Contains(got, "[fcall f 1 {k}a x]") {
			t.Errorf("FUNCTION STATS returns %s", got)
		}
		want(t, n[2], "OK", "FUNCTION", "KILL")
		wantPrefix(t, reply(), "ERR Script killed by user")

		reply = meanwhile(n[1], "EVAL", endless, 1, "{k}a")
		want(t, n[2], 1, "SETNX", "{k}a", "after the time limit")
		wantPrefix(t, reply(), "ERR the script exceeded script-time-limit")
	})
}

// The script reads a key, sleeps, and copies the value to two keys. Something happens while it sleeps.
func TestDisturbedLongScripts(t *testing.T) {
	const script = goLong + `local v = redis.call('get', KEYS[1]) or 'none' redis.call('append', '{k}a', v) ` +
		sleep2000 + `redis.call('append', '{k}b', v) return v`
	for name, c := range map[string]struct {
		disturb       func(t *testing.T, w *world, m []*machine)
		reply, copied string
	}{
		"flush":     {func(t *testing.T, _ *world, m []*machine) { do(t, m[2].client(), "FLUSHALL") }, "none", "none"},
		"shutdown":  {func(_ *testing.T, _ *world, m []*machine) { m[0].stop() }, "v", "v"},
		"crash":     {func(_ *testing.T, _ *world, m []*machine) { m[0].kill() }, "UNCERTAIN ", "<nil>"},
		"lost peer": {func(_ *testing.T, _ *world, m []*machine) { m[2].kill() }, "v", "v"},
		"full disk": {func(_ *testing.T, _ *world, m []*machine) { m[0].full.Store(true) }, "v", "v"},
		"ring change": {func(t *testing.T, _ *world, m []*machine) {
			m[0].w.machine("n4", joining("n1"), func(o *node.Options) { o.Log = m[0].opts.Log }).up()
		}, "v", "v"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				m := sleepyCluster(t, w)
				client := m[1].client()
				do(t, client, "SET", "{k}v", "v")
				reply := meanwhile(client, "EVAL", script, 1, "{k}v")
				c.disturb(t, w, m)
				wantPrefix(t, reply(), c.reply)
				time.Sleep(3 * time.Second)
				want(t, client, "["+c.copied+" "+c.copied+"]", "MGET", "{k}a", "{k}b")
			})
		})
	}
}
