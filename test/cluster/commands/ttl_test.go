package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// Keys that were written beside an EXPIRE end as a whole: for reads, for listings and counters, and for subscribers.
func TestKeysWrittenBesideAnExpireEnd(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.W = 1 })
		few, many := n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) }), n2.Client()
		keys := []string{"counter", "hash", "large set"}
		write := func(round int) {
			Do(t, few, "INCR", "counter")
			Do(t, few, "HSET", "hash", round, "v")
			for i := range 40 {
				Do(t, few, "SADD", "large set", 100*round+i)
			}
		}
		expiring := func() (total int) {
			for _, c := range []*redis.Client{few, many, n3.Client()} {
				var keys, n int
				_, line, _ := strings.Cut(Do(t, c, "INFO", "keyspace").(string), "db0:")
				if _, err := fmt.Sscanf(line, "keys=%d,expires=%d", &keys, &n); err == nil {
					total += n
				}
			}
			return total
		}
		Do(t, many, "CONFIG", "SET", "notify-keyspace-events", "Ex")
		write(1)
		time.Sleep(time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)
		for _, key := range keys {
			Want(t, many, 1, "EXPIRE", key, 40)
		}
		write(2)
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		time.Sleep(10 * time.Second)
		if n := expiring(); n != len(keys) {
			t.Errorf("INFO counts %d keys with a TTL", n)
		}

		const channel = "__keyevent@0__:expired"
		events := Subscribed(t, many.Subscribe(Background, channel), channel)
		time.Sleep(35 * time.Second)
		Do(t, many, "PUBLISH", channel, "end")
		expired := 0
		for Next(t, events) != channel+" end" {
			expired++
		}
		if expired != len(keys) {
			t.Errorf("%d expired events", expired)
		}
		Want(t, few, 0, "DBSIZE")
		if left, _ := few.Scan(Background, 0, "*", 100).Val(); len(left) > 0 {
			t.Errorf("SCAN lists %q", left)
		}
		w.Settled(time.Minute, n1, n2, n3)
		Want(t, few, 1, "INCR", "counter")
	})
}
