package migration

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/tool/remote"
	"shoal/internal/tool/room"
)

func TestRoomOfACluster(t *testing.T) {
	c := startCluster(t, 3)
	at := remote.Options{Addr: c.Addr}
	must(t, room.Measure(t.Context(), at).Fits(1<<50))

	c.do(0, "CONFIG", "SET", "maxmemory", "1mb", "maxmemory-policy", "allkeys-lru")
	c.do(0, "ACL", "SETUSER", "blind", "on", ">secret", "+ping")
	before := room.Measure(t.Context(), at)
	must(t, before.Unchecked)
	must(t, before.Fits(900<<10))
	wantOutput(t, fmt.Sprint(before.Fits(2<<20)), "needs about 2.0 MiB", "evict keys", "maxmemory 1.0 MiB")

	var writes [][]any
	for i := range 200 {
		writes = append(writes, []any{"SET", i, strings.Repeat("x", 10<<10)})
	}
	pipelined(t, c.client(0), writes)
	eventually(t, "the count of evictions", func() error {
		evicted, unchecked := before.Evicted(t.Context())
		if left := c.do(0, "DBSIZE").(int64); unchecked != nil || evicted == 0 || evicted+left != 200 {
			return fmt.Errorf("%d keys are left and %d evicted (%v)", left, evicted, unchecked)
		}
		return nil
	})

	blind := room.Measure(t.Context(), remote.Options{Addr: c.Addr, User: "blind", Password: "secret"})
	wantOutput(t, fmt.Sprint(blind.Unchecked), "+info")
	must(t, blind.Fits(1<<50))

	c.nodes[2].Kill()
	_, unchecked := before.Evicted(t.Context())
	wantOutput(t, fmt.Sprint(unchecked), c.nodes[2].Addr+" does not answer")
}
