package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/stats"
	. "shoal/test/cluster"
)

// breakLink cuts the link between two machines, in one direction or both, and waits until both have noticed.
func breakLink(w *World, a, b *Machine, oneWay bool) {
	w.T.Helper()
	w.Net.Cut(a.IP, b.IP)
	if !oneWay {
		w.Net.Cut(b.IP, a.IP)
	}
	w.Eventually(5*time.Second, "both ends notice the broken link", func() string {
		for _, st := range []stats.Status{a.Status(), b.Status()} {
			if st.Live == st.Members {
				return st.Name + " is connected to all members"
			}
		}
		return ""
	})
}

// Every node publishes while the link between n1 and n2 breaks and heals. Every subscriber receives every message once
// and in order, including those of the second before the failure is detected.
func TestPubSubLosesNothingWhenALinkBreaksAndHeals(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2, n3)
		var subscribers []*redis.PubSub
		for _, c := range all {
			subscribers = append(subscribers, Subscribed(t, c.Subscribe(Background, "x"), "x"))
		}
		published := 0
		publishFor := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
				for i, c := range all {
					Want(t, c, 3, "PUBLISH", "x", fmt.Sprint(i, " ", published))
				}
				published++
			}
		}
		for _, cut := range []func(a, b string){w.Net.CutBoth, w.Net.Cut} {
			cut(n1.IP, n2.IP)
			publishFor(3 * time.Second)
			if got := InfoField(t, all[0], "ring", "ring_peer_n2"); !strings.Contains(got, "link_broken=1") {
				t.Fatalf("n1 reports n2 as %s", got)
			}
			w.Net.HealAll()
			publishFor(2 * time.Second)
			w.Together(5*time.Second, n1, n2, n3)
		}
		Want(t, all[0], 3, "PUBLISH", "x", "end")
		for _, s := range subscribers {
			var counts [3]int
			for range 3 * published {
				var i, k int
				if _, err := fmt.Sscanf(Next(t, s), "x %d %d", &i, &k); err != nil || k != counts[i] {
					t.Fatalf("message %d of n%d arrived in position %d, %v", k, i+1, counts[i], err)
				}
				counts[i]++
			}
			if got := Next(t, s); got != "x end" {
				t.Errorf("a surplus message: %s", got)
			}
		}
	})
}

func TestSubscribingAcrossABrokenLink(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		a, b := n1.Client(), n2.Client()
		breakLink(w, n1, n2, false)
		plain := Subscribed(t, b.Subscribe(Background, "x"), "x")
		pattern := Subscribed(t, b.PSubscribe(Background, "x*"), "x*")
		shard := Subscribed(t, b.SSubscribe(Background, "x"), "x")
		Want(t, a, 2, "PUBLISH", "x", "plain")
		Want(t, a, 1, "SPUBLISH", "x", "sharded")
		Want(t, a, 2, "EVAL", "return redis.call('PUBLISH', 'x', 'script')", 0)
		got := []string{Next(t, plain), Next(t, plain), Next(t, pattern), Next(t, pattern), Next(t, shard)}
		if fmt.Sprint(got) != "[x plain x script x plain x script x sharded]" {
			t.Errorf("received %q", got)
		}
		Want(t, a, "[x]", "PUBSUB", "CHANNELS")
		Want(t, a, "[x 1]", "PUBSUB", "NUMSUB", "x")
		Want(t, a, 1, "PUBSUB", "NUMPAT")

		// Each event is published once, whichever node coordinates the key or notices that it has expired.
		Do(t, a, "CONFIG", "SET", "notify-keyspace-events", "E$x")
		events := Subscribed(t, b.PSubscribe(Background, "__keyevent@0__:*"), "__keyevent@0__:*")
		const keys = 30
		for i := range keys {
			Do(t, n3.Client(), "SET", fmt.Sprint("key", i), "v", "PX", 100)
		}
		time.Sleep(10 * time.Second)
		seen := map[string]bool{}
		for range 2 * keys {
			seen[Next(t, events)] = true
		}
		Do(t, a, "PUBLISH", "__keyevent@0__:end", "")
		if got := Next(t, events); len(seen) != 2*keys || got != "__keyevent@0__:end " {
			t.Errorf("%d distinct events, then %q", len(seen), got)
		}

		n2.Kill()
		w.Eventually(5*time.Second, "the subscriptions of a dead node are dropped", func() string {
			if n, _ := a.Publish(Background, "x", "m").Result(); n != 0 {
				return fmt.Sprintf("%d receivers", n)
			}
			return ""
		})
	})
}

// Commands that involve all nodes have their usual effect from each node, by the time they return.
func TestClusterWideCommandsAcrossABrokenLink(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2, n3)
		slots := Do(t, all[0], "CLUSTER", "SLOTS")
		breakLink(w, n1, n2, true)
		for i, c := range all {
			name := fmt.Sprint("from", i)
			onAll := func(answer any, args ...any) {
				t.Helper()
				for _, other := range all {
					Want(t, other, answer, args...)
				}
			}
			sha := Do(t, c, "SCRIPT", "LOAD", "return '"+name+"'")
			onAll("[1]", "SCRIPT", "EXISTS", sha)
			onAll(name, "EVALSHA", sha, 1, name)
			Do(t, c, "SCRIPT", "FLUSH")
			onAll("[0]", "SCRIPT", "EXISTS", sha)

			library := "#!lua name=lib\nredis.register_function('f', function() return '" + name + "' end)"
			Do(t, c, "FUNCTION", "LOAD", "REPLACE", library)
			onAll(name, "FCALL", "f", 0)

			Do(t, c, "ACL", "SETUSER", name, "on", ">secret")
			onAll("[default "+name+"]", "ACL", "USERS")
			Do(t, c, "ACL", "DELUSER", name)
			onAll("[default]", "ACL", "USERS")

			Do(t, c, "RING", "CONFIG", "SET", "slowlog-max-len", 10+i)
			onAll(fmt.Sprintf("map[slowlog-max-len:%d]", 10+i), "CONFIG", "GET", "slowlog-max-len")

			const keys = 40
			for k := range keys {
				Do(t, c, "SET", fmt.Sprint(name, k), "v")
			}
			onAll(keys, "DBSIZE")
			Want(t, c, 1, "WAIT", 1, 100)
			for _, other := range all {
				listed, _, err := other.Scan(Background, 0, "", 10*keys).Result()
				if n := len(Do(t, other, "KEYS", "*").([]any)); err != nil || n != keys || len(listed) != keys {
					t.Fatalf("after writes on n%d, KEYS finds %d and SCAN %d, %v", i+1, n, len(listed), err)
				}
			}
			Do(t, c, "FLUSHALL")
			onAll(0, "DBSIZE")
			onAll("[]", "KEYS", "*")
			onAll(nil, "GET", name+"0")

			Want(t, c, slots, "CLUSTER", "SLOTS")
			if nodes := Do(t, c, "CLUSTER", "NODES").(string); strings.Contains(nodes, "fail") {
				t.Errorf("n%d shows a failed node:\n%s", i+1, nodes)
			}
			status := Do(t, c, "RING", "STATUS").(string)
			wantInText(t, status, "1 link is broken", "the link between n1 and n2 is broken")
			if strings.Contains(status, "not reached") {
				t.Errorf("n%d does not reach all nodes:\n%s", i+1, status)
			}
		}
		WantError(t, all[0], "ERR n2 is alive", "RING", "FORGET", "n2")
		w.Net.HealAll()
		w.Together(10*time.Second, n1, n2, n3)
		wantInText(t, Do(t, all[2], "RING", "STATUS").(string), ": settled")
	})
}
