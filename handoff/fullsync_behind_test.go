package handoff

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica in a full sync does not sync incrementally, is not in sync, and does not tell others that they are behind.
func TestIncrementalSyncDuringAFullSync(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	x.stores[0].write("k")
	x.stores[0].trim()
	x.stores[0].FullSync(0, true)
	x.install(0, true)
	if x.pullers[0].InSync(0) {
		t.Fatal("whole")
	}
	x.pullers[0].Reset()
	x.pullers[0].Tick(x.now)
	x.pullers[0].Step(x.now, x.ids[1], []wire.Message{{Kind: wire.MsgSync, ID: 5, Clock: new(causal.Clock)}})
	if len(x.pullers[0].Outs()) != 0 {
		t.Fatalf("%+v", x.pullers[0].Outs())
	}
	x.pullers[0].Step(x.now, x.ids[1], []wire.Message{{Kind: wire.MsgSync, ID: 6, Clock: &x.stores[0].replica.Clock}})
	if out := x.pullers[0].Outs(); len(out) != 1 || out[0].Msg.Has(wire.FlagInSync) {
		t.Fatalf("%+v", out)
	}
}

// The log may be trimmed during a sync. A clock is not adopted if its watermark is above the request's clock.
func TestAWatermarkAboveTheRequestsClockIsNotAdopted(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	p := x.pullers[1]
	p.Tick(x.now)
	id := p.Outs()[0].Msg.ID
	var clock causal.Clock
	d := causal.Dot{Actor: 77, Seq: 1}
	clock.Add(d)
	p.Step(x.now, x.ids[0], []wire.Message{{
		Kind: wire.MsgSynced, Flags: wire.FlagComplete | wire.FlagInSync, ID: id, Clock: &clock,
		Watermark: causal.Vector{d},
	}})
	if x.stores[1].replica.Clock.Contains(d) || p.Stats.Behind != 1 {
		t.Fatal("taken over")
	}
	x.refillers[1].Tick(x.now)
	if !x.stores[1].replica.Syncing || p.InSync(0) {
		t.Fatal("not filled")
	}
}

// A refusal starts no full sync if the gap has been closed in the meantime.
func TestARefusalOfAnOldClockStartsNoFullSync(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	p := x.pullers[1]
	p.Tick(x.now)
	id := p.Outs()[0].Msg.ID
	d := causal.Dot{Actor: 77, Seq: 1}
	x.stores[1].replica.Clock.Add(d)
	p.Step(x.now, x.ids[0], []wire.Message{
		{Kind: wire.MsgSynced, Flags: wire.FlagRefused, ID: id, Watermark: causal.Vector{d}},
	})
	x.refillers[1].Tick(x.now)
	if x.stores[1].replica.Syncing {
		t.Fatal("filled")
	}
}

// Both sides of a network partition trim their logs at the size limit. Each is then behind the other, and all replicas
// must get in sync again.
func TestBothSidesOfANetworkPartitionTakeAFullSync(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	x.stores[0].write("k")
	x.pass(2000)
	x.part(0, 1, true)
	x.part(0, 2, true)
	a, b := x.stores[0].write("k"), x.stores[1].write("k")
	x.pass(2000)
	for _, s := range x.stores {
		s.trim()
	}
	x.part(0, 1, false)
	x.part(0, 2, false)
	x.pass(4000)
	x.equal()
	for i, s := range x.stores {
		if row := s.rows["k"]; row.Find(a) == nil || row.Find(b) == nil {
			t.Errorf("owner %d: %v", i, row)
		}
	}
}

// An owner that has overwritten and trimmed its own dot has a watermark that no other owner can cover. Merging does not
// require that.
func TestATrimmedDotOfOnesOwnIsNoObstacle(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	x.part(0, 1, true)
	x.part(0, 2, true)
	x.stores[0].write("k")
	last := x.stores[0].write("k")
	x.stores[1].write("j")
	x.pass(1500)
	x.stores[0].trim()
	x.stores[1].trim()
	x.part(0, 1, false)
	x.part(0, 2, false)
	x.pass(4000)
	x.equal()
	if x.stores[2].rows["k"].Find(last) == nil {
		t.Fatal("the value did not come")
	}
}

// A new owner is promoted once it has synced from every current and former owner that is not lost. If a former owner's
// log no longer reaches back, only a full sync can do that, whether or not the new owner has taken its position.
func TestALearnerTakesAFullSyncFromTheLastFormerOwner(t *testing.T) {
	const learner, former, lost = 0, 1, 2
	for _, succeeds := range []bool{false, true} {
		x := newSyncWorld(t, 3, nil)
		x.part(lost, learner, true)
		x.part(lost, former, true)
		dot := x.stores[former].write("k")
		x.stores[former].trim()
		x.stores[former].SetLearner(causal.LearnerRetired)
		x.stores[learner].SetLearner(causal.LearnerReady)

		m := *x.ring
		m.Epoch++
		m.Members = slices.Clone(m.Members)
		at := slices.IndexFunc(m.Members, func(y ring.Member) bool { return y.ID == x.ids[lost] })
		m.Members[at].State = ring.Lost
		m.Owners = [][]ring.NodeID{{x.ids[lost], x.ids[learner]}}
		m.Prior, m.Left = [][]ring.NodeID{{0, x.ids[learner]}}, [][]ring.NodeID{{x.ids[former]}}
		if succeeds {
			m.Prior, m.Left = [][]ring.NodeID{{0, x.ids[former]}}, nil
		}
		x.ring = &m
		x.install(former, false)
		x.install(learner, false)
		x.pass(4000)

		s := x.stores[learner]
		if s.replica.Learner != causal.NoLearner || s.rows["k"].Find(dot) == nil {
			t.Errorf("as the successor: %v; learner state %d, row %v", succeeds, s.replica.Learner, s.rows["k"])
		}
	}
}
