package cluster

import (
	"testing"
	"time"
)

// A counter names each life that has added to it. A survey costs every owner a walk over the partition, and another to
// find the rows that waited for it: so one survey is to close them all.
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
