package wire

import "shoal/ring"

// Ref names a row, wherever one is read, written, logged, hinted or compared. The key alone decides; slot and partition
// follow from it, and are carried so that they are computed once. Lists of rows of one partition leave that out of
// their entries, whose In makes the name whole.
type Ref struct {
	Partition ring.Partition
	Slot      ring.Slot
	Key       []byte
}

// RefOf names the row of a key in a ring map.
func RefOf(m *ring.Map, key []byte) Ref {
	slot := ring.SlotOf(key)
	return Ref{m.PartitionOfSlot(slot), slot, key}
}

// Beside names the row of another key of the same slot.
func (r Ref) Beside(key []byte) Ref { return Ref{r.Partition, r.Slot, key} }

// Ref names the row of the operation's key.
func (op *Op) Ref() Ref { return Ref{op.Partition, op.Slot, op.Key} }

// Ref names the row that the item is about.
func (it *Item) Ref() Ref { return Ref{it.Partition, it.Slot, it.Key} }

// In names the row, which is of this partition.
func (r *KeyRow) In(p ring.Partition) Ref { return Ref{p, r.Slot, r.Key} }

// In names the row that the entry is about, which is of this partition.
func (e *LogEntry) In(p ring.Partition) Ref { return Ref{p, e.Slot, e.Key} }

// In names the row that was hashed, which is of this partition.
func (d *KeyDigest) In(p ring.Partition) Ref { return Ref{p, d.Slot, d.Key} }
