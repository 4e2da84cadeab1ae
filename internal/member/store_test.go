package member

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// clockStore is a store of one replica without rows.
type clockStore struct {
	Store
	replica causal.Replica
}

func (s *clockStore) Replica(ring.Partition) *causal.Replica       { return &s.replica }
func (s *clockStore) Mark(_ wire.Ref, dots []causal.Dot)           { s.replica.Mark(dots) }
func (s *clockStore) AdoptClock(_ ring.Partition, c *causal.Clock) { s.replica.Clock.Union(c) }

// writtenKeys records the writes that WATCH is told of. The empty key stands for any key of the partition.
type writtenKeys []string

func (w *writtenKeys) Written(_ ring.Partition, key []byte)        { *w = append(*w, string(key)) }
func (w *writtenKeys) Stored(ring.Partition, []byte, []causal.Dot) {}
func (w *writtenKeys) WatchesAbsence([]byte) bool                  { return true }

// A key may have been created and deleted while this replica was cut off. Only the dots then arrive, without a row.
func TestWatchIsToldOfTheDotsOfOtherActorsOnly(t *testing.T) {
	const own, other = 5, 7
	for _, c := range []struct {
		dots []causal.Dot
		want writtenKeys
	}{
		{[]causal.Dot{{Actor: own, Seq: 1}}, nil},
		{[]causal.Dot{{Actor: other, Seq: 1}}, writtenKeys{"marked", ""}},
		{[]causal.Dot{{Actor: own, Seq: 1}, {Actor: other, Seq: 1}}, writtenKeys{"marked", ""}},
	} {
		var got writtenKeys
		s := notifyingStore{Store: &clockStore{replica: causal.Replica{ActorID: own}}, writes: &got}
		var clock causal.Clock
		for _, dot := range c.dots {
			clock.Add(dot)
		}
		s.Mark(wire.Ref{Key: []byte("marked")}, c.dots)
		s.AdoptClock(0, &clock)
		if !slices.Equal(got, c.want) {
			t.Errorf("for the dots %v, WATCH is told of %q, want %q", c.dots, got, c.want)
		}
	}
}
