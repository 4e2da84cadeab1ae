package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// The driver loads no rows for an announcement, so a lookup could read the disk within the tick.
func TestAnAnnouncementOfWritesThatHaveArrivedReadsNoRow(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.stores[b].looks = 0
	x.machines[a].follower.announce(x.ids[b], 7, &namedKeys{list: [][]byte{[]byte("k")}}, 0)
	x.hand(a, b)
	if looks, awaited := x.stores[b].looks, len(x.machines[b].follower.announced); looks+awaited > 0 {
		t.Fatalf("%d lookups, %d announcements kept", looks, awaited)
	}
}

// It serves nothing, and gets the flushes only at the end of the sync.
func TestAReplicaInAFullSyncAwaitsNoFlush(t *testing.T) {
	for syncing, want := range map[bool]step{false: stepWait, true: stepConfirm} {
		x := newCluster(t)
		x.stores[a].Replica(0).Flushed.Add(causal.Dot{Actor: 7, Seq: 1})
		x.stores[b].Replica(0).Syncing = syncing
		x.machines[a].follower.announce(x.ids[b], 7, &namedKeys{}, wire.FlagOfResult)
		x.hand(a, b)
		m := x.machines[b]
		p := m.begin(&wire.Op{}, origin{})
		p.forward.target, p.far.awaited = x.ids[a], m.follower.take(x.ids[a], 7, wire.FlagOfResult)
		if next := m.follower.start(p); next != want {
			t.Errorf("in a full sync: %v; the result's next step is %d, want %d", syncing, next, want)
		}
	}
}
