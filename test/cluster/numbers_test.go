package cluster

import (
	"fmt"
	"strconv"
	"testing"
	"time"
)

// The sums of all nodes' statistics, as dashboards compute them, are those of the cluster: each key, read and expiry is
// counted by one node.
func TestNodeStatisticsSumToClusterTotals(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		nodes := clients(n1, n2, n3)
		sum := func(section, name string) (total int) {
			for _, c := range nodes {
				n, err := strconv.Atoi(infoField(t, c, section, name))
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
				if _, err := fmt.Sscanf(infoField(t, c, "keyspace", "db0"), "keys=%d,expires=%d,avg_ttl=%d",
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
			do(t, nodes[i%3], "SET", fmt.Sprint("lasting", i), "v")
			do(t, nodes[i%3], "SET", fmt.Sprint("session", i), "v", "EX", 100)
		}
		if keys, expires := keyspace(); keys != 180 || expires != 90 {
			t.Errorf("%d keys, of which %d expire", keys, expires)
		}
		for i := range 60 {
			do(t, nodes[i%3], "GET", fmt.Sprint("lasting", i))
			do(t, nodes[i%3], "GET", fmt.Sprint("nosuch", i%20))
		}
		if hits, misses := sum("stats", "keyspace_hits"), sum("stats", "keyspace_misses"); hits != 60 || misses != 60 {
			t.Errorf("%d hits and %d misses, want 60 of each", hits, misses)
		}

		time.Sleep(101 * time.Second)
		do(t, nodes[0], "SET", "session0", "again") // rewriting a key detects that it had expired
		if expired := sum("stats", "expired_keys"); expired != 90 {
			t.Errorf("%d keys have expired, want 90", expired)
		}
		if keys, expires := keyspace(); keys != 91 || expires != 0 {
			t.Errorf("%d keys are left, of which %d expire", keys, expires)
		}
		want(t, nodes[0], "OK", "CONFIG", "RESETSTAT")
		if hits := infoField(t, nodes[0], "stats", "keyspace_hits"); hits != "0" {
			t.Errorf("%s hits after CONFIG RESETSTAT", hits)
		}
	})
}
