package commands

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// The sums of all nodes' statistics, as dashboards compute them, are those of the cluster: each key, read and expiry is
// counted by one node.
func TestNodeStatisticsSumToClusterTotals(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		nodes := Clients(n1, n2, n3)
		sum := func(section, name string) (total int) {
			for _, c := range nodes {
				n, err := strconv.Atoi(InfoField(t, c, section, name))
				if err != nil {
					t.Fatalf("INFO %s: %s is no whole number: %v", section, name, err)
				}
				total += n
			}
			return total
		}
		keyspace := func() (keys, expires int) {
			for _, c := range nodes {
				var k, e, ttl int
				if _, err := fmt.Sscanf(InfoField(t, c, "keyspace", "db0"), "keys=%d,expires=%d,avg_ttl=%d",
					&k, &e, &ttl); err != nil {
					t.Fatal(err)
				}
				if e > 0 && (ttl < 90_000 || ttl > 100_000) {
					t.Errorf("keys that last 100 s last %d ms on average", ttl)
				}
				keys, expires = keys+k, expires+e
			}
			return keys, expires
		}
		for i := range 90 {
			Do(t, nodes[i%3], "SET", fmt.Sprint("lasting", i), "v")
			Do(t, nodes[i%3], "SET", fmt.Sprint("session", i), "v", "EX", 100)
		}
		if keys, expires := keyspace(); keys != 180 || expires != 90 {
			t.Errorf("%d keys, of which %d expire", keys, expires)
		}
		for i := range 60 {
			Do(t, nodes[i%3], "GET", fmt.Sprint("lasting", i))
			Do(t, nodes[i%3], "GET", fmt.Sprint("nosuch", i%20))
		}
		if hits, misses := sum("stats", "keyspace_hits"), sum("stats", "keyspace_misses"); hits != 60 || misses != 60 {
			t.Errorf("%d hits and %d misses, want 60 of each", hits, misses)
		}

		time.Sleep(101 * time.Second)
		Do(t, nodes[0], "SET", "session0", "again") // rewriting a key detects that it had expired
		if expired := sum("stats", "expired_keys"); expired != 90 {
			t.Errorf("%d keys have expired, want 90", expired)
		}
		if keys, expires := keyspace(); keys != 91 || expires != 0 {
			t.Errorf("%d keys are left, of which %d expire", keys, expires)
		}
		Want(t, nodes[0], "OK", "CONFIG", "RESETSTAT")
		if hits := InfoField(t, nodes[0], "stats", "keyspace_hits"); hits != "0" {
			t.Errorf("%s hits after CONFIG RESETSTAT", hits)
		}
	})
}
