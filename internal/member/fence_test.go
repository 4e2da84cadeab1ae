package member

import (
	"testing"

	"shoal/internal/causal"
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
