package executor

import (
	"testing"

	"shoal/handoff"
)

// Full syncs that follow each other closely produce one log line at the start and one at the end.
func TestASeriesOfFullSyncsIsLoggedOnce(t *testing.T) {
	var x fullSyncSeries
	begun, over := 0, 0
	for now := int64(1000); now < 60_000; now += 10 {
		syncing := 0
		if now < 20_000 && now/10%2 == 0 {
			syncing = 3
		}
		b, o := x.observe(now, syncing, handoff.FullSyncStats{Finished: uint64(now)})
		if b {
			begun++
		}
		if o {
			over++
			if now < 20_000+fullSyncOverAfter-20 || now > 20_000+fullSyncOverAfter || x.start.Finished != 1000 {
				t.Errorf("over at %d, begun with %+v", now, x.start)
			}
		}
	}
	if begun != 1 || over != 1 {
		t.Fatalf("%d beginnings, %d ends", begun, over)
	}
}
