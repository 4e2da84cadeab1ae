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

// Both sources have holes too. They take turns, and only an operator may give the keys up, after several attempts.
func TestAnOperatorCanGiveUpAHoleAfterRescuesHaveFailed(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	m, hole := x.comparers[0], new(oneHole)
	m.Refills.Holes = hole
	m.Refills.update(x.now, m.store.Replica)
	m.PeerSyncing = func(ring.Partition, ring.NodeID) bool { return true }
	notAlone := func(ring.Partition) bool { return false }
	var sources []ring.NodeID
	for attempt := range maxTries + 1 {
		m.Refills.GiveUp(-1, notAlone)
		if hole.closed {
			t.Fatalf("the hole is closed after %d attempts", attempt)
		}
		m.Rescue(0, nil)
		m.tickRescues(x.now)
		for m.active.rescue.choosing() {
			m.onFetched(x.now, m.active.peer, &wire.Message{ID: m.active.id, Clock: &m.store.Replica(0).Clock})
		}
		sources = append(sources, m.active.peer)
		m.active.peerIntact = false
		m.finish(x.now)
		m.OnCorruptRows(0, nil)
	}
	if hole.closed || len(slices.Compact(sources)) != maxTries+1 {
		t.Fatalf("the sources were %v, and the hole is closed: %v", sources, hole.closed)
	}
	m.Refills.GiveUp(-1, notAlone)
	if !hole.closed {
		t.Error("the operator cannot give up the hole")
	}
}
