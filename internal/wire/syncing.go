package wire

import (
	"slices"

	"shoal/ring"
)

// Syncing is the set of partitions in a peer's latest MsgSyncing or MsgRetired on each of its connections. The zero
// value is empty.
type Syncing struct{ lists []syncingList }

type syncingList struct {
	span   ring.Span // of the connection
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

// Apply takes an announcement if it is newer, and reports whether it was.
func (f *Syncing) Apply(msg *Message) bool {
	i := slices.IndexFunc(f.lists, func(l syncingList) bool { return l.span == msg.Span })
	if i < 0 {
		i, f.lists = len(f.lists), append(f.lists, syncingList{span: msg.Span})
	}
	l := &f.lists[i]
	if msg.ID <= l.number {
		return false
	}
	l.number, l.bits = msg.ID, slices.Clone(msg.Blob)
	return true
}

// Has reports whether the set contains a partition.
func (f *Syncing) Has(p ring.Partition) bool {
	for i := range f.lists {
		if b := f.lists[i].bits; int(p)/8 < len(b) && b[p/8]&(1<<(p%8)) != 0 {
			return true
		}
	}
	return false
}

// Count returns the number of partitions in the set, from first up to but not including end.
func (f *Syncing) Count(first, end ring.Partition) (n int) {
	for p := first; p < end && len(f.lists) > 0; p++ {
		if f.Has(p) {
			n++
		}
	}
	return n
}
