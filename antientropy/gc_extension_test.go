package antientropy

import (
	"strconv"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// createSet writes a set of one member with a deadline to an absent key, and returns the dot of its TTL version.
func (s *memory) createSet(now, deadline int64) causal.Dot {
	member := causal.Version{
		Dot: s.replica.Next(), Kind: causal.KindSet, HLC: uint64(now) << 16, Expiry: deadline,
		Payload: causal.ElementPayload(strconv.AppendInt(nil, now, 10), nil),
	}
	ttl := causal.Version{Dot: s.replica.Next(), HLC: member.HLC + 1}
	ttl.AsTTL(deadline, causal.ReachOpen)
	s.Put(wire.Ref{Key: []byte("set")}, causal.Row{}.Add(member).Add(ttl), []causal.Dot{member.Dot, ttl.Dot})
	return ttl.Dot
}

// The first owner could create the key again, and the second must then be able to tell that it had the old one.
func TestADeadCollectionWaitsForTheOtherOwnersWatermark(t *testing.T) {
	x := newGCWorld(t, 100)
	s := x.stores[0]
	ttl := s.createSet(x.now, x.now+1000)
	both := x.collectors
	x.collectors = both[:1] // the second does not raise its watermark
	for range 4 {
		x.sync()
		x.pass(25)
	}
	if len(s.rows) != 1 || !s.replica.Watermark.Covers(ttl) {
		t.Fatalf("the first owner has %d rows and the watermark %v", len(s.rows), s.replica.Watermark)
	}
	x.collectors = both
	x.pass(50)
	for i, g := range x.gcStores {
		if len(g.rows) != 0 {
			t.Errorf("owner %d keeps the dead collection", i)
		}
	}
}

// The first owner's watermark lags, as that of a learner does.
func TestASyncDropsACollectionThatItsSourceHasCollected(t *testing.T) {
	x := newGCWorld(t, 100)
	x.collectors = nil
	old := x.stores[0].createSet(x.now, x.now+1000)
	x.sync()
	x.pass(50)
	x.gcStores[1].Collect(wire.Ref{Key: []byte("set")}, causal.Row{}, causal.Vector{old})
	x.stores[1].createSet(x.now, x.now+60_000)
	x.sync()
	x.pass(100)
	if row := x.stores[0].rows["set"]; row.LiveCount(x.now) != 1 || len(row.Vector) != 2 {
		t.Errorf("the first owner has %+v", row)
	}
}
