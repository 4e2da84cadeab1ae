package member

import (
	"testing"

	"shoal/internal/wire"
)

// The state of a nearly full disk rarely flips: it becomes full at once, but clears only after the engine has had free
// space for a while.
func TestADiskAtTheEdgeCountsAsFull(t *testing.T) {
	x := Disks{after: 3000}
	changes := 0
	for now := int64(1); now < 60_000; now += 10 {
		space, was := wire.SpaceAmple, x.abstains
		if now < 30_000 && now/10%3 != 0 {
			space = wire.SpaceExhausted
		}
		x.update(now, space)
		if x.abstains != was {
			changes++
		}
	}
	if changes != 2 || x.own != wire.SpaceAmple {
		t.Fatalf("%d changes, and at the end the level %d", changes, x.own)
	}
}

// Release 0.3.0 knows only the bit 2, and sends nothing to a node that sets it.
func TestDiskSpaceKeepsItsHeaderBits(t *testing.T) {
	for _, x := range []struct {
		disks Disks
		bits  uint32
	}{
		{Disks{}, 0},
		{Disks{own: wire.SpaceLow}, 0x100},
		{Disks{own: wire.SpaceScarce}, 0x200},
		{Disks{own: wire.SpaceScarce, abstains: true}, 0x202},
		{Disks{own: wire.SpaceForRemovals, abstains: true}, 2},
	} {
		if bits := x.disks.stateBits(); bits != x.bits || wire.DiskSpaceOf(bits) != x.disks.own {
			t.Errorf("the level %d has the bits %#x", x.disks.own, bits)
		}
	}
}
