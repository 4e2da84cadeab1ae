package cluster

import (
	"testing"
	"time"
)

// A counter names each actor that has incremented it. A survey costs every owner one walk over the partition, and
// another to find the rows that waited for it, so a single survey must retire all of those actors.
func TestActorIDsOfDeletedCounterAreRetiredTogether(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const boots = 6
		all := w.five()
		for range boots {
			do(t, all[0].client(), "incr", "k")
			for _, m := range all {
				m.stop()
			}
			w.restartAll()
		}
		do(t, all[0].client(), "del", "k")
		w.settled(time.Minute, all...)
		surveys := uint64(0)
		for _, m := range all {
			surveys += m.status().Close.Surveys
		}
		if surveys > 3 { // one of each owner
			t.Errorf("%d surveys for %d lives", surveys, boots)
		}
	})
}
