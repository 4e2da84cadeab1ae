package commands

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// Once a subscription is confirmed, the subscriber gets every message that is published on any node, in each
// publisher's order. The publisher gets the number of receivers.
func TestPubSubAcrossNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Clients(w.Three())
		for round := range 20 {
			channel := fmt.Sprint("channel", round)
			one := Subscribed(t, all[round%3].Subscribe(Background, channel), channel)
			two := Subscribed(t, all[(round+1)%3].PSubscribe(Background, "*"+channel), "*"+channel)
			for i, c := range all {
				for k := range 3 {
					if n, err := c.Publish(Background, channel, fmt.Sprint(i, k)).Result(); n != 2 || err != nil {
						t.Fatalf("node %d: %d receivers, %v", i+1, n, err)
					}
				}
			}
			for _, s := range []*redis.PubSub{one, two} {
				last := [3]int{-1, -1, -1}
				for range 9 {
					var i, k int
					if _, err := fmt.Sscanf(Next(t, s), channel+" %1d%1d", &i, &k); err != nil || k != last[i]+1 {
						t.Fatalf("message %d of node %d after %d, %v", k, i+1, last[i], err)
					}
					last[i] = k
				}
			}
			_ = one.Close()
			_ = two.Close()
		}
	})
}

func TestSubscriptionsAreVisibleOnAllNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		a, b, c := n1.Client(), n2.Client(), n3.Client()
		Subscribed(t, a.Subscribe(Background, "x", "y"), "x", "y")
		Subscribed(t, b.Subscribe(Background, "x"), "x")
		Subscribed(t, b.SSubscribe(Background, "x"), "x")
		Subscribed(t, a.PSubscribe(Background, "x*"), "x*")
		for _, cl := range []*redis.Client{a, b, c} {
			names, _ := cl.PubSubChannels(Background, "*").Result()
			slices.Sort(names)
			if !slices.Equal(names, []string{"x", "y"}) {
				t.Errorf("channels %v", names)
			}
			if n, _ := cl.PubSubNumSub(Background, "x", "y", "z").Result(); n["x"] != 2 || n["y"] != 1 || n["z"] != 0 {
				t.Errorf("listeners %v", n)
			}
			if n, _ := cl.PubSubNumPat(Background).Result(); n != 1 {
				t.Errorf("%d patterns", n)
			}
			if n, _ := cl.SPublish(Background, "x", "m").Result(); n != 1 {
				t.Errorf("%d have the sharded message", n)
			}
		}
		if st := n1.Status(); st.Relay.Sent != 1 || st.Relay.Arrived != 0 {
			t.Errorf("node 1, where nobody listens to the sharded channel: %+v", st.Relay)
		}
		n2.Kill()
		w.Eventually(5*time.Second, "who was there is forgotten", func() string {
			if n, _ := a.Publish(Background, "x", "m").Result(); n != 2 {
				return fmt.Sprintf("%d receivers", n)
			}
			return ""
		})
	})
}

// Each side of a network partition gets only its own messages. After it heals, messages reach all nodes again.
func TestPubSubDuringNetworkPartition(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		here := Subscribed(t, n1.Client().Subscribe(Background, "x"), "x")
		w.Net.CutBoth(n1.IP, n3.IP)
		w.Net.CutBoth(n2.IP, n3.IP)
		w.Eventually(10*time.Second, "the cut is seen", func() string {
			if n, _ := n3.Client().Publish(Background, "x", "there").Result(); n != 0 {
				return fmt.Sprintf("%d receivers", n)
			}
			return ""
		})
		there := Subscribed(t, n3.Client().Subscribe(Background, "x"), "x")
		if n, _ := n2.Client().Publish(Background, "x", "here").Result(); n != 1 {
			t.Errorf("%d receivers", n)
		}
		w.Net.HealAll()
		w.Together(20*time.Second, n1, n2, n3)
		w.Eventually(5*time.Second, "all listeners are known", func() string {
			if n, _ := n2.Client().PubSubNumSub(Background, "x").Result(); n["x"] != 2 {
				return fmt.Sprint(n)
			}
			return ""
		})
		if n, _ := n2.Client().Publish(Background, "x", "both").Result(); n != 2 {
			t.Errorf("%d receivers after the cut", n)
		}
		for _, want := range []string{"x here", "x both"} {
			if got := Next(t, here); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		if got := Next(t, there); got != "x both" {
			t.Errorf("the other side got %s", got)
		}
	})
}

// Each keyspace event is delivered once on any node, whichever node caused it. One setting applies to all nodes,
// including those that join later.
func TestKeyspaceEvents(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		a, b, c := n1.Client(), n2.Client(), n3.Client()
		Do(t, a, "CONFIG", "SET", "notify-keyspace-events", "KEA")
		if got, _ := c.ConfigGet(Background, "notify-keyspace-events").Result(); got["notify-keyspace-events"] !=
			"AKE" {
			t.Errorf("the setting elsewhere is %v", got)
		}
		keys := Subscribed(t, c.PSubscribe(Background, "__keyspace@0__:*"), "__keyspace@0__:*")
		ends := Subscribed(t, b.Subscribe(Background, "__keyevent@0__:expired"), "__keyevent@0__:expired")
		for i, cl := range []*redis.Client{a, b, c} {
			key := fmt.Sprint("key", i)
			Do(t, cl, "SET", key, "v", "PX", "100")
			Do(t, cl, "DEL", key)
			Do(t, cl, "SET", key, "v", "PX", "100")
			for _, event := range []string{"set", "expire", "del", "set", "expire", "expired"} {
				if got := Next(t, keys); got != "__keyspace@0__:"+key+" "+event {
					t.Errorf("got %s, want %s of %s", got, event, key)
				}
			}
			if got := Next(t, ends); got != "__keyevent@0__:expired "+key {
				t.Error(got)
			}
		}
		time.Sleep(3 * time.Second) // a new coordinator may repeat a recent expired event
		n2.Stop()
		n2.Up()
		w.Together(10*time.Second, n1, n2, n3)
		for i := range 20 {
			Do(t, n2.Client(), "SET", fmt.Sprint("other", i), "v")
			if got := Next(t, keys); got != fmt.Sprint("__keyspace@0__:other", i, " set") {
				t.Fatal(got)
			}
		}
		Do(t, c, "CONFIG", "SET", "notify-keyspace-events", "")
		Do(t, a, "SET", "quiet", "v")
		Do(t, a, "PUBLISH", "__keyspace@0__:last", "one")
		if got := Next(t, keys); got != "__keyspace@0__:last one" {
			t.Error(got)
		}
	})
}
