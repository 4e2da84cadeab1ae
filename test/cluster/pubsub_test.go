package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// next is the next message of a subscriber.
func next(t *testing.T, s *redis.PubSub) string {
	t.Helper()
	m, err := s.ReceiveTimeout(background, 5*time.Second)
	switch m := m.(type) {
	case *redis.Message:
		return m.Channel + " " + m.Payload
	case *redis.Subscription:
		return m.Kind + " " + m.Channel
	}
	t.Fatalf("%v, %v", m, err)
	return ""
}

func subscribed(t *testing.T, s *redis.PubSub, names ...string) *redis.PubSub {
	t.Helper()
	t.Cleanup(func() { _ = s.Close() })
	for _, name := range names {
		if got := next(t, s); !strings.HasSuffix(got, "subscribe "+name) {
			t.Fatal(got)
		}
	}
	return s
}

// Once a subscription is confirmed, the subscriber gets every message that is published on any node, in each
// publisher's order. The publisher gets the number of receivers.
func TestPubSubAcrossNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := clients(w.three())
		for round := range 20 {
			channel := fmt.Sprint("channel", round)
			one := subscribed(t, all[round%3].Subscribe(background, channel), channel)
			two := subscribed(t, all[(round+1)%3].PSubscribe(background, "*"+channel), "*"+channel)
			for i, c := range all {
				for k := range 3 {
					if n, err := c.Publish(background, channel, fmt.Sprint(i, k)).Result(); n != 2 || err != nil {
						t.Fatalf("node %d: %d receivers, %v", i+1, n, err)
					}
				}
			}
			for _, s := range []*redis.PubSub{one, two} {
				last := [3]int{-1, -1, -1}
				for range 9 {
					var i, k int
					if _, err := fmt.Sscanf(next(t, s), channel+" %1d%1d", &i, &k); err != nil || k != last[i]+1 {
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		a, b, c := n1.client(), n2.client(), n3.client()
		subscribed(t, a.Subscribe(background, "x", "y"), "x", "y")
		subscribed(t, b.Subscribe(background, "x"), "x")
		subscribed(t, b.SSubscribe(background, "x"), "x")
		subscribed(t, a.PSubscribe(background, "x*"), "x*")
		for _, cl := range []*redis.Client{a, b, c} {
			names, _ := cl.PubSubChannels(background, "*").Result()
			slices.Sort(names)
			if !slices.Equal(names, []string{"x", "y"}) {
				t.Errorf("channels %v", names)
			}
			if n, _ := cl.PubSubNumSub(background, "x", "y", "z").Result(); n["x"] != 2 || n["y"] != 1 || n["z"] != 0 {
				t.Errorf("listeners %v", n)
			}
			if n, _ := cl.PubSubNumPat(background).Result(); n != 1 {
				t.Errorf("%d patterns", n)
			}
			if n, _ := cl.SPublish(background, "x", "m").Result(); n != 1 {
				t.Errorf("%d have the sharded message", n)
			}
		}
		if st := n1.status(); st.Relay.Sent != 1 || st.Relay.Arrived != 0 {
			t.Errorf("node 1, where nobody listens to the sharded channel: %+v", st.Relay)
		}
		n2.kill()
		w.eventually(5*time.Second, "who was there is forgotten", func() string {
			if n, _ := a.Publish(background, "x", "m").Result(); n != 2 {
				return fmt.Sprintf("%d receivers", n)
			}
			return ""
		})
	})
}

// Each side of a network partition gets only its own messages. After it heals, messages reach all nodes again.
func TestPubSubDuringNetworkPartition(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		here := subscribed(t, n1.client().Subscribe(background, "x"), "x")
		w.net.CutBoth(n1.ip, n3.ip)
		w.net.CutBoth(n2.ip, n3.ip)
		w.eventually(10*time.Second, "the cut is seen", func() string {
			if n, _ := n3.client().Publish(background, "x", "there").Result(); n != 0 {
				return fmt.Sprintf("%d receivers", n)
			}
			return ""
		})
		there := subscribed(t, n3.client().Subscribe(background, "x"), "x")
		if n, _ := n2.client().Publish(background, "x", "here").Result(); n != 1 {
			t.Errorf("%d receivers", n)
		}
		w.net.HealAll()
		w.together(20*time.Second, n1, n2, n3)
		w.eventually(5*time.Second, "all listeners are known", func() string {
			if n, _ := n2.client().PubSubNumSub(background, "x").Result(); n["x"] != 2 {
				return fmt.Sprint(n)
			}
			return ""
		})
		if n, _ := n2.client().Publish(background, "x", "both").Result(); n != 2 {
			t.Errorf("%d receivers after the cut", n)
		}
		for _, want := range []string{"x here", "x both"} {
			if got := next(t, here); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		if got := next(t, there); got != "x both" {
			t.Errorf("the other side got %s", got)
		}
	})
}

// Each keyspace event is delivered once on any node, whichever node caused it. One setting applies to all nodes,
// including those that join later.
func TestKeyspaceEvents(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		a, b, c := n1.client(), n2.client(), n3.client()
		do(t, a, "CONFIG", "SET", "notify-keyspace-events", "KEA")
		if got, _ := c.ConfigGet(background, "notify-keyspace-events").Result(); got["notify-keyspace-events"] !=
			"AKE" {
			t.Errorf("the setting elsewhere is %v", got)
		}
		keys := subscribed(t, c.PSubscribe(background, "__keyspace@0__:*"), "__keyspace@0__:*")
		ends := subscribed(t, b.Subscribe(background, "__keyevent@0__:expired"), "__keyevent@0__:expired")
		for i, cl := range []*redis.Client{a, b, c} {
			key := fmt.Sprint("key", i)
			do(t, cl, "SET", key, "v", "PX", "100")
			do(t, cl, "DEL", key)
			do(t, cl, "SET", key, "v", "PX", "100")
			for _, event := range []string{"set", "expire", "del", "set", "expire", "expired"} {
				if got := next(t, keys); got != "__keyspace@0__:"+key+" "+event {
					t.Errorf("got %s, want %s of %s", got, event, key)
				}
			}
			if got := next(t, ends); got != "__keyevent@0__:expired "+key {
				t.Error(got)
			}
		}
		n2.stop()
		n2.up()
		w.together(10*time.Second, n1, n2, n3)
		for i := range 20 {
			do(t, n2.client(), "SET", fmt.Sprint("other", i), "v")
			if got := next(t, keys); got != fmt.Sprint("__keyspace@0__:other", i, " set") {
				t.Fatal(got)
			}
		}
		do(t, c, "CONFIG", "SET", "notify-keyspace-events", "")
		do(t, a, "SET", "quiet", "v")
		do(t, a, "PUBLISH", "__keyspace@0__:last", "one")
		if got := next(t, keys); got != "__keyspace@0__:last one" {
			t.Error(got)
		}
	})
}
