package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"shoal/internal/node"
	"shoal/resp"
)

// checkShownSite checks what a machine tells cluster clients, and that one of them stays in its site.
func (x *wan) checkShownSite(site string, seed *machine) {
	t := x.t
	t.Helper()
	c := seed.client()
	for _, sub := range []string{"SLOTS", "SHARDS", "NODES"} {
		shown := fmt.Sprint(do(t, c, "CLUSTER", sub))
		for _, m := range x.all {
			if strings.Contains(shown, m.ip) != slices.Contains(x.sites[site], m) {
				t.Fatalf("CLUSTER %s in %s is wrong about %s: %s", sub, site, m.name, shown)
			}
		}
	}
	info, size := do(t, c, "CLUSTER", "INFO").(string), len(x.sites[site])
	for _, field := range []string{"state:ok", fmt.Sprint("known_nodes:", size), fmt.Sprint("size:", size)} {
		if !strings.Contains(info, "cluster_"+field) {
			t.Fatalf("CLUSTER INFO in %s lacks %s: %s", site, field, info)
		}
	}
	routing := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:                    []string{clientAddr(seed.name)},
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if !slices.ContainsFunc(x.sites[site], func(m *machine) bool { return clientAddr(m.name) == addr }) {
				t.Errorf("a client in %s connects to %s", site, addr)
			}
			return x.dialer(inside)(ctx, network, addr)
		},
	})
	defer routing.Close()
	for i := range 20 {
		want(t, routing, "OK", "SET", fmt.Sprint(site, i), i, "NX")
		want(t, routing, i, "GET", fmt.Sprint(site, i))
	}
}

func TestClientsSeeTheirOwnSite(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.distant(80 * time.Millisecond)
		for _, site := range []string{"eu", "eu", "eu", "us", "us", "us", "tie"} { // the last has no replicas
			x.add(site, bootstrapping("n1", "n2", "n3", "n4", "n5", "n6", "n7"),
				func(o *node.Options) { o.Sentinel.Port = 26379 })
		}
		for _, m := range x.all {
			m.ready(time.Minute)
		}
		w.together(time.Minute, x.all...)
		time.Sleep(3 * time.Second) // for the elections, and the announcements of Sentinel ports
		for site, machines := range x.sites {
			x.checkShownSite(site, machines[len(machines)-1])
			w.agreedMaster(5*time.Second, machines...)
			others := machines[0].sentinelLine().ask("SENTINEL SENTINELS mymaster")
			if len(others.Items) != len(machines)-1 {
				t.Fatalf("the other Sentinels of %s are %s", site, others)
			}
		}
		us := x.sites["us"]
		x.cutOff("us")
		x.awaitCut()
		master := w.agreedMaster(5*time.Second, us...)
		master.kill()
		w.agreedMaster(10*time.Second, allBut(us, master)...)
	})
}

func TestWaitAOFCountsDisksInAllSites(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		us := x.sites["us"]
		c := us[0].client(oneConnection)
		inSite := func(c *redis.Client) {
			t.Helper()
			began := time.Now()
			got := do(t, c, "WAITAOF", 1, 1, 0).([]any)
			if d := time.Since(began); got[0] != int64(1) || got[1].(int64) < 1 || d >= x.roundTrip/2 {
				t.Fatalf("WAITAOF 1 1 answers %v after %v", got, d)
			}
		}
		for i, args := range [][]any{{"SET", "plain", 1}, {"SET", "lock", 1, "NX"}, {"MSETNX", "a", 1, "b", 1}} {
			do(t, c, args...)
			x.locally(c, 1, "WAIT", 1, 0)
			inSite(c)
			replicas := 3 + i
			if d := took(t, c, "WAITAOF", 1, replicas, 0); d < x.roundTrip || d > 3*x.roundTrip {
				t.Fatalf("after %v, WAITAOF 1 %d takes %v", args, replicas, d)
			}
		}

		us[2].kill()
		time.Sleep(5 * time.Second)
		do(t, c, "SET", "second lock", 1, "NX")
		inSite(c)
		us[2].up()
		x.together(time.Minute, x.all...)

		check := setMany(t, c, "kept")
		want(t, c, "[1 5]", "WAITAOF", 1, 5, 0)
		x.cutOff("us")
		do(t, c, "SET", "plain", 3)
		inSite(c)
		want(t, c, "[1 2]", "WAITAOF", 1, 3, 3000)
		powerCut(0, x.sites["eu"]...)
		x.net.HealAll()
		for _, m := range us {
			m.kill()
		}
		for _, m := range x.sites["eu"] {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		check(x.sites["eu"][0])
	})
}

// received returns the messages that a subscriber gets until there is a pause.
func received(s *redis.PubSub) (messages []string) {
	for {
		m, err := s.ReceiveTimeout(background, 3*time.Second)
		if err != nil {
			slices.Sort(messages)
			return messages
		}
		messages = append(messages, m.(*redis.Message).Payload)
	}
}

func TestEventsArePublishedOnceAcrossSites(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		// CONFIG SET would hold a mutex for a round trip. A peer's request that waited for it would stop virtual time.
		x := w.threePerSite(80*time.Millisecond, threeSites, func(o *node.Options) {
			o.Config = []resp.InfoField{{Name: "notify-keyspace-events", Value: "E$x"}}
		})
		eu, sa, us := x.clientsIn("eu"), x.clientsIn("sa"), x.clientsIn("us")
		channels := []string{"news", "__keyevent@0__:expired", "__keyevent@0__:set"}
		subscribe := func(c *redis.Client) *redis.PubSub {
			return subscribed(t, c.Subscribe(background, channels...), channels...)
		}
		expect := func(s *redis.PubSub, messages string) {
			t.Helper()
			if got := fmt.Sprint(received(s)); got != messages {
				t.Fatalf("a subscriber gets %s, want %s", got, messages)
			}
		}
		atHome, away := subscribe(eu[1]), subscribe(us[1])
		x.locally(us[0], 2, "PUBLISH", "news", "hello")
		do(t, us[0], "SET", "a", 1, "PX", 500)
		do(t, us[0], "SET", "b", 1, "PX", 500, "NX")
		expect(atHome, "[a a b b hello]")
		expect(away, "[a a b b hello]")

		do(t, eu[0], "SET", "c", 1, "PX", 12_000)
		expect(atHome, "[c]")
		expect(away, "[c]")
		x.cutOff("eu")
		began := time.Now()
		late := subscribe(us[2])
		if d := time.Since(began); d > 2*time.Second {
			t.Fatalf("SUBSCRIBE takes %v as the link fails", d)
		}
		x.awaitCut()
		x.locally(sa[0], 2, "PUBLISH", "news", "cut")
		time.Sleep(5 * time.Second)
		expect(atHome, "[c]")
		expect(away, "[c cut]")
		expect(late, "[c cut]")
	})
}

func TestClientsWaitAndCacheAcrossSites(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		eu, us := x.clientsIn("eu"), x.clientsIn("us")
		near, far := x.sites["eu"][1].line(), x.sites["us"][1].line()
		for _, pusher := range []*redis.Client{eu[0], us[0]} {
			near.send("BLPOP jobs 0")
			far.send("BLPOP jobs 0")
			time.Sleep(2 * x.roundTrip)
			do(t, pusher, "RPUSH", "jobs", "one")
			got := []string{near.next(time.Second), far.next(time.Second)}
			idle := slices.Index(got, "nothing")
			if idle < 0 || got[1-idle] != `*[$"jobs" $"one"]` {
				t.Fatalf("one push serves %v", got)
			}
			do(t, pusher, "RPUSH", "jobs", "two")
			[]line{near, far}[idle].expect(2*x.roundTrip, `*[$"jobs" $"two"]`)
		}
		far.send("BLMOVE jobs active LEFT LEFT 0")
		time.Sleep(time.Second)
		do(t, eu[0], "RPUSH", "jobs", "three")
		far.expect(time.Second, `$"three"`)

		far.send("XREAD BLOCK 0 STREAMS log $")
		time.Sleep(x.roundTrip)
		last := do(t, eu[0], "XADD", "log", "*", "n", 0).(string)
		if got := far.next(x.roundTrip); !strings.Contains(got, last) {
			t.Fatalf("XREAD answers %s", got)
		}
		for i := range 10 { // a reader misses no entry, whichever site adds it
			added := []any{do(t, eu[i%3], "XADD", "log", "*", "n", i), do(t, us[i%3], "XADD", "log", "*", "n", i)}
			var read []any
			for _, m := range us[(i+1)%3].XRead(background, &redis.XReadArgs{
				Streams: []string{"log", last}, Block: -1,
			}).Val()[0].Messages {
				read, last = append(read, m.ID), m.ID
			}
			if !slices.Equal(read, added) {
				t.Fatalf("XREAD returns %v of %v", read, added)
			}
		}

		cache := x.sites["us"][2].cacher("")
		follows := func(writer *redis.Client, value string) {
			t.Helper()
			do(t, writer, "SET", "cached", value)
			time.Sleep(x.roundTrip)
			cache.ask("PING")
			if got := cache.get("cached"); got != value || cache.kept["cached"] != value {
				t.Fatalf("after a write of %s, a client reads %s and keeps %v", value, got, cache.kept)
			}
		}
		follows(eu[0], "1")
		follows(us[0], "2")
		follows(eu[1], "3")
		x.cutOff("us")
		x.awaitCut()
		follows(us[0], "4")
		far.send("BLPOP jobs 0")
		time.Sleep(x.roundTrip)
		do(t, us[0], "RPUSH", "jobs", "four")
		far.expect(x.roundTrip, `*[$"jobs" $"four"]`)
		do(t, eu[0], "SET", "cached", "5")
		x.net.HealAll()
		x.eventually(time.Minute, "the cache has the other site's write", func() string {
			cache.ask("PING")
			return strings.TrimPrefix(cache.get("cached"), "5")
		})
	})
}
