package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// An owner that was restored from an old copy waits for its turn of a full sync. Meanwhile it is compared with an owner
// that has collected one of its evictions, and has a later write of that key.
func TestAComparisonEvictsNoLaterWrite(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	restored, current := x.stores[0], x.stores[1]
	ref := wire.Ref{Slot: slotOf([]byte("k")), Key: []byte("k")}

	eviction := causal.Version{Dot: current.replica.Next(), Kind: causal.KindTombstone}
	eviction.AsEviction(causal.Row{})
	restored.Put(ref, causal.Row{}.Add(eviction), []causal.Dot{eviction.Dot})
	cleared := current.replica.Next()
	current.replica.Mark([]causal.Dot{eviction.Dot, cleared})
	current.replica.Watermark = causal.Vector{cleared}

	later := causal.Version{Dot: x.renewed(1).Next(), Kind: causal.KindString, Payload: []byte("1")}
	current.Put(ref, causal.Row{}.Add(later), []causal.Dot{later.Dot})
	x.pass(5000)

	if x.comparers[0].Stats.Differed == 0 {
		t.Fatal("the restored owner has not fetched the row")
	}
	for i, s := range x.stores {
		if row := s.rows["k"]; row.Vector.Covers(later.Dot) && row.Find(later.Dot) == nil {
			t.Errorf("owner %d has dropped the later write", i)
		}
	}
}

// renewed gives an owner's replica a new actor ID.
func (x *compareWorld) renewed(at int) *causal.Replica {
	rep := &x.stores[at].replica
	rep.ActorID, rep.Seq = rep.ActorID+100, 0
	return rep
}
