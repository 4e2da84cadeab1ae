package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// One side of a network partition evicts hashes while the other updates one field of each. Afterwards each hash is
// whole or missing, and nothing remains of the evictions.
func TestAnEvictedHashLeavesNoFieldBehind(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Limited("allkeys-lru"), func(o *node.Options) { o.W, o.R = 1, 3 })
		const hashes = 50
		value := strings.Repeat("x", 900)
		for i := range hashes {
			Do(t, n1.Client(), "HSET", fmt.Sprint("user", i), "name", value, "visits", 0)
		}
		time.Sleep(2 * time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)
		few, there := n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) }), n2.Client()
		for i := range hashes {
			Do(t, there, "HINCRBY", fmt.Sprint("user", i), "visits", 1)
		}
		for i := range 300 {
			Do(t, few, "SET", fmt.Sprint("page", i), value)
			time.Sleep(5 * time.Millisecond)
		}
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		w.Below(n1, n2, n3)
		w.Settled(20*time.Second, n1, n2, n3)
		missing := 0
		for i := range hashes {
			switch fields := Do(t, there, "HLEN", fmt.Sprint("user", i)); fields {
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
