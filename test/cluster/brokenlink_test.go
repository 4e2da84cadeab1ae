package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/stats"
)

// breakLink cuts the link between two machines, in one direction or both, and waits until both have noticed.
func (w *world) breakLink(a, b *machine, oneWay bool) {
	w.t.Helper()
	w.net.Cut(a.ip, b.ip)
	if !oneWay {
		w.net.Cut(b.ip, a.ip)
	}
	w.eventually(5*time.Second, "both ends notice the broken link", func() string {
		for _, st := range []stats.Status{a.status(), b.status()} {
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := clients(n1, n2, n3)
		var subscribers []*redis.PubSub
		for _, c := range all {
			subscribers = append(subscribers, subscribed(t, c.Subscribe(background, "x"), "x"))
		}
		published := 0
		publishFor := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
				for i, c := range all {
					want(t, c, 3, "PUBLISH", "x", fmt.Sprint(i, " ", published))
				}
				published++
			}
		}
		for _, cut := range []func(a, b string){w.net.CutBoth, w.net.Cut} {
			cut(n1.ip, n2.ip)
			publishFor(3 * time.Second)
			if got := infoField(t, all[0], "ring", "ring_peer_n2"); !strings.Contains(got, "link_broken=1") {
				t.Fatalf("n1 reports n2 as %s", got)
			}
			w.net.HealAll()
			publishFor(2 * time.Second)
			w.together(5*time.Second, n1, n2, n3)
		}
		want(t, all[0], 3, "PUBLISH", "x", "end")
		for _, s := range subscribers {
			var counts [3]int
			for range 3 * published {
				var i, k int
				if _, err := fmt.Sscanf(next(t, s), "x %d %d", &i, &k); err != nil || k != counts[i] {
					t.Fatalf("message %d of n%d arrived in position %d, %v", k, i+1, counts[i], err)
				}
				counts[i]++
			}
			if got := next(t, s); got != "x end" {
				t.Errorf("a surplus message: %s", got)
			}
		}
	})
}

func TestSubscribingAcrossABrokenLink(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		a, b := n1.client(), n2.client()
		w.breakLink(n1, n2, false)
		plain := subscribed(t, b.Subscribe(background, "x"), "x")
		pattern := subscribed(t, b.PSubscribe(background, "x*"), "x*")
		shard := subscribed(t, b.SSubscribe(background, "x"), "x")
		want(t, a, 2, "PUBLISH", "x", "plain")
		want(t, a, 1, "SPUBLISH", "x", "sharded")
		want(t, a, 2, "EVAL", "return redis.call('PUBLISH', 'x', 'script')", 0)
		got := []string{next(t, plain), next(t, plain), next(t, pattern), next(t, pattern), next(t, shard)}
		if fmt.Sprint(got) != "[x plain x script x plain x script x sharded]" {
			t.Errorf("received %q", got)
		}
		want(t, a, "[x]", "PUBSUB", "CHANNELS")
		want(t, a, "[x 1]", "PUBSUB", "NUMSUB", "x")
		want(t, a, 1, "PUBSUB", "NUMPAT")

		// Each event is published once, whichever node coordinates the key or notices that it has expired.
		do(t, a, "CONFIG", "SET", "notify-keyspace-events", "E$x")
		events := subscribed(t, b.PSubscribe(background, "__keyevent@0__:*"), "__keyevent@0__:*")
		const keys = 30
		for i := range keys {
			do(t, n3.client(), "SET", fmt.Sprint("key", i), "v", "PX", 100)
		}
		time.Sleep(10 * time.Second)
		seen := map[string]bool{}
		for range 2 * keys {
			seen[next(t, events)] = true
		}
		do(t, a, "PUBLISH", "__keyevent@0__:end", "")
		if got := next(t, events); len(seen) != 2*keys || got != "__keyevent@0__:end " {
			t.Errorf("%d distinct events, then %q", len(seen), got)
		}

		n2.kill()
		w.eventually(5*time.Second, "the subscriptions of a dead node are dropped", func() string {
			if n, _ := a.Publish(background, "x", "m").Result(); n != 0 {
				return fmt.Sprintf("%d receivers", n)
			}
			return ""
		})
	})
}

// Commands that involve all nodes have their usual effect from each node, by the time they return.
func TestClusterWideCommandsAcrossABrokenLink(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := clients(n1, n2, n3)
		slots := do(t, all[0], "CLUSTER", "SLOTS")
		w.breakLink(n1, n2, true)
		for i, c := range all {
			name := fmt.Sprint("from", i)
			onAll := func(answer any, args ...any) {
				t.Helper()
				for _, other := range all {
					want(t, other, answer, args...)
				}
			}
			sha := do(t, c, "SCRIPT", "LOAD", "return '"+name+"'")
			onAll("[1]", "SCRIPT", "EXISTS", sha)
			onAll(name, "EVALSHA", sha, 1, name)
			do(t, c, "SCRIPT", "FLUSH")
			onAll("[0]", "SCRIPT", "EXISTS", sha)

			library := "#!lua name=lib\nredis.register_function('f', function() return '" + name + "' end)"
			do(t, c, "FUNCTION", "LOAD", "REPLACE", library)
			onAll(name, "FCALL", "f", 0)

			do(t, c, "ACL", "SETUSER", name, "on", ">secret")
			onAll("[default "+name+"]", "ACL", "USERS")
			do(t, c, "ACL", "DELUSER", name)
			onAll("[default]", "ACL", "USERS")

			do(t, c, "RING", "CONFIG", "SET", "slowlog-max-len", 10+i)
			onAll(fmt.Sprintf("map[slowlog-max-len:%d]", 10+i), "CONFIG", "GET", "slowlog-max-len")

			const keys = 40
			for k := range keys {
				do(t, c, "SET", fmt.Sprint(name, k), "v")
			}
			onAll(keys, "DBSIZE")
			want(t, c, 1, "WAIT", 1, 100)
			for _, other := range all {
				listed, _, err := other.Scan(background, 0, "", 10*keys).Result()
				if n := len(do(t, other, "KEYS", "*").([]any)); err != nil || n != keys || len(listed) != keys {
					t.Fatalf("after writes on n%d, KEYS finds %d and SCAN %d, %v", i+1, n, len(listed), err)
				}
			}
			do(t, c, "FLUSHALL")
			onAll(0, "DBSIZE")
			onAll("[]", "KEYS", "*")
			onAll(nil, "GET", name+"0")

			want(t, c, slots, "CLUSTER", "SLOTS")
			if nodes := do(t, c, "CLUSTER", "NODES").(string); strings.Contains(nodes, "fail") {
				t.Errorf("n%d shows a failed node:\n%s", i+1, nodes)
			}
			status := do(t, c, "RING", "STATUS").(string)
			wantInText(t, status, "1 link is broken", "the link between n1 and n2 is broken")
			if strings.Contains(status, "not reached") {
				t.Errorf("n%d does not reach all nodes:\n%s", i+1, status)
			}
		}
		wantError(t, all[0], "ERR n2 is alive", "RING", "FORGET", "n2")
		w.net.HealAll()
		w.together(10*time.Second, n1, n2, n3)
		wantInText(t, do(t, all[2], "RING", "STATUS").(string), ": settled")
	})
}
