package engine

import (
	"bytes"
	"math/rand"
	"testing"
	"unique"

	"shoal/internal/causal"
)

func TestSnapshotsOfAReplicaShareTheirEndedActors(t *testing.T) {
	var r replica
	random := rand.New(rand.NewSource(1))
	distinct := map[unique.Handle[string]]bool{}
	held, longest := 0, 0
	for restart := range int64(2000) {
		a := causal.NewActor(1_800_000_000_000+restart*3000, random.Uint32())
		r.Clock.AddRange(a, causal.Range{From: 1, To: 1 + uint64(random.Intn(300))})
		r.Clock.AddRange(1, causal.Range{From: 1, To: 1 + uint64(restart*restart)}) // moves all that follows
		if restart%250 != 249 {
			continue
		}
		r.Watermark = r.Clock.Bases()
		snapshot := snapshotRow(0, &r).value
		x := intern(snapshot)
		if !bytes.Equal(x.bytes(), snapshot) {
			t.Fatalf("the snapshot after %d restarts has changed", restart)
		}
		held, longest = held+len(x.rest), len(snapshot)
		for _, piece := range x.pieces {
			if !distinct[piece] {
				distinct[piece] = true
				held += len(piece.Value())
			}
		}
	}
	if held > longest*3/2 {
		t.Errorf("eight snapshots of up to %d bytes hold %d", longest, held)
	}
}
