package commands

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// scanned follows a cursor to its end, each call at the next of the clients, with something between two calls.
func scanned(
	t *testing.T, clients []*redis.Client, pattern string, count int64, between func(call int),
) map[string]int {
	t.Helper()
	seen := map[string]int{}
	cursor := uint64(0)
	for call := 0; call == 0 || cursor > 0; call++ {
		keys, next, err := clients[call%len(clients)].Scan(Background, cursor, pattern, count).Result()
		if err != nil || call > 10_000 || next >= 1<<53 {
			t.Fatalf("call %d, cursor %d: %v", call, cursor, err)
		}
		for _, key := range keys {
			seen[key]++
		}
		cursor = next
		if between != nil {
			between(call)
		}
	}
	return seen
}

func wantKeys(t *testing.T, seen map[string]int, keys []string) {
	t.Helper()
	missing := 0
	for _, key := range keys {
		if seen[key] == 0 {
			missing++
		}
	}
	if missing > 0 {
		t.Fatalf("%d of %d keys were not shown", missing, len(keys))
	}
}

func fill(t *testing.T, c *redis.Client, n int, format, value string) (keys []string) {
	t.Helper()
	p := c.Pipeline()
	for i := range n {
		keys = append(keys, fmt.Sprintf(format, i))
		p.Set(Background, keys[i], value, 0)
	}
	if _, err := p.Exec(Background); err != nil {
		t.Fatal(err)
	}
	return keys
}

// A scan moves from node to node with one cursor, and returns every key although nodes restart, other clients write and
// delete, and most rows are only on disk. It never returns a key that was deleted before it began.
func TestScanReturnsEveryKeyAcrossRestarts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.MemoryBytes = 256 << 10 })
		all := Clients(n1, n2, n3)
		keys := append(fill(t, all[0], 1500, "key:%d", string(make([]byte, 300))),
			fill(t, all[1], 500, "{tag}%d", "v")...)
		gone := fill(t, all[2], 200, "gone:%d", "v")
		n2.Stop() // it misses the deletes
		if n, err := all[0].Del(Background, gone...).Result(); err != nil || n != 200 {
			t.Fatalf("%d deleted: %v", n, err)
		}
		n2.Up()
		w.Together(10*time.Second, n1, n2, n3)
		late := 0
		seen := scanned(t, []*redis.Client{all[0], all[2]}, "*", 100, func(call int) {
			switch call {
			case 3:
				n2.Kill()
			case 8:
				n2.Up()
			}
			for i := range 5 {
				Do(t, all[0], "SET", fmt.Sprint("late:", late), "v")
				Do(t, all[2], "DEL", fmt.Sprint("late:", late-i*3))
				late++
			}
		})
		wantKeys(t, seen, keys)
		for _, key := range gone {
			if seen[key] > 0 {
				t.Fatalf("%s was deleted, and is shown", key)
			}
		}
		// With one node gone for good, by either of the others, and after a change of coordinators.
		n1.Kill()
		w.Eventually(5*time.Second, "the others answer", func() string {
			if err := all[1].Get(Background, "k").Err(); err != nil && err != redis.Nil {
				return err.Error()
			}
			return ""
		})
		wantKeys(t, scanned(t, all[1:], "", 1000, nil), keys)
		if seen := scanned(t, all[1:], "{tag}*", 50, nil); len(seen) != 500 {
			t.Fatalf("%d keys of one hash tag", len(seen))
		}
		// One owner alone cannot tell which keys exist.
		n2.Kill()
		time.Sleep(3 * time.Second)
		WantError(t, all[2], "CLUSTERDOWN ", "SCAN", "0")
		WantError(t, all[2], "CLUSTERDOWN ", "KEYS", "*")
	})
}

// A write is known to W owners when it is answered, and a scan on the third one's node shows it at once.
func TestScanReturnsRecentWrites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2, n3)
		for i := range 60 {
			key := fmt.Sprint("key", i)
			Do(t, all[i%3], "SET", key, "v")
			if seen := scanned(t, all[(i+1)%3:(i+1)%3+1], key+"*", 1000, nil); seen[key] != 1 {
				t.Fatalf("%s is shown %d times", key, seen[key])
			}
			Do(t, all[(i+2)%3], "DEL", key)
			if keys := Do(t, all[i%3], "KEYS", "*").([]any); len(keys) > 0 {
				t.Fatalf("%v after all were deleted", keys)
			}
		}
	})
}

// A counter is a string, whatever it is made of.
func TestScanForStringsReturnsCounters(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n := Clients(w.Three())
		Do(t, n[0], "INCR", "counter")
		Do(t, n[0], "SADD", "set", "m")
		if got := fmt.Sprint(Do(t, n[1], "SCAN", 0, "COUNT", 100, "TYPE", "string")); got != "[0 [counter]]" {
			t.Errorf("the strings are %s", got)
		}
	})
}

// A client that scans every node gets each key once from each.
func TestClusterClientsScanEachNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		keys := fill(t, n1.Client(), 300, "key:%d", "v")
		c := w.ClusterClient(n1, n2, n3)
		var mu sync.Mutex
		seen := map[string]int{}
		err := c.ForEachMaster(Background, func(ctx context.Context, master *redis.Client) error {
			found := master.Scan(ctx, 0, "key:*", 50).Iterator()
			for found.Next(ctx) {
				mu.Lock()
				seen[found.Val()]++
				mu.Unlock()
			}
			return found.Err()
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range keys {
			if seen[key] != 3 {
				t.Fatalf("%s comes %d times", key, seen[key])
			}
		}
	})
}

// Every key has its turn, also those of one slot that has nearly all.
func TestRandomKeyCoversAllKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2, n3)
		if key := Do(t, all[0], "RANDOMKEY"); key != nil {
			t.Fatalf("%v of an empty cluster", key)
		}
		keys := append(fill(t, all[0], 400, "{tag}%d", "v"), fill(t, all[1], 20, "key:%d", "v")...)
		seen := map[string]int{}
		for i := range 1000 {
			seen[Do(t, all[i%3], "RANDOMKEY").(string)]++
		}
		for key := range seen {
			if !slices.Contains(keys, key) {
				t.Fatalf("%q is none of the keys", key)
			}
		}
		if len(seen) < 300 {
			t.Fatalf("1000 random keys are %d different ones of %d", len(seen), len(keys))
		}
	})
}
