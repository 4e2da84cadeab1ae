package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// forEachAlteringVersion runs a test of two owners. Owner 0 has only an eviction or a TTL version of the key "k", which
// owner 1 has written.
func forEachAlteringVersion(t *testing.T, test func(t *testing.T, x *compareWorld, ref wire.Ref, old causal.Dot)) {
	for name, become := range map[string]func(v *causal.Version){
		"eviction":    func(v *causal.Version) { v.AsEviction(causal.Row{}) },
		"TTL version": func(v *causal.Version) { v.AsTTL(1<<42, causal.ReachOpen) },
	} {
		t.Run(name, func(t *testing.T) {
			x := newCompareWorld(t, 2, nil)
			for _, c := range x.comparers {
				c.ClockOff(false)
			}
			ref := wire.Ref{Slot: slotOf([]byte("k")), Key: []byte("k")}
			v := causal.Version{Dot: x.stores[1].replica.Next(), Kind: causal.KindTombstone, HLC: 1}
			become(&v)
			x.stores[0].Put(ref, causal.Row{}.Add(v), []causal.Dot{v.Dot})
			test(t, x, ref, v.Dot)
		})
	}
}

// An owner that was restored from an old copy waits for its turn of a full sync. Meanwhile it is compared with an owner
// that has collected the key, and has a later write of it.
func TestAComparisonAltersNoLaterWrite(t *testing.T) {
	forEachAlteringVersion(t, func(t *testing.T, x *compareWorld, ref wire.Ref, old causal.Dot) {
		current := &x.stores[1].replica
		deletion := current.Next()
		current.Mark([]causal.Dot{old, deletion})
		current.Watermark = causal.Vector{deletion}
		later := x.writeUnseen(ref)
		x.pass(5000)

		if x.comparers[0].Stats.Differed == 0 {
			t.Fatal("the restored owner has not fetched the row")
		}
		for i, s := range x.stores {
			row := s.rows["k"]
			if v := row.Find(later); row.Vector.Covers(later) && (v == nil || v.Expiry != 0) {
				t.Errorf("owner %d has the later write as %+v", i, v)
			}
		}
	})
}

// The two are really concurrent. Each owner has processed both and lost one, so no sync brings them together.
func TestAComparisonMergesAConcurrentWriteFromTheOtherSide(t *testing.T) {
	forEachAlteringVersion(t, func(t *testing.T, x *compareWorld, ref wire.Ref, old causal.Dot) {
		later := x.writeUnseen(ref)
		for _, s := range x.stores {
			s.replica.Mark([]causal.Dot{old, later})
		}
		x.pass(5000)

		for i, s := range x.stores {
			if row := s.rows["k"]; row.Find(old) == nil || !row.Vector.Covers(later) {
				t.Errorf("owner %d has %+v", i, row)
			}
		}
	})
}

// writeUnseen lets owner 1 create a hash under a new actor ID, so that its vector covers no earlier write.
func (x *compareWorld) writeUnseen(ref wire.Ref) causal.Dot {
	s := x.stores[1]
	s.replica.ActorID, s.replica.Seq = s.replica.ActorID+100, 0
	v := causal.Version{
		Dot: s.replica.Next(), Kind: causal.KindHash, HLC: 2, Payload: causal.ElementPayload([]byte("f"), []byte("1")),
	}
	s.Put(ref, causal.Row{}.Add(v), []causal.Dot{v.Dot})
	return v.Dot
}
