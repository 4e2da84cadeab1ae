package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// The peer collects a tombstone whose local copy is corrupt, as late as between its hashes and its rows. The repaired
// replica must keep evidence of the deletion, or a full sync from it leaves the value alive on a stale learner.
func TestARowRepairedAfterCollectionIsCoveredByTheWatermark(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	ref, peer := wire.Ref{Slot: 7, Key: []byte("k")}, x.stores[1]
	dot := peer.replica.Next()
	for _, s := range x.stores {
		s.Put(ref, causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindTombstone}), []causal.Dot{dot})
	}
	x.stores[0].corrupt["k"] = true
	x.alter = func(from, _ int, msg *wire.Message) {
		if from == 0 && msg.Kind == wire.MsgFetch {
			delete(peer.rows, "k")
			peer.Trim(0, causal.Vector{dot})
		}
	}
	x.comparers[0].Repair(x.now, 0)
	x.pass(500)
	if row, err := x.stores[0].Row(ref); err != nil || !row.Empty() {
		t.Fatalf("the row is %+v, %v; want an empty one", row, err)
	}
	if got := x.stores[0].replica.Watermark; !got.Covers(dot) {
		t.Errorf("the watermark %v does not cover the collected tombstone %v", got, dot)
	}
}
