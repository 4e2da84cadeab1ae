package wire

import "shoal/ring"

// Ref identifies a row. The key alone determines it; the slot and partition are carried along so that they are computed
// only once. Entries in a list for one partition omit the partition, and their In method supplies it.
type Ref struct {
	Partition ring.Partition
	Slot      ring.Slot
	Key       []byte
}

// RefOf returns the Ref of a key under a ring map.
func RefOf(m *ring.Map, key []byte) Ref {
	slot := ring.SlotOf(key)
	return Ref{m.PartitionOfSlot(slot), slot, key}
}

// WithKey returns the Ref of another key in the same slot.
func (r Ref) WithKey(key []byte) Ref { return Ref{r.Partition, r.Slot, key} }

// Ref returns the Ref of the operation's key.
func (op *Op) Ref() Ref { return Ref{op.Partition, op.Slot, op.Key} }

// Ref returns the Ref of the message's key.
func (msg *Message) Ref() Ref { return Ref{msg.Partition, msg.Slot, msg.Key} }

// In returns the row's Ref, given its partition.
func (r *KeyRow) In(p ring.Partition) Ref { return Ref{p, r.Slot, r.Key} }

// In returns the Ref of the entry's key, given its partition.
func (e *LogEntry) In(p ring.Partition) Ref { return Ref{p, e.Slot, e.Key} }

// In returns the Ref of the hashed row, given its partition.
func (d *KeyDigest) In(p ring.Partition) Ref { return Ref{p, d.Slot, d.Key} }
