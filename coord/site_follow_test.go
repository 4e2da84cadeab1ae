package coord

import (
	"testing"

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
