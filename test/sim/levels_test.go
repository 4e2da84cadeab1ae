package sim

import (
	"testing"

	"shoal/ring"
)

func TestTheLevelIsRaisedOnlyAfterTheLastUpgrade(t *testing.T) {
	for plan, before := range map[levelPlan]ring.Level{levelRaised: ring.Level2, levelRaisedFrom3: ring.Level3} {
		h := newHistory(t, func(c *Config) { c.level = plan })
		h.advance(h.now + 2000)
		if level := h.newest().Level(); level != before {
			t.Fatalf("level %d before the upgrade, want %d", level, before)
		}
		h.upgrade(h.nodes[0])
		for _, n := range h.nodes {
			h.until("the level is the latest", func() bool { return n.disk.ring.Level() == ring.LatestLevel })
		}
		h.holds()
	}
}

func TestSeedsDrawEveryLevelPlan(t *testing.T) {
	drawn := map[levelPlan]int{}
	for seed := range uint64(200) {
		drawn[configureSeed(seed, newRandom(seed)).level]++
	}
	for _, plan := range []levelPlan{levelOn, levelOff, levelRaised, levelStaysAt3, levelRaisedFrom3} {
		if drawn[plan] < 5 {
			t.Errorf("%d of 200 seeds have plan %d", drawn[plan], plan)
		}
	}
}
