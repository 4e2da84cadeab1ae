package member

import (
	"testing"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

func TestAFenceEndsAfterItsPeriodOfRunningTime(t *testing.T) {
	const boot, pause = 7, 10 * fencePeriod
	var f fences
	f.add([]causal.Actor{boot})
	now := int64(pause)
	for ; now < pause+fencePeriod-2*maxFenceTick; now += 10 {
		f.tick(now)
		if !f.has(boot) || f.has(boot+1) {
			t.Fatalf("%d ms after a pause, the fences are %v", now-pause, f.list)
		}
	}
	for ; now <= pause+fencePeriod; now += 10 {
		f.tick(now)
	}
	if f.has(boot) {
		t.Error("the boot is still fenced")
	}
}

// A write of an earlier boot that arrived after the answer would be covered by a horizon that has not seen it.
func TestAnsweringASurveyOfAHorizonRaisesTheFence(t *testing.T) {
	b := newFixture(t).withThreeMembers(t)
	b.Sealer = antientropy.NewSealer(antientropy.SealConfig{Self: self}, noReplicas{}, nil,
		func(ring.Partition) bool { return false })
	b.Sealer.Install(b.maps.ring)
	b.parts = []wire.Part{b.Sealer}
	boots := []wire.Boot{{Node: peer, Incarnation: 7}, {Node: other, Incarnation: 9}}
	for _, boot := range boots {
		b.Sealer.Connected(boot.Node, boot.Incarnation)
		b.Sealer.Up(b.now, boot.Node)
	}
	b.Sealer.Drift(1_800_000_000_000)
	if b.Fenced(other, 8) {
		t.Fatal("a boot is fenced before the survey")
	}
	b.Step(b.now, peer, []wire.Message{
		{Kind: wire.MsgHorizon, ActorID: 5, Digest: b.maps.ring.Epoch, Repair: &wire.Repair{Boots: boots}},
	})
	if !b.Fenced(other, 8) || b.Fenced(other, 9) {
		t.Errorf("the fences are %+v", b.fences)
	}
}

// noReplicas is the store of a member that owns nothing.
type noReplicas struct{ antientropy.SealStore }

func (noReplicas) Replica(ring.Partition) *causal.Replica { return nil }

func TestASealFencesTheEarlierBootsOfItsMembers(t *testing.T) {
	m := Member{fences: fences{latest: []wire.Boot{{Node: 1, Incarnation: 7}}, latestLeft: maxFenceTick}}
	if !m.Fenced(1, 6) || m.Fenced(1, 7) || m.Fenced(1, 8) || m.Fenced(2, 6) {
		t.Error("only an earlier boot of the same node is to be fenced")
	}
	m.fences.tick(maxFenceTick)
	if m.Fenced(1, 6) {
		t.Error("the boot is still fenced")
	}
}
