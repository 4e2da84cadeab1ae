package sites

import (
	"fmt"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// The nodes of the other site hear of each of their own decisions first, and each of their threads proposes moves.
func TestAnOperatorsChangeDoesNotWaitForMovingPartitions(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		at := x.Sites["eu"][0]
		c := at.Client(Patient)
		Want(t, c, "OK", "RING", "REPLICAS", 0, "SITE", "us")
		for i := range 3 {
			for before := at.Status().Epoch; at.Status().Epoch == before; {
				time.Sleep(10 * time.Millisecond)
			}
			before := at.Status().Epoch
			Want(t, c, "OK", "SITE", "RULE", fmt.Sprint("prefix", i), "local")
			if others := at.Status().Epoch - before - 1; others > 2 {
				t.Errorf("%d other ring maps came before rule %d", others, i)
			}
		}
		x.AwaitSettled(at)
	}, WithThreads(8), func(o *node.Options) { o.Partitions = 128 })
}
