package sites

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
	. "shoal/test/cluster"
)

// checkShownSite checks what a machine tells cluster clients, and that one of them stays in its site.
func checkShownSite(x *WAN, site string, seed *Machine) {
	t := x.T
	t.Helper()
	c := seed.Client()
	for _, sub := range []string{"SLOTS", "SHARDS", "NODES"} {
		shown := fmt.Sprint(Do(t, c, "CLUSTER", sub))
		for _, m := range x.All {
			if strings.Contains(shown, m.IP) != slices.Contains(x.Sites[site], m) {
				t.Fatalf("CLUSTER %s in %s is wrong about %s: %s", sub, site, m.Name, shown)
			}
		}
	}
	info, size := Do(t, c, "CLUSTER", "INFO").(string), len(x.Sites[site])
	for _, field := range []string{"state:ok", fmt.Sprint("known_nodes:", size), fmt.Sprint("size:", size)} {
		if !strings.Contains(info, "cluster_"+field) {
			t.Fatalf("CLUSTER INFO in %s lacks %s: %s", site, field, info)
		}
	}
	routing := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:                    []string{ClientAddr(seed.Name)},
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if !slices.ContainsFunc(x.Sites[site], func(m *Machine) bool { return ClientAddr(m.Name) == addr }) {
				t.Errorf("a client in %s connects to %s", site, addr)
			}
			return x.Dialer(Inside)(ctx, network, addr)
		},
	})
	defer routing.Close()
	for i := range 20 {
		Want(t, routing, "OK", "SET", fmt.Sprint(site, i), i, "NX")
		Want(t, routing, i, "GET", fmt.Sprint(site, i))
	}
}

func TestClientsSeeTheirOwnSite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.Distant(80 * time.Millisecond)
		for _, site := range []string{"eu", "eu", "eu", "us", "us", "us", "tie"} { // the last has no replicas
			x.Add(site, Bootstrapping("n1", "n2", "n3", "n4", "n5", "n6", "n7"),
				func(o *node.Options) { o.Sentinel.Port = 26379 })
		}
		for _, m := range x.All {
			m.Ready(time.Minute)
		}
		w.Together(time.Minute, x.All...)
		time.Sleep(3 * time.Second) // for the elections, and the announcements of Sentinel ports
		for site, machines := range x.Sites {
			checkShownSite(x, site, machines[len(machines)-1])
			w.AgreedMaster(5*time.Second, machines...)
			others := machines[0].SentinelLine().Ask("SENTINEL SENTINELS mymaster")
			if len(others.Items) != len(machines)-1 {
				t.Fatalf("the other Sentinels of %s are %s", site, others)
			}
		}
		us := x.Sites["us"]
		x.CutOff("us")
		awaitCut(x)
		master := w.AgreedMaster(5*time.Second, us...)
		master.Kill()
		w.AgreedMaster(10*time.Second, Without(us, master)...)
	})
}

func TestWaitAOFCountsDisksInAllSites(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		us := x.Sites["us"]
		c := us[0].Client(OneConnection)
		inSite := func(c *redis.Client) {
			t.Helper()
			began := time.Now()
			got := Do(t, c, "WAITAOF", 1, 1, 0).([]any)
			if d := time.Since(began); got[0] != int64(1) || got[1].(int64) < 1 || d >= x.RoundTrip/2 {
				t.Fatalf("WAITAOF 1 1 answers %v after %v", got, d)
			}
		}
		for i, args := range [][]any{{"SET", "plain", 1}, {"SET", "lock", 1, "NX"}, {"MSETNX", "a", 1, "b", 1}} {
			Do(t, c, args...)
			locally(x, c, 1, "WAIT", 1, 0)
			inSite(c)
			replicas := 3 + i
			if d := took(t, c, "WAITAOF", 1, replicas, 0); d < x.RoundTrip || d > 3*x.RoundTrip {
				t.Fatalf("after %v, WAITAOF 1 %d takes %v", args, replicas, d)
			}
		}

		us[2].Kill()
		time.Sleep(5 * time.Second)
		Do(t, c, "SET", "second lock", 1, "NX")
		inSite(c)
		us[2].Up()
		x.Together(time.Minute, x.All...)

		check := SetMany(t, c, "kept")
		Want(t, c, "[1 5]", "WAITAOF", 1, 5, 0)
		x.CutOff("us")
		Do(t, c, "SET", "plain", 3)
		inSite(c)
		Want(t, c, "[1 2]", "WAITAOF", 1, 3, 3000)
		PowerCut(0, x.Sites["eu"]...)
		x.Net.HealAll()
		for _, m := range us {
			m.Kill()
		}
		for _, m := range x.Sites["eu"] {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		check(x.Sites["eu"][0])
	})
}

// received returns the messages that a subscriber gets until there is a pause.
func received(s *redis.PubSub) (messages []string) {
	for {
		m, err := s.ReceiveTimeout(Background, 3*time.Second)
		if err != nil {
			slices.Sort(messages)
			return messages
		}
		messages = append(messages, m.(*redis.Message).Payload)
	}
}

func TestEventsArePublishedOnceAcrossSites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		// CONFIG SET would hold a mutex for a round trip. A peer's request that waited for it would stop virtual time.
		x := w.ThreePerSite(80*time.Millisecond, ThreeSites, func(o *node.Options) {
			o.Config = []resp.InfoField{{Name: "notify-keyspace-events", Value: "E$x"}}
		})
		eu, sa, us := x.ClientsIn("eu"), x.ClientsIn("sa"), x.ClientsIn("us")
		channels := []string{"news", "__keyevent@0__:expired", "__keyevent@0__:set"}
		subscribe := func(c *redis.Client) *redis.PubSub {
			return Subscribed(t, c.Subscribe(Background, channels...), channels...)
		}
		expect := func(s *redis.PubSub, messages string) {
			t.Helper()
			if got := fmt.Sprint(received(s)); got != messages {
				t.Fatalf("a subscriber gets %s, want %s", got, messages)
			}
		}
		atHome, away := subscribe(eu[1]), subscribe(us[1])
		locally(x, us[0], 2, "PUBLISH", "news", "hello")
		Do(t, us[0], "SET", "a", 1, "PX", 500)
		Do(t, us[0], "SET", "b", 1, "PX", 500, "NX")
		expect(atHome, "[a a b b hello]")
		expect(away, "[a a b b hello]")

		Do(t, eu[0], "SET", "c", 1, "PX", 12_000)
		expect(atHome, "[c]")
		expect(away, "[c]")
		x.CutOff("eu")
		began := time.Now()
		late := subscribe(us[2])
		if d := time.Since(began); d > 2*time.Second {
			t.Fatalf("SUBSCRIBE takes %v as the link fails", d)
		}
		awaitCut(x)
		locally(x, sa[0], 2, "PUBLISH", "news", "cut")
		time.Sleep(5 * time.Second)
		expect(atHome, "[c]")
		expect(away, "[c cut]")
		expect(late, "[c cut]")
	})
}

func TestClientsWaitAndCacheAcrossSites(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		near, far := x.Sites["eu"][1].Line(), x.Sites["us"][1].Line()
		for _, pusher := range []*redis.Client{eu[0], us[0]} {
			near.Send("BLPOP jobs 0")
			far.Send("BLPOP jobs 0")
			time.Sleep(2 * x.RoundTrip)
			Do(t, pusher, "RPUSH", "jobs", "one")
			got := []string{near.Next(time.Second), far.Next(time.Second)}
			idle := slices.Index(got, "nothing")
			if idle < 0 || got[1-idle] != `*[$"jobs" $"one"]` {
				t.Fatalf("one push serves %v", got)
			}
			Do(t, pusher, "RPUSH", "jobs", "two")
			[]Line{near, far}[idle].Expect(2*x.RoundTrip, `*[$"jobs" $"two"]`)
		}
		far.Send("BLMOVE jobs active LEFT LEFT 0")
		time.Sleep(time.Second)
		Do(t, eu[0], "RPUSH", "jobs", "three")
		far.Expect(time.Second, `$"three"`)

		far.Send("XREAD BLOCK 0 STREAMS log $")
		time.Sleep(x.RoundTrip)
		last := Do(t, eu[0], "XADD", "log", "*", "n", 0).(string)
		if got := far.Next(x.RoundTrip); !strings.Contains(got, last) {
			t.Fatalf("XREAD answers %s", got)
		}
		for i := range 10 { // a reader misses no entry, whichever site adds it
			added := []any{Do(t, eu[i%3], "XADD", "log", "*", "n", i), Do(t, us[i%3], "XADD", "log", "*", "n", i)}
			var read []any
			for _, m := range us[(i+1)%3].XRead(Background, &redis.XReadArgs{
				Streams: []string{"log", last}, Block: -1,
			}).Val()[0].Messages {
				read, last = append(read, m.ID), m.ID
			}
			if !slices.Equal(read, added) {
				t.Fatalf("XREAD returns %v of %v", read, added)
			}
		}

		cache := x.Sites["us"][2].Cacher("")
		follows := func(writer *redis.Client, value string) {
			t.Helper()
			Do(t, writer, "SET", "cached", value)
			time.Sleep(x.RoundTrip)
			cache.Ask("PING")
			if got := cache.Get("cached"); got != value || cache.Kept["cached"] != value {
				t.Fatalf("after a write of %s, a client reads %s and keeps %v", value, got, cache.Kept)
			}
		}
		follows(eu[0], "1")
		follows(us[0], "2")
		follows(eu[1], "3")
		x.CutOff("us")
		awaitCut(x)
		follows(us[0], "4")
		far.Send("BLPOP jobs 0")
		time.Sleep(x.RoundTrip)
		Do(t, us[0], "RPUSH", "jobs", "four")
		far.Expect(x.RoundTrip, `*[$"jobs" $"four"]`)
		Do(t, eu[0], "SET", "cached", "5")
		x.Net.HealAll()
		x.Eventually(time.Minute, "the cache has the other site's write", func() string {
			cache.Ask("PING")
			return strings.TrimPrefix(cache.Get("cached"), "5")
		})
	})
}
