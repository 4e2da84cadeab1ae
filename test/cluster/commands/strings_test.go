package commands

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// What the nodes allocate shows whether any of them copies the string, logs it or sends it.
func TestLargeStringCostIsIndependentOfSize(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		const size, script = 2_000_000, "redis.call('append', KEYS[1], 'a') return redis.call('getbit', KEYS[1], 9)"
		commands := [][]any{
			{"SETBIT", "s", 8*size - 2, 1}, {"BITFIELD", "s", "INCRBY", "u16", 8120, 1}, {"APPEND", "s", "tail"},
			{"SETRANGE", "s", size / 2, "new"}, {"EXPIRE", "s", 100}, {"PERSIST", "s"}, {"GETBIT", "s", 77},
			{"GETRANGE", "s", 5, 99}, {"STRLEN", "s"}, {"TTL", "s"}, {"EXISTS", "s"}, {"EVAL", script, 1, "s"},
		}
		all := Clients(n1, n2, n3)
		Do(t, all[0], "SET", "s", strings.Repeat("v", size))
		for _, c := range all {
			Do(t, c, "EVAL", script, 1, "s")
		}
		time.Sleep(3 * time.Second)
		allocated := func(c *redis.Client) uint64 {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for _, pipe := range []redis.Pipeliner{c.Pipeline(), c.TxPipeline()} {
				for _, command := range commands {
					Do(t, c, command...)
					pipe.Do(t.Context(), command...)
				}
				if _, err := pipe.Exec(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			runtime.ReadMemStats(&after)
			return after.TotalAlloc - before.TotalAlloc
		}
		for _, c := range all {
			// The first lease allocates its cache, and the file system in memory copies a log when it is fsynced.
			if bytes := min(allocated(c), allocated(c), allocated(c)); bytes > size*3/4 {
				t.Errorf("the commands allocate %d bytes", bytes)
			}
		}
	})
}

// Both sides of a network partition patch one string, and end with two whole values. A node that crashes and misses
// patches catches up.
func TestLargeStringsSurviveNetworkPartitionAndCrash(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.W, o.R = 1, 3 })
		there, base := n2.Client(), strings.Repeat("v", 20_000)
		Do(t, there, "SET", "s", base)
		Do(t, there, "APPEND", "s", "both")
		time.Sleep(3 * time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)
		Do(t, n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) }), "APPEND", "s", " few")
		time.Sleep(time.Second)
		Do(t, there, "APPEND", "s", " many")
		w.Net.HealAll()
		w.Together(30*time.Second, n1, n2, n3)
		_, values := Versions(t, there, "s")
		if got := strings.ReplaceAll(strings.Join(values, ","), base, ""); got != "both many,both few" &&
			got != "both few,both many" {
			t.Fatalf("the siblings end in %.99q", got)
		}

		value := base + "both many"
		for i := range 20 {
			value += "+"
			if i == 10 {
				n3.Kill()
				time.Sleep(3 * time.Second)
			}
			Do(t, there, "APPEND", "s", "+")
		}
		n3.Up()
		w.Together(30*time.Second, n1, n2, n3)
		for _, c := range Clients(n1, n2, n3) {
			if got := c.Get(t.Context(), "s").Val(); got != value {
				t.Errorf("the string ends in %.99q", strings.TrimPrefix(got, base))
			}
		}
	})
}
