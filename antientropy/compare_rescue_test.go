package antientropy

import (
	"slices"
	"syscall"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// oneHole is a store's hole in partition 0.
type oneHole struct{ closed bool }

func (h *oneHole) Intact(ring.Partition) bool { return h.closed }

func (h *oneHole) Open() ([]ring.Partition, uint64) {
	if h.closed {
		return nil, 1
	}
	return []ring.Partition{0}, 1
}

func (h *oneHole) Close(ring.Partition, uint64) error {
	h.closed = true
	return nil
}

// The first owner has a hole over two keys. The second has a hole too, and has collected the deletion of one key. The
// third is intact, but has missed that deletion.
func TestARescuePrefersAnUpToDateSourceToAnIntactOne(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	x.write(0, "kept")
	x.write(0, "deleted")
	deletion := x.stores[0].replica.Next()
	holes := []*oneHole{{}, {}}
	for i, hole := range holes {
		x.stores[i].replica.Clock.Add(deletion)
		delete(x.stores[i].rows, "deleted")
		x.comparers[i].Refills.Holes = hole
		x.comparers[i].DurableAt = func(ring.Partition, ring.NodeID) *causal.Clock { return nil }
	}
	m, store := x.comparers[0], x.stores[0]
	delete(store.rows, "kept")
	store.corrupt["kept"], store.corrupt["deleted"] = true, true
	m.Rescue(x.now, 0, nil)
	x.pass(m.cfg.Retry)
	if m.active != nil || holes[0].closed {
		t.Fatal("the rescue does not wait")
	}
	x.pass(400)
	if reported := m.Refills.TakeDoubtful(); !holes[0].closed || !slices.Equal(reported, []ring.Partition{0}) {
		t.Errorf("the hole is closed: %v, and the reported partitions are %v", holes[0].closed, reported)
	}
	if len(store.rows["kept"].Versions) != 1 || len(store.rows["deleted"].Versions) != 0 || m.Stats.LastResorts != 0 {
		t.Errorf("the rows are %+v, after %d last resorts", store.rows, m.Stats.LastResorts)
	}
}

// A source whose disk fails for a while has not lost its row.
func TestAReadErrorDoesNotTellARescueThatARowIsCorrupt(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	m := x.comparers[1]
	m.store = failingRows{x.stores[1]}
	m.onFetch(x.now, x.ids[0], &wire.Message{
		Flags: wire.FlagLearner, Compare: &wire.Compare{Digests: []wire.KeyDigest{{Key: []byte("k")}}},
	})
	if answer := m.Outs()[0].Msg; answer.Has(wire.FlagRefused) || len(answer.Rows) > 0 {
		t.Errorf("the answer is %+v", answer)
	}
}

type failingRows struct{ Rows }

func (failingRows) Look(wire.Ref) (causal.Row, error) { return causal.Row{}, syscall.EIO }
