package strong

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// converse sends "COMMAND ARG ... => reply" lines on one connection.
func converse(t *testing.T, c *redis.Conn, lines string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		command, reply, _ := strings.Cut(strings.TrimSpace(line), " => ")
		var args []any
		for word := range strings.FieldsSeq(command) {
			args = append(args, word)
		}
		Want(t, c, reply, args...)
	}
}

func TestStandaloneCommandsUseAnyKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		for _, m := range StandaloneCluster(w) {
			for _, db := range []int{0, 3} {
				c := m.Client(func(o *redis.Options) { o.DB = db }).Conn()
				converse(t, c, `
					RANDOMKEY => <nil>
					MSET w_a 2 w_b 1 o_a A o_b B => OK
					RPUSH l a b => 2
					SORT l BY w_* GET o_* STORE sorted => 2
					RENAME sorted s => OK
					COPY s t => 1
					LRANGE t 0 -1 => [B A]
					DEL w_a w_b o_a o_b s t => 6
					KEYS * => [l]
					SCAN 0 => [0 [l]]
					RANDOMKEY => l
					WATCH l x => OK
					MULTI => OK
					SET x 1 => QUEUED
					DBSIZE => QUEUED
					KEYS x => QUEUED
					FLUSHDB => QUEUED
					SET y 1 => QUEUED
					SCAN 0 => QUEUED
					RANDOMKEY => QUEUED
					EXEC => [OK 2 [x] OK OK [0 [y]] y]
					WAIT 2 0 => 1
					WAITAOF 1 1 0 => [1 1]
					CONFLICTS COUNT => 0
					COPY y z DB 7 => 1
					MOVE y 7 => 1
					MULTI => OK
					SET x 1 => QUEUED
					SELECT 7 => QUEUED
					MGET y z => QUEUED
					EXEC => [OK OK [1 1]]
					FLUSHDB => OK
					DBSIZE => 0
					SELECT `+fmt.Sprint(db)+` => OK`)
				Want(t, c, 1, "EVAL", `redis.call('set', 'y', 1) redis.call('del', unpack(redis.call('keys', 'x')))
					return redis.call('dbsize')`, 0)
				converse(t, c, "FLUSHALL => OK\nDBSIZE => 0")
			}
		}
	})
}

func TestStandaloneListsMoreKeysThanATickMay(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", Standalone).Up()
		w.AwaitReadiness(n1)
		const n = 21_000
		c, pairs := n1.Client().Conn(), []any{"MSET"}
		for i := range n {
			pairs = append(pairs, i, "v")
		}
		Want(t, c, "OK", pairs...)
		var scanned []string
		for keys := c.Scan(Background, 0, "", 3000).Iterator(); keys.Next(Background); {
			scanned = append(scanned, keys.Val())
		}
		if keys := c.Keys(Background, "*").Val(); len(keys) != n || !slices.Equal(keys, scanned) {
			t.Fatalf("KEYS finds %d keys and SCAN %d, want the same %d", len(keys), len(scanned), n)
		}
		converse(t, c, `
			WAIT 1 0 => 0
			MULTI => OK
			INCR runs => QUEUED
			KEYS 20999 => QUEUED
			EXEC => [1 [20999]]`)
	})
}

// Each node is tried, so the client is on the leader once and on a follower twice.
func TestStandaloneWakesAndNotifiesClientsOfAnyNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := StandaloneCluster(w)
		for i, m := range all {
			c, other := m.Client(), all[(i+1)%3].Client()
			Want(t, c, "OK", "RING", "CONFIG", "SET", "notify-keyspace-events", "Ex$")
			events := c.Subscribe(Background, "__keyevent@0__:expired")
			w.AtEnd(func() { _ = events.Close() })
			Want(t, other, "OK", "XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
			var blocked sync.WaitGroup
			blocked.Go(func() { Want(t, c, "[b job]", "BLPOP", "a", "b", 5) })
			blocked.Go(func() { Want(t, c, "moved", "BLMOVE", "from", "to", "LEFT", "LEFT", 5) })
			blocked.Go(func() {
				Want(t, c, "map[s:[[1-1 [f v]]]]", "XREADGROUP", "GROUP", "g", "c", "BLOCK", 5000, "STREAMS", "s", ">")
			})
			time.Sleep(300 * time.Millisecond)
			Do(t, other, "EVAL", `redis.call('rpush', 'b', 'job') redis.call('rpush', 'from', 'moved')
				redis.call('xadd', 's', '1-1', 'f', 'v') redis.call('set', 'brief', 1, 'px', 50)`, 0)
			blocked.Wait()
			if event, err := events.ReceiveMessage(Background); err != nil || event.Payload != "brief" {
				t.Fatalf("the expiry is announced as %v, %v", event, err)
			}

			cache := m.Cacher("NOLOOP")
			cache.Get("own")
			cache.Ask("SET own 1")
			time.Sleep(200 * time.Millisecond)
			cache.Ask("PING")
			if cache.Told > 0 {
				t.Fatalf("in spite of NOLOOP, a client of %s is told of its own write", m.Name)
			}
			clear(cache.Kept)
			for _, write := range [][]any{{"MSET", "k", 1, "l", 1}, {"RENAME", "k", "l"}, {"INCR", "k"}, {"FLUSHDB"}} {
				cache.Get("k")
				if len(cache.Kept) == 0 {
					t.Fatal("the client may not cache a key that nobody has changed")
				}
				Do(t, other, write...)
				time.Sleep(200 * time.Millisecond)
				cache.Ask("PING")
				if len(cache.Kept) > 0 {
					t.Fatalf("after %v, the client still caches %v", write, cache.Kept)
				}
			}
		}
	})
}

func TestStandaloneInvalidatesANodesCachesBeforeItAcknowledgesAWrite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		for _, m := range StandaloneCluster(w) {
			c, cache := m.Client(), m.Cacher("")
			for i := range 20 {
				Want(t, c, "OK", "SET", "k", i)
				cache.Ask("PING")
				if cache.Get("k") != fmt.Sprint(i) {
					t.Fatalf("after SET k %d, a client of %s caches %v", i, m.Name, cache.Kept)
				}
				cache.Get("other")
				if i > 0 && cache.Told != i {
					t.Fatalf("%d writes have caused %d invalidations at %s", i, cache.Told, m.Name)
				}
			}
			converse(t, c.Conn(), "MULTI => OK\nFLUSHDB => QUEUED\nEXEC => [OK]")
			cache.Ask("PING")
			if len(cache.Kept) > 0 || cache.Told != 19 {
				t.Fatalf("a flush has sent %d single keys, and left %v", cache.Told-19, cache.Kept)
			}
		}
	})
}

func TestStandaloneRunsALongScriptBesideWriters(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all, total := Clients(StandaloneCluster(w)...), 0
		for _, c := range all {
			var writers sync.WaitGroup
			for _, writer := range all {
				writers.Go(func() {
					for range 10 {
						Do(t, writer, "INCR", "n")
						time.Sleep(20 * time.Millisecond)
					}
				})
			}
			time.Sleep(50 * time.Millisecond)
			Do(t, c, "EVAL", GoLong+`local n = redis.call('get', 'n') `+Sleep2000+Sleep100+
				`redis.call('set', 'n', n + 100)`, 0)
			writers.Wait()
			total += 130
			Want(t, c, total, "GET", "n")
		}
	})
}

func TestStandaloneIsDecidedAtBootstrap(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2 := w.Machine("n1", Bootstrapping("n1", "n2"), Standalone), w.Machine("n2", Bootstrapping("n1", "n2"))
		for _, m := range []*Machine{n1, n2} {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Second)
		for _, m := range []*Machine{n1, n2} {
			WantError(t, m.Client(), "LOADING n1 was started with --standalone and n2 without", "GET", "k")
		}
		n2.Stop()
		Standalone(&n2.Opts)
		w.AwaitReadiness(n2.Up(), n1)
		Want(t, n2.Client(), "OK", "SET", "k", "v")

		joiner := w.Machine("n3", Joining("n1")).Up()
		w.AwaitReadiness(joiner)
		Want(t, joiner.Client(), "v", "GET", "k")
		Want(t, joiner.Client(), "map[standalone:yes]", "CONFIG", "GET", "standalone")
		WantError(t, joiner.Client(), "ERR This instance has cluster support disabled", "CLUSTER", "SLOTS")
	})
}

func TestAMergingClusterRefusesStandaloneNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const refusal = "bootstrapped without --standalone"
		n1, n2 := w.Machine("n1").Up(), w.Machine("n2", Joining("n1"), Standalone)
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		if err := <-n2.Life.Node.Failed(); !strings.Contains(err.Error(), refusal) || n1.Status().Members != 1 {
			t.Errorf("joining ends with %v, and leaves %d members", err, n1.Status().Members)
		}
		n1.Stop()
		Standalone(&n1.Opts)
		if err := n1.Start(); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("a member starts with %v", err)
		}
		n3 := w.Machine("n3", Standalone, func(o *node.Options) { o.FeatureLevel = 2 })
		if err := n3.Start(); err == nil || !strings.Contains(err.Error(), "remove --feature-level") {
			t.Errorf("at feature level 2, a node starts with %v", err)
		}
	})
}

func TestStandaloneIsReadyAfterColdAndRollingRestarts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := StandaloneCluster(w)
		Want(t, all[0].Client(), 1, "INCR", "n")
		PowerCut(0, all...)
		all[0].Up()
		time.Sleep(2 * time.Second)
		if all[0].Life.Node.NotReady() == "" {
			t.Fatal("a node is ready without a majority")
		}
		w.AwaitReadiness(all[1].Up(), all[2].Up(), all[0])
		for i, m := range all {
			m.Stop()
			w.AwaitReadiness(m.Up())
			began := time.Now()
			Want(t, m.Client(), i+2, "INCR", "n")
			if time.Since(began) > 100*time.Millisecond {
				t.Errorf("a write to %s waits for %v, although the node is ready", m.Name, time.Since(began))
			}
		}
	})
}
