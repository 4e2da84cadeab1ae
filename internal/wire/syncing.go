package wire

import (
	"math/bits"
	"slices"

	"shoal/ring"
)

// Syncing is the set of partitions in a peer's latest MsgSyncing or MsgRetired on a connection. The zero value is
// empty.
type Syncing struct {
	number uint64
	bits   []byte
}

// SyncingMessage returns the announcement with the given sequence number. The partitions may be in any order.
func SyncingMessage(number uint64, partitions []ring.Partition) Message {
	var b []byte
	for _, p := range partitions {
		for len(b) <= int(p)/8 {
			b = append(b, 0)
		}
		b[p/8] |= 1 << (p % 8)
	}
	return Message{Kind: MsgSyncing, ID: number, Blob: b}
}

// Take applies an announcement if it is newer, and reports whether it was.
func (f *Syncing) Apply(msg *Message) bool {
	if msg.ID <= f.number {
		return false
	}
	f.number, f.bits = msg.ID, slices.Clone(msg.Blob)
	return true
}

// Has reports whether the set contains a partition.
func (f *Syncing) Has(p ring.Partition) bool {
	return int(p)/8 < len(f.bits) && f.bits[p/8]&(1<<(p%8)) != 0
}

// Count returns the number of partitions in the set.
func (f *Syncing) Count() (n int) {
	for _, b := range f.bits {
		n += bits.OnesCount8(b)
	}
	return n
}
