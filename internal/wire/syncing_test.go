package wire

import (
	"slices"
	"testing"

	"shoal/ring"
)

func TestSyncingFollowsThePeersNewestReport(t *testing.T) {
	list := []ring.Partition{0, 9, 300}
	var f Syncing
	first, second := SyncingMessage(1, list), SyncingMessage(2, nil)
	if !f.Apply(&first) || f.Count(0, ring.Slots) != len(list) {
		t.Fatal("not taken")
	}
	for p := range ring.Partition(ring.Slots) {
		if f.Has(p) != slices.Contains(list, p) {
			t.Fatalf("partition %d: %v", p, f.Has(p))
		}
	}
	if !f.Apply(&second) || f.Apply(&first) || f.Has(9) {
		t.Fatal("an older word counts")
	}
}
