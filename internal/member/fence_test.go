package member

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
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
