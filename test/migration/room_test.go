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

func TestAnImportChecksTheRoomOfEverySite(t *testing.T) {
	t.Parallel()
	source := startRedis(t, redis74)
	source.do(0, "DEBUG", "POPULATE", 20_000, "key", 300)
	c := startCluster(t, 1, "--site", "eu")
	addSite := func(name, replicas string, args ...string) {
		c.join(append(args, "--site", name)...)
		eventually(t, "the node of "+name, func() error {
			if live := c.info("ring", "ring_live"); live != fmt.Sprint(len(c.nodes)) {
				return fmt.Errorf("%s nodes are live", live)
			}
			return nil
		})
		if replicas != "0" {
			runShoal(t, 0, "site", "add", name, "--replicas", replicas, "--wait", "--at", c.Addr)
		}
	}
	addSite("us", "1", "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru")
	addSite("tie", "0", "--maxmemory", "1mb")

	before := room.Measure(t.Context(), remote.Options{Addr: c.Addr})
	must(t, before.Unchecked)
	must(t, before.Fits(3<<20))
	wantOutput(t, fmt.Sprint(before.Fits(5<<20)), "has room for 4.0 MiB", c.nodes[1].Addr)

	importFile(t, c, 1, saved(source), "but the cluster has room for", "evict keys")
	importFile(t, c, 1, saved(source)+" --replace", "the nodes have evicted", "The import is incomplete")
}
