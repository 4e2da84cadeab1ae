package wire

import (
	"math"
	"testing"
)

// The bits are a peer format.
func TestRoomBits(t *testing.T) {
	for _, c := range []struct {
		room, read int64
		bits       uint32
	}{
		{-1, 0, 0x0400},
		{16<<20 - 1, 0, 0x0400},
		{40 << 20, 32 << 20, 0x0c00},
		{1008<<20 - 1, 992 << 20, 0xfc00},
	} {
		bits := RoomBits(c.room)
		read, limited := RoomOf(bits | StateDiskScarce | StateOfSites)
		if bits != c.bits || read != c.read || !limited {
			t.Errorf("%d bytes have the bits %#x, and are read as %d, %v", c.room, bits, read, limited)
		}
	}
	if _, limited := RoomOf(0); limited || RoomBits(1008<<20) != 0 || RoomBits(math.MaxInt64) != 0 {
		t.Error("much room, or an earlier release, must stand for any amount")
	}
}
