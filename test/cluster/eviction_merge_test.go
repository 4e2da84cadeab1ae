package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// One side of a network partition evicts hashes while the other updates one field of each. Afterwards each hash is
// whole or missing, and nothing remains of the evictions.
func TestAnEvictedHashLeavesNoFieldBehind(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(limited("allkeys-lru"), func(o *node.Options) { o.W, o.R = 1, 3 })
		const hashes = 50
		value := strings.Repeat("x", 900)
		for i := range hashes {
			do(t, n1.client(), "HSET", fmt.Sprint("user", i), "name", value, "visits", 0)
		}
		time.Sleep(2 * time.Second)
		w.net.Isolate(n1.ip)
		time.Sleep(3 * time.Second)
		few, there := n1.client(func(o *redis.Options) { o.Dialer = w.dialer(n1.ip) }), n2.client()
		for i := range hashes {
			do(t, there, "HINCRBY", fmt.Sprint("user", i), "visits", 1)
		}
		for i := range 300 {
			do(t, few, "SET", fmt.Sprint("page", i), value)
			time.Sleep(5 * time.Millisecond)
		}
		w.net.HealAll()
		w.together(15*time.Second, n1, n2, n3)
		w.below(n1, n2, n3)
		w.settled(20*time.Second, n1, n2, n3)
		missing := 0
		for i := range hashes {
			switch fields := do(t, there, "HLEN", fmt.Sprint("user", i)); fields {
			case int64(0):
				missing++
			case int64(1):
				t.Fatalf("hash %d has one of its two fields", i)
			}
		}
		if missing == 0 {
			t.Error("no hash was evicted")
		}
	})
}
