package commands

import (
	"testing"
	"time"

	. "shoal/test/cluster"
)

// A counter names each actor that has incremented it. A survey costs every owner one walk over the partition, and
// another to find the rows that waited for it, so a single survey must retire all of those actors.
func TestActorIDsOfDeletedCounterAreRetiredTogether(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const boots = 6
		all := w.Five()
		for range boots {
			Do(t, all[0].Client(), "incr", "k")
			for _, m := range all {
				m.Stop()
			}
			w.RestartAll()
		}
		Do(t, all[0].Client(), "del", "k")
		w.Settled(time.Minute, all...)
		surveys := uint64(0)
		for _, m := range all {
			surveys += m.Status().Close.Surveys
		}
		if surveys > 3 { // one of each owner
			t.Errorf("%d surveys for %d lives", surveys, boots)
		}
	})
}
