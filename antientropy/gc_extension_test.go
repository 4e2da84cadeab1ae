package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// The first owner could create the key again, and the second must then be able to tell that it had the old one.
func TestADeadCollectionWaitsForTheOtherOwnersWatermark(t *testing.T) {
	x := newGCWorld(t, 100)
	s, deadline := x.stores[0], x.now+1000
	member := causal.Version{Dot: s.replica.Next(), Kind: causal.KindSet, Payload: []byte("m"), Expiry: deadline}
	ttl := causal.Version{Dot: s.replica.Next(), HLC: 1}
	ttl.AsTTL(deadline, causal.ReachOpen)
	s.Put(wire.Ref{Key: []byte("set")}, causal.Row{}.Add(member).Add(ttl), []causal.Dot{member.Dot, ttl.Dot})
	both := x.collectors
	x.collectors = both[:1] // the second does not raise its watermark
	for range 4 {
		x.sync()
		x.pass(25)
	}
	if len(s.rows) != 1 || !s.replica.Watermark.Covers(ttl.Dot) {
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
