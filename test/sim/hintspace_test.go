package sim

import (
	"testing"

	"shoal/internal/wire"
)

// Hints may be what has filled a disk, so a node deletes those that it has delivered for as long as it can write.
func TestAFullNodeDeletesDeliveredHints(t *testing.T) {
	for level, kept := range map[wire.DiskSpace]bool{
		wire.SpaceScarce: false, wire.SpaceForRemovals: false, wire.SpaceExhausted: true,
	} {
		h, f := newSloppy(t)
		h.do(h.owner(0), opSet)
		if !h.holdsHint(f) {
			t.Fatal("the fallback has no hint")
		}
		h.setShort(h.nodes[f], level)
		for range 10 {
			h.advance(h.now + 1000)
			for _, n := range h.nodes {
				n.disk.sync()
			}
		}
		if h.holdsHint(f) != kept {
			t.Errorf("at the level %d, the hint is kept: %v", level, !kept)
		}
		h.holds()
	}
}
