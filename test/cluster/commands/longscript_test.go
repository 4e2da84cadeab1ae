package commands

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// sleepyCluster starts three nodes whose scripts can sleep. The first coordinates the keys with the hash tag {k}.
func sleepyCluster(t *testing.T, w *World) []*Machine {
	n1, n2, n3 := w.Three(func(o *node.Options) {
		o.Log = slog.New(Sleeper{Handler: w.Logs.Of(o.Name).Handler()})
	})
	return CoordinatorFirst(t, "{k}", n1, n2, n3)
}

// The script outlasts the deadline of an operation. Writes to its slot wait for it, and nothing else does.
func TestALongScriptStopsOnlyWritesToItsSlot(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(sleepyCluster(t, w)...)
		const increment = GoLong + `local n = redis.call('get', KEYS[1]) ` + Sleep2000 +
			`redis.call('set', KEYS[1], n + 1) redis.call('rpush', '{k}list', unpack(ARGV)) return n + 1`
		for i, c := range n {
			Do(t, c, "SET", "{k}n", 10)
			script := Meanwhile(c, "EVAL", increment, 1, "{k}n", "a", "b")
			write := Meanwhile(n[(i+1)%3], "INCR", "{k}n")
			began := time.Now()
			for key := range 60 { // some are in the script's partition, and use up the dots that it began with
				Do(t, n[key%3], "SET", fmt.Sprint("other", key), i)
				Want(t, n[key%3], "10", "GET", "{k}n")
			}
			if took := time.Since(began); took > time.Second {
				t.Errorf("reads and other slots waited for %v", took)
			}
			WantPrefix(t, script()+" "+write(), "11 12")
		}
		for _, c := range n {
			Want(t, c, []any{"a", "b", "a", "b", "a", "b"}, "LRANGE", "{k}list", 0, -1)
		}
	})
}

func TestLongScriptsFinishBesideWriters(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(sleepyCluster(t, w)...)
		const (
			increment = `local n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('set', KEYS[1], n) ` +
				`return redis.call('sadd', '{k}set', n)`
			count = GoLong + `local n = redis.call('get', KEYS[1]) ` + Sleep100 +
				`return (n or 0) - redis.call('scard', '{k}set')`
		)
		var all sync.WaitGroup
		for i := range 30 {
			all.Go(func() {
				for round := range 5 {
					text, command, reply := increment, "EVAL", "1"
					if round == i%5 && i < 9 {
						text = GoLong + Sleep100 + increment
					} else if round == i%5 && i < 15 {
						text, command, reply = count, "EVAL_RO", "0"
					}
					if got, err := n[i%3].Do(Background, command, text, 1, "{k}n").Result(); fmt.Sprint(got) != reply {
						t.Errorf("%s: got %v (%v), want %s", text, got, err, reply)
					}
				}
			})
		}
		all.Wait()
		Want(t, n[1], "144", "GET", "{k}n")
	})
}

func TestLongScriptsInTransactions(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(sleepyCluster(t, w)...)
		c := n[1].Conn()
		defer c.Close()
		exec := func(commands ...[]any) string {
			c.Do(Background, "MULTI")
			for _, args := range commands {
				c.Do(Background, args...)
			}
			return fmt.Sprint(c.Do(Background, "EXEC").Result())
		}
		script := []any{"EVAL", GoLong + Sleep100 + `return {redis.call('incr', KEYS[1]), redis.call('spop', '{k}s')}`,
			1, "{k}a"}
		Do(t, n[0], "SADD", "{k}s", "m")
		c.Do(Background, "WATCH", "{k}a")
		WantPrefix(t, exec([]any{"SET", "{k}a", 1}, script, []any{"GET", "{k}a"}), "[OK [2 m] 2]")
		c.Do(Background, "WATCH", "{k}a")
		Do(t, n[2], "SET", "{k}a", 7)
		WantPrefix(t, exec(script), "<nil>redis: nil")
		WantPrefix(t, exec([]any{"INCR", "another slot"}, script), "[1 [8 <nil>]]")
	})
}

func TestLongScriptsAreStoppedFromAnyNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(sleepyCluster(t, w)...)
		const endless = GoLong + `redis.call('set', '{k}a', 'torn') ` + Forever
		Do(t, n[0], "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() "+endless+" end)")

		reply := Meanwhile(n[1], "EVAL", endless, 1, "{k}a")
		WantError(t, n[2], "BUSY Redis is busy running a script. You can only call SCRIPT KILL", "FUNCTION", "KILL")
		Want(t, n[2], "OK", "SCRIPT", "KILL")
		WantPrefix(t, reply(), "ERR Script killed by user")
		WantError(t, n[2], "NOTBUSY ", "SCRIPT", "KILL")

		reply = Meanwhile(n[1], "FCALL", "f", 1, "{k}a", "x")
		if got := fmt.Sprint(Do(t, n[2], "FUNCTION", "STATS")); !strings.Contains(got, "[fcall f 1 {k}a x]") {
			t.Errorf("FUNCTION STATS returns %s", got)
		}
		Want(t, n[2], "OK", "FUNCTION", "KILL")
		WantPrefix(t, reply(), "ERR Script killed by user")

		reply = Meanwhile(n[1], "EVAL", endless, 1, "{k}a")
		Want(t, n[2], 1, "SETNX", "{k}a", "after the time limit")
		WantPrefix(t, reply(), "ERR the script exceeded script-time-limit")
	})
}

// The script reads a key, sleeps, and copies the value to two keys. Something happens while it sleeps.
func TestDisturbedLongScripts(t *testing.T) {
	const script = GoLong + `local v = redis.call('get', KEYS[1]) or 'none' redis.call('append', '{k}a', v) ` +
		Sleep2000 + `redis.call('append', '{k}b', v) return v`
	for name, c := range map[string]struct {
		disturb       func(t *testing.T, w *World, m []*Machine)
		reply, copied string
	}{
		"flush":     {func(t *testing.T, _ *World, m []*Machine) { Do(t, m[2].Client(), "FLUSHALL") }, "none", "none"},
		"shutdown":  {func(_ *testing.T, _ *World, m []*Machine) { m[0].Stop() }, "v", "v"},
		"crash":     {func(_ *testing.T, _ *World, m []*Machine) { m[0].Kill() }, "UNCERTAIN ", "<nil>"},
		"lost peer": {func(_ *testing.T, _ *World, m []*Machine) { m[2].Kill() }, "v", "v"},
		"full disk": {func(_ *testing.T, _ *World, m []*Machine) { m[0].Full.Store(true) }, "v", "v"},
		"ring change": {func(t *testing.T, _ *World, m []*Machine) {
			m[0].W.Machine("n4", Joining("n1"), func(o *node.Options) { o.Log = m[0].Opts.Log }).Up()
		}, "v", "v"},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				m := sleepyCluster(t, w)
				client := m[1].Client()
				Do(t, client, "SET", "{k}v", "v")
				reply := Meanwhile(client, "EVAL", script, 1, "{k}v")
				c.disturb(t, w, m)
				WantPrefix(t, reply(), c.reply)
				time.Sleep(3 * time.Second)
				Want(t, client, "["+c.copied+" "+c.copied+"]", "MGET", "{k}a", "{k}b")
			})
		})
	}
}
