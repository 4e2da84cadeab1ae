package ring

import "github.com/dchest/siphash"

// Cursor is a position in the order of all keys: by slot, then by a hash of the key. The order is the same on every
// node and a key's position never changes, so one number is all that SCAN needs to resume. It stays below 2^53, because
// many clients parse it as a double.
type Cursor uint64

// CursorEnd is the position after the last key.
const CursorEnd = Cursor(Slots) << hashBits

// hashBits is what remains of 53 bits after the slot. Among a million keys with one hash tag, about two share a
// position. Adding another key to a chosen position takes 2^39 tries, since no faster attack on the hash is known.
// Scans return all keys of one position together.
const hashBits = 39

// CursorOf returns the position of a key in the given slot. No key has the first position of a slot, so it is never 0.
func CursorOf(slot Slot, key []byte) Cursor {
	const a, b = 0x73686f616c206f66, 0x206d616e79206b65 // arbitrary, but part of the stored format
	return CursorAt(slot) | Cursor(max(1, siphash.Hash(a, b, key)>>(64-hashBits)))
}

// CursorAt returns the position before the first key of a slot.
func CursorAt(slot Slot) Cursor { return Cursor(slot) << hashBits }

// Slot returns the slot of a position before CursorEnd.
func (c Cursor) Slot() Slot { return Slot(c >> hashBits) }

// Hash returns the position within the slot, which fits in 5 bytes.
func (c Cursor) Hash() uint64 { return uint64(c & (1<<hashBits - 1)) }

// EndOf returns the cursor that follows a partition.
func (m *Map) EndOf(p Partition) Cursor {
	_, last := m.SlotRange(p)
	return CursorAt(last + 1)
}

// CursorIn returns the position in a partition that a random number chooses.
func (m *Map) CursorIn(p Partition, random uint64) Cursor {
	first, _ := m.SlotRange(p)
	from := CursorAt(first)
	return from + Cursor(random%uint64(m.EndOf(p)-from))
}
