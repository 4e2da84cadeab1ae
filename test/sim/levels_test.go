package sim

import (
	"testing"

	"shoal/ring"
)

func TestTheLevelIsRaisedOnlyAfterTheLastUpgrade(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.level = levelRaised })
	h.advance(h.now + 2000)
	if level := ring.LevelOf(h.newest()); level != ring.Level2 {
		t.Fatalf("level %d before the upgrade", level)
	}
	h.upgrade(h.nodes[0])
	for _, n := range h.nodes {
		h.until("the node has the latest level", func() bool { return ring.LevelOf(n.disk.ring) == ring.LatestLevel })
	}
	h.holds()
}
