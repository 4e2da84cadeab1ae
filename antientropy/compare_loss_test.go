package antientropy

import (
	"testing"

	"shoal/ring"
)

func TestALostRowIsDoubtedOnlyUntilACleanComparison(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	keys := x.fill(10)
	x.pass(90_000)
	doubts, raised := map[ring.NodeID]bool{}, 0
	x.comparers[0].SetLostRows = func(_ ring.Partition, peer ring.NodeID, lost bool) {
		doubts[peer] = lost
		if lost {
			raised++
		}
	}
	x.stores[0].corrupt[keys[0]] = true
	x.comparers[0].Repair(x.now, -1)
	x.pass(90_000)
	x.equal(10)
	if raised != 2 {
		t.Errorf("%d owners were doubted, want both others", raised)
	}
	for peer, lost := range doubts {
		if lost {
			t.Errorf("syncs from %d still do not count", peer)
		}
	}
}

// Leases, backups and changes of mode wait for the doubt to end, so they cannot wait for the next regular comparison.
func TestADoubtOutlastsAnOwnersFullSyncOnlyBriefly(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.Every = 0 })
	keys := x.fill(10)
	doubts := map[ring.NodeID]bool{}
	x.comparers[0].SetLostRows = func(_ ring.Partition, peer ring.NodeID, lost bool) { doubts[peer] = lost }
	x.stores[0].corrupt[keys[0]] = true
	x.stores[2].replica.Syncing = true
	x.comparers[0].Repair(x.now, -1)
	x.pass(30_000)
	if doubts[x.ids[1]] || !doubts[x.ids[2]] {
		t.Fatalf("during the full sync of %d: %v", x.ids[2], doubts)
	}
	x.stores[2].replica.Syncing = false
	x.pass(5000)
	if doubts[x.ids[2]] {
		t.Error("syncs from that owner still do not count")
	}
}
