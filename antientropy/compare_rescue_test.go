package antientropy

import (
	"slices"
	"testing"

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

// Both sources have holes too, so each may have keys that the other lacks.
func TestARescueClosesAHoleOnlyAfterItsLastCorruptSource(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	m, hole := x.comparers[0], new(oneHole)
	m.Refills.Holes = hole
	m.Refills.update(x.now, m.store.Replica)
	m.Rescue(x.now, 0, nil)
	m.tickRescues(x.now + m.cfg.Retry - 1)
	if m.active != nil {
		t.Fatal("the rescue does not wait")
	}
	m.tickRescues(x.now + m.cfg.Retry)
	for m.active.rescue.choosing() {
		m.onFetched(x.now, m.active.peer, &wire.Message{ID: m.active.id, Clock: &m.store.Replica(0).Clock})
	}
	for _, source := range x.ids[1:] {
		if hole.closed || m.active.peer != source {
			t.Fatalf("the source is %v, want %v, and the hole is closed: %v", m.active.peer, source, hole.closed)
		}
		m.active.peerIntact = false
		m.finish(x.now)
	}
	if reported := m.Refills.TakeDoubtful(); !hole.closed || !slices.Equal(reported, []ring.Partition{0}) {
		t.Errorf("the hole is closed: %v, and the reported partitions are %v", hole.closed, reported)
	}
}
