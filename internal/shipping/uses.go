package shipping

import (
	"encoding/binary"

	"shoal/engine/format"
	"shoal/internal/wire"
	"shoal/ring"
)

// Keys is the body of a wire.MsgUses: for each key its partition and slot in 2 bytes each, its length and its bytes.
// Each stands for a wire.MsgUsed without a frequency.
type Keys []byte

// Add returns the list with one more key.
func (l Keys) Add(ref wire.Ref) Keys {
	l = binary.BigEndian.AppendUint16(l, uint16(ref.Partition))
	l = binary.BigEndian.AppendUint16(l, uint16(ref.Slot))
	return format.AppendBlock(l, ref.Key)
}

// All yields the keys, up to a malformed one. They alias the list.
func (l Keys) All(yield func(wire.Ref) bool) {
	for len(l) > 4 {
		p, slot := ring.Partition(binary.BigEndian.Uint16(l)), ring.Slot(binary.BigEndian.Uint16(l[2:]))
		key, rest, err := format.TakeBlock(l[4:])
		if err != nil || p >= ring.Slots || slot >= ring.Slots || !yield(wire.Ref{Partition: p, Slot: slot, Key: key}) {
			return
		}
		l = rest
	}
}
