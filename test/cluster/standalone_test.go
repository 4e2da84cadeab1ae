package cluster

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

func standalone(o *node.Options) { o.Standalone = true }

// awaitReadiness waits until /readyz of the machines would answer 200.
func (w *world) awaitReadiness(machines ...*machine) {
	w.t.Helper()
	for _, m := range machines {
		w.eventually(20*time.Second, m.name+" is ready", m.life.node.NotReady)
	}
}

// standaloneCluster starts three nodes with --standalone, whose scripts can sleep.
func standaloneCluster(w *world) []*machine {
	w.t.Helper()
	n1, n2, n3 := w.three(standalone, func(o *node.Options) { o.Log = slog.New(sleeper{w.logs.of(o.Name).Handler()}) })
	w.awaitReadiness(n1, n2, n3)
	return []*machine{n1, n2, n3}
}

// converse sends "COMMAND ARG ... => reply" lines on one connection.
func converse(t *testing.T, c *redis.Conn, lines string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		command, reply, _ := strings.Cut(strings.TrimSpace(line), " => ")
		var args []any
		for word := range strings.FieldsSeq(command) {
			args = append(args, word)
		}
		want(t, c, reply, args...)
	}
}

func TestStandaloneCommandsUseAnyKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		for _, m := range standaloneCluster(w) {
			for _, db := range []int{0, 3} {
				c := m.client(func(o *redis.Options) { o.DB = db }).Conn()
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
				want(t, c, 1, "EVAL", `redis.call('set', 'y', 1) redis.call('del', unpack(redis.call('keys', 'x')))
					return redis.call('dbsize')`, 0)
				converse(t, c, "FLUSHALL => OK\nDBSIZE => 0")
			}
		}
	})
}

func TestStandaloneListsMoreKeysThanATickMay(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", standalone).up()
		w.awaitReadiness(n1)
		const n = 21_000
		c, pairs := n1.client().Conn(), []any{"MSET"}
		for i := range n {
			pairs = append(pairs, i, "v")
		}
		want(t, c, "OK", pairs...)
		var scanned []string
		for keys := c.Scan(background, 0, "", 3000).Iterator(); keys.Next(background); {
			scanned = append(scanned, keys.Val())
		}
		if keys := c.Keys(background, "*").Val(); len(keys) != n || !slices.Equal(keys, scanned) {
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
	inBubble(t, func(t *testing.T, w *world) {
		all := standaloneCluster(w)
		for i, m := range all {
			c, other := m.client(), all[(i+1)%3].client()
			want(t, c, "OK", "RING", "CONFIG", "SET", "notify-keyspace-events", "Ex$")
			events := c.Subscribe(background, "__keyevent@0__:expired")
			w.atEnd(func() { _ = events.Close() })
			want(t, other, "OK", "XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
			var blocked sync.WaitGroup
			blocked.Go(func() { want(t, c, "[b job]", "BLPOP", "a", "b", 5) })
			blocked.Go(func() { want(t, c, "moved", "BLMOVE", "from", "to", "LEFT", "LEFT", 5) })
			blocked.Go(func() {
				want(t, c, "map[s:[[1-1 [f v]]]]", "XREADGROUP", "GROUP", "g", "c", "BLOCK", 5000, "STREAMS", "s", ">")
			})
			time.Sleep(300 * time.Millisecond)
			do(t, other, "EVAL", `redis.call('rpush', 'b', 'job') redis.call('rpush', 'from', 'moved')
				redis.call('xadd', 's', '1-1', 'f', 'v') redis.call('set', 'brief', 1, 'px', 50)`, 0)
			blocked.Wait()
			if event, err := events.ReceiveMessage(background); err != nil || event.Payload != "brief" {
				t.Fatalf("the expiry is announced as %v, %v", event, err)
			}

			cache := m.cacher("NOLOOP")
			cache.get("own")
			cache.ask("SET own 1")
			time.Sleep(200 * time.Millisecond)
			cache.ask("PING")
			if cache.told > 0 {
				t.Fatalf("in spite of NOLOOP, a client of %s is told of its own write", m.name)
			}
			clear(cache.kept)
			for _, write := range [][]any{{"MSET", "k", 1, "l", 1}, {"RENAME", "k", "l"}, {"INCR", "k"}, {"FLUSHDB"}} {
				cache.get("k")
				if len(cache.kept) == 0 {
					t.Fatal("the client may not cache a key that nobody has changed")
				}
				do(t, other, write...)
				time.Sleep(200 * time.Millisecond)
				cache.ask("PING")
				if len(cache.kept) > 0 {
					t.Fatalf("after %v, the client still caches %v", write, cache.kept)
				}
			}
		}
	})
}

func TestStandaloneInvalidatesANodesCachesBeforeItAcknowledgesAWrite(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		for _, m := range standaloneCluster(w) {
			c, cache := m.client(), m.cacher("")
			for i := range 20 {
				want(t, c, "OK", "SET", "k", i)
				cache.ask("PING")
				if cache.get("k") != fmt.Sprint(i) {
					t.Fatalf("after SET k %d, a client of %s caches %v", i, m.name, cache.kept)
				}
				cache.get("other")
				if i > 0 && cache.told != i {
					t.Fatalf("%d writes have caused %d invalidations at %s", i, cache.told, m.name)
				}
			}
			converse(t, c.Conn(), "MULTI => OK\nFLUSHDB => QUEUED\nEXEC => [OK]")
			cache.ask("PING")
			if len(cache.kept) > 0 || cache.told != 19 {
				t.Fatalf("a flush has sent %d single keys, and left %v", cache.told-19, cache.kept)
			}
		}
	})
}

func TestStandaloneRunsALongScriptBesideWriters(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all, total := clients(standaloneCluster(w)...), 0
		for _, c := range all {
			var writers sync.WaitGroup
			for _, writer := range all {
				writers.Go(func() {
					for range 10 {
						do(t, writer, "INCR", "n")
						time.Sleep(20 * time.Millisecond)
					}
				})
			}
			time.Sleep(50 * time.Millisecond)
			do(t, c, "EVAL", goLong+`local n = redis.call('get', 'n') `+sleep2000+sleep100+
				`redis.call('set', 'n', n + 100)`, 0)
			writers.Wait()
			total += 130
			want(t, c, total, "GET", "n")
		}
	})
}

func TestStandaloneIsDecidedAtBootstrap(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2 := w.machine("n1", bootstrapping("n1", "n2"), standalone), w.machine("n2", bootstrapping("n1", "n2"))
		for _, m := range []*machine{n1, n2} {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Second)
		for _, m := range []*machine{n1, n2} {
			wantError(t, m.client(), "LOADING n1 was started with --standalone and n2 without", "GET", "k")
		}
		n2.stop()
		standalone(&n2.opts)
		w.awaitReadiness(n2.up(), n1)
		want(t, n2.client(), "OK", "SET", "k", "v")

		joiner := w.machine("n3", joining("n1")).up()
		w.awaitReadiness(joiner)
		want(t, joiner.client(), "v", "GET", "k")
		want(t, joiner.client(), "map[standalone:yes]", "CONFIG", "GET", "standalone")
		wantError(t, joiner.client(), "ERR This instance has cluster support disabled", "CLUSTER", "SLOTS")
	})
}

func TestAMergingClusterRefusesStandaloneNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const refusal = "bootstrapped without --standalone"
		n1, n2 := w.machine("n1").up(), w.machine("n2", joining("n1"), standalone)
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		if err := <-n2.life.node.Failed(); !strings.Contains(err.Error(), refusal) || n1.status().Members != 1 {
			t.Errorf("joining ends with %v, and leaves %d members", err, n1.status().Members)
		}
		n1.stop()
		standalone(&n1.opts)
		if err := n1.start(); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("a member starts with %v", err)
		}
		n3 := w.machine("n3", standalone, func(o *node.Options) { o.FeatureLevel = 2 })
		if err := n3.start(); err == nil || !strings.Contains(err.Error(), "remove --feature-level") {
			t.Errorf("at feature level 2, a node starts with %v", err)
		}
	})
}

func TestStandaloneIsReadyAfterColdAndRollingRestarts(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := standaloneCluster(w)
		want(t, all[0].client(), 1, "INCR", "n")
		powerCut(0, all...)
		all[0].up()
		time.Sleep(2 * time.Second)
		if all[0].life.node.NotReady() == "" {
			t.Fatal("a node is ready without a majority")
		}
		w.awaitReadiness(all[1].up(), all[2].up(), all[0])
		for i, m := range all {
			m.stop()
			w.awaitReadiness(m.up())
			began := time.Now()
			want(t, m.client(), i+2, "INCR", "n")
			if time.Since(began) > 100*time.Millisecond {
				t.Errorf("a write to %s waits for %v, although the node is ready", m.name, time.Since(began))
			}
		}
	})
}
