package antientropy

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// stable returns the dots that the first owner considers stable.
func (x *owners) stable(t *testing.T, known bool) causal.Vector {
	t.Helper()
	v, ok := x.syncers[0].PeerClocks().Stable(0)
	if ok != known {
		t.Fatalf("known: %v, %v", ok, v)
	}
	return v.Vector()
}

func (x *owners) everyPull() {
	x.now += 100_000
	x.settle()
}

// Only dots that every owner has reported as durable, without a gap, are stable. A power failure can lose the rest, and
// what they deleted would come back.
func TestStableIsWhatEveryOwnerHoldsDurably(t *testing.T) {
	x := newOwners(t, 3, 2, true, nil)
	for _, s := range x.stores {
		s.sync()
	}
	x.connect(0, 1)
	x.connect(1, 2)
	d := x.stores[0].write("k")
	x.settle()
	x.stable(t, false) // the third owner has never reported
	x.connect(0, 2)
	x.settle()
	if v := x.stable(t, true); len(v) != 0 {
		t.Fatalf("stable in memory: %v", v)
	}
	for i := range x.stores {
		x.everyPull()
		if v := x.stable(t, true); v.Covers(d) {
			t.Fatalf("stable before owner %d has synced: %v", i, v)
		}
		x.stores[i].sync()
	}
	x.everyPull()
	if v := x.stable(t, true); !slices.Equal(v, causal.Vector{d}) {
		t.Fatalf("not stable: %v", v)
	}
	x.stores[1].replica.Mark([]causal.Dot{{Actor: d.Actor, Seq: 3}, {Actor: 99, Seq: 7}})
	x.everyPull()
	for _, s := range x.stores {
		s.sync()
	}
	x.everyPull()
	if v := x.stable(t, true); !slices.Equal(v, causal.Vector{d}) {
		t.Fatalf("stable above a hole: %v", v)
	}
	x.stores[0].replica.Syncing = true
	x.stable(t, false)
	x.stores[0].replica.Syncing = false
	x.syncers[0].Down(x.now, x.ids[1])
	x.stable(t, true) // what was durable stays so
	x.syncers[0].PeerClocks().SyncingIf(func(_ ring.Partition, n ring.NodeID) bool { return n == x.ids[2] })
	x.stable(t, false)
}

// A rolled-back disk reports a smaller clock under a new actor ID. That clock must replace the old one, because the
// replica may lack what was durable. Under the same actor ID, a smaller clock is just an old message.
func TestANewActorIDReplacesThePeerClock(t *testing.T) {
	x := newOwners(t, 2, 2, true, nil)
	m, peer := x.syncers[0].PeerClocks(), x.ids[1]
	large, small := causal.Upto(5, 9), causal.Upto(5, 3)
	m.Heard(0, peer, 11, &large, false)
	m.Heard(0, peer, 11, &small, false)
	if c := m.Durable(0, peer); c.Base(5) != 9 || !m.Current(0, 11) {
		t.Fatalf("an old message of the same life counts: %v", c)
	}
	m.Heard(0, peer, 12, &small, false)
	if c := m.Durable(0, peer); c.Base(5) != 3 || m.Current(0, 11) || !m.Current(0, 12) || !m.Current(0, 10) {
		t.Fatalf("the new life's clock does not count: %v", c)
	}
	m.Heard(0, x.ids[0], 13, &large, false)
	m.Heard(0, 77, 13, &large, false)
	m.Heard(9, peer, 13, &large, false)
	m.Heard(0, peer, 13, nil, false)
	if m.Current(0, 13) || !m.Known(0) || m.Durable(0, 77) != nil {
		t.Fatal("heard of strangers")
	}
}

// Both the request and the answer carry the durable clock, so one sync informs both ends.
func TestSyncRequestsAndAnswersCarryTheDurableClock(t *testing.T) {
	x := newOwners(t, 2, 2, true, nil)
	x.stores[0].write("k")
	x.stores[1].write("j")
	for _, s := range x.stores {
		s.sync()
	}
	x.syncers[1].Up(x.now, x.ids[0]) // only this one asks
	x.settle()
	for i := range x.syncers {
		c := x.syncers[i].PeerClocks().Durable(0, x.ids[1-i])
		if c == nil || c.Base(x.stores[1-i].replica.ActorID) != 1 {
			t.Errorf("owner %d has heard %v", i, c)
		}
	}
}

// The watermark may rise while a request is in flight. The requester then does not adopt the clock, and asks again at
// once.
func TestAWatermarkThatRisesDuringASync(t *testing.T) {
	x := newOwners(t, 2, 2, false, nil)
	d := x.stores[0].write("k")
	x.syncers[1].Up(x.now, x.ids[0])
	x.syncers[1].Tick(x.now)
	question := slices.Clone(x.syncers[1].Outs())
	x.syncers[1].Reset()
	x.stores[1].replica.Mark([]causal.Dot{d}) // arrives by another route, becomes durable and is trimmed
	x.stores[0].replica.Watermark = causal.Vector{d}
	x.syncers[0].Step(x.now, x.ids[1], []wire.Message{question[0].Msg})
	answer := slices.Clone(x.syncers[0].Outs())
	x.syncers[0].Reset()
	x.syncers[1].Step(x.now, x.ids[0], []wire.Message{answer[0].Msg})
	if x.syncers[1].Stats.Behind != 1 || x.syncers[1].InSync(0) {
		t.Fatal("the clock was taken over")
	}
	x.settle()
	if !x.syncers[1].InSync(0) {
		t.Fatal("not asked again")
	}
}
