package sites

import (
	"fmt"
	"sync"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// With this many keys, each home node coordinates some.
func TestLocksAtHomeGoAroundOneBrokenLink(t *testing.T) {
	const moves = 12
	InTwoSites(t, func(t *testing.T, x *WAN) {
		far := x.Sites["us"][0]
		c := far.Client(NoRetries, ManyConnections)
		for i := range moves {
			Do(t, c, "RPUSH", fmt.Sprint("from", i), "job")
		}
		x.Net.CutBoth(far.IP, x.Sites["eu"][0].IP)
		time.Sleep(3 * time.Second)
		var all sync.WaitGroup
		for i := range moves {
			all.Go(func() {
				began := time.Now()
				got, err := c.LMove(Background, fmt.Sprint("from", i), fmt.Sprint("to", i), "LEFT", "LEFT").Result()
				if d := time.Since(began); got != "job" || d > 10*x.RoundTrip {
					t.Errorf("move %d: %q, %v after %v", i, got, err, d)
				}
			})
		}
		all.Wait()
		WantText(t, c, "transactions_without_locks:0\r\n", "INFO", "stats")
	})
}
