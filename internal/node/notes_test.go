package node

import (
	"testing"

	"shoal/handoff"
)

// Replicas that are found to be behind one after the other are told of once, and so is their end.
func TestFillsAreToldOfOnce(t *testing.T) {
	var x notes
	begun, over := 0, 0
	for now := int64(1000); now < 60_000; now += 10 {
		filling := 0
		if now < 20_000 && now/10%2 == 0 {
			filling = 3
		}
		b, o := x.fills(now, filling, handoff.FullSyncStats{Ended: uint64(now)})
		if b {
			begun++
		}
		if o {
			over++
			if now < 20_000+filledAfter-20 || now > 20_000+filledAfter || x.filled.Ended != 1000 {
				t.Errorf("over at %d, begun with %+v", now, x.filled)
			}
		}
	}
	if begun != 1 || over != 1 {
		t.Fatalf("%d beginnings, %d ends", begun, over)
	}
}
