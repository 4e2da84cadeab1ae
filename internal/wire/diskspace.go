package wire

// DiskSpace is how much room a node has. Each level includes the restrictions of those before it.
type DiskSpace uint8

// Operators see every level from SpaceLow on as a full disk.
const (
	SpaceAmple DiskSpace = iota
	// SpaceLow means that the node has reached its reserve. It stores everything, but asks clients to add no data.
	SpaceLow
	// SpaceScarce means that its data has grown into the reserve nevertheless, or that another program has taken the
	// reserve. It does not catch up, and leaves writes to the other owners if they have a quorum without it.
	SpaceScarce
	// SpaceForRemovals means that the rest of the reserve is needed to free space. It stores only the removals that it
	// finds by incremental sync, and collects garbage.
	SpaceForRemovals
	// SpaceExhausted means that the write-ahead log cannot grow. It stores nothing.
	SpaceExhausted
)

// StateBits returns the level as bits of Header.State. The levels above SpaceScarce imply StateDiskFull.
func (s DiskSpace) StateBits() uint32 {
	switch s {
	case SpaceAmple:
		return 0
	case SpaceLow:
		return StateDiskLow
	case SpaceScarce:
		return StateDiskScarce
	}
	return StateDiskFull
}

// DiskSpaceOf returns the level that Header.State reports, up to SpaceForRemovals.
func DiskSpaceOf(state uint32) DiskSpace {
	switch {
	case state&StateDiskScarce != 0:
		return SpaceScarce
	case state&StateDiskFull != 0:
		return SpaceForRemovals
	case state&StateDiskLow != 0:
		return SpaceLow
	}
	return SpaceAmple
}

// StateDiskLow and StateDiskScarce report SpaceLow and SpaceScarce. Earlier releases ignore them.
const (
	StateDiskLow    uint32 = 1 << 8
	StateDiskScarce uint32 = 1 << 9
)

// Six bits of Header.State report the sender's room for large writes: one more than its whole units, or 0 for any
// amount. Earlier releases send 0, and ignore the bits.
const (
	roomShift, roomMask = 10, 1<<6 - 1
	roomUnit            = 16 << 20
)

// RoomBits returns the bits of Header.State for that many bytes of room.
func RoomBits(bytes int64) uint32 {
	if units := max(0, bytes) / roomUnit; units < roomMask {
		return uint32(units+1) << roomShift
	}
	return 0
}

// RoomOf returns the least room that Header.State reports, in bytes; limited is false for any amount.
func RoomOf(state uint32) (bytes int64, limited bool) {
	code := int64(state >> roomShift & roomMask)
	return (code - 1) * roomUnit, code > 0
}
