package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// Keys that were written beside an EXPIRE end as a whole: for reads, for listings and counters, and for subscribers.
func TestKeysWrittenBesideAnExpireEnd(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.W = 1 })
		few, many := n1.client(func(o *redis.Options) { o.Dialer = w.dialer(n1.ip) }), n2.client()
		keys := []string{"counter", "hash", "large set"}
		write := func(round int) {
			do(t, few, "INCR", "counter")
			do(t, few, "HSET", "hash", round, "v")
			for i := range 40 {
				do(t, few, "SADD", "large set", 100*round+i)
			}
		}
		expiring := func() (total int) {
			for _, c := range []*redis.Client{few, many, n3.client()} {
				var keys, n int
				_, line, _ := strings.Cut(do(t, c, "INFO", "keyspace").(string), "db0:")
				if _, err := fmt.Sscanf(line, "keys=%d,expires=%d", &keys, &n); err == nil {
					total += n
				}
			}
			return total
		}
		do(t, many, "CONFIG", "SET", "notify-keyspace-events", "Ex")
		write(1)
		time.Sleep(time.Second)
		w.net.Isolate(n1.ip)
		time.Sleep(3 * time.Second)
		for _, key := range keys {
			want(t, many, 1, "EXPIRE", key, 40)
		}
		write(2)
		w.net.HealAll()
		w.together(15*time.Second, n1, n2, n3)
		time.Sleep(10 * time.Second)
		if n := expiring(); n != len(keys) {
			t.Errorf("INFO counts %d keys with a TTL", n)
		}

		const channel = "__keyevent@0__:expired"
		events := subscribed(t, many.Subscribe(background, channel), channel)
		time.Sleep(35 * time.Second)
		do(t, many, "PUBLISH", channel, "end")
		expired := 0
		for next(t, events) != channel+" end" {
			expired++
		}
		if expired != len(keys) {
			t.Errorf("%d expired events", expired)
		}
		want(t, few, 0, "DBSIZE")
		if left, _ := few.Scan(background, 0, "*", 100).Val(); len(left) > 0 {
			t.Errorf("SCAN lists %q", left)
		}
		w.settled(time.Minute, n1, n2, n3)
		want(t, few, 1, "INCR", "counter")
	})
}
