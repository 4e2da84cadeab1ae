package expiries

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"shoal/internal/binread"
)

// Change says that more rows of an account expire at a time, or fewer if it is negative.
type Change struct {
	At          int64 // positive, and below Never
	Account     uint64
	Rows, Bytes int64
}

// Never is later than every change.
const Never = math.MaxInt64

func (c Change) empty() bool { return c.Rows == 0 && c.Bytes == 0 }

func compare(a, b Change) int {
	if a.At != b.At {
		return cmp.Compare(a.At, b.At)
	}
	return cmp.Compare(a.Account, b.Account)
}

// absorb adds another change, if that has the same time and account.
func (c *Change) absorb(other Change) bool {
	if c.At != other.At || c.Account != other.Account {
		return false
	}
	c.Rows += other.Rows
	c.Bytes += other.Bytes
	return true
}

// maxChangeBytes bounds the encoding of a change.
const maxChangeBytes = 4 * binary.MaxVarintLen64

// append encodes a change that follows one at time previous.
func (c Change) append(b []byte, previous int64) []byte {
	b = binary.AppendUvarint(b, uint64(c.At-previous))
	b = binary.AppendUvarint(b, c.Account)
	b = binary.AppendVarint(b, c.Rows)
	return binary.AppendVarint(b, c.Bytes)
}

func readChange(r *binread.Reader, previous int64) Change {
	at := previous + int64(r.UvarintUpTo(uint64(Never-1-previous)))
	return Change{At: at, Account: r.Uvarint(), Rows: r.Varint(), Bytes: r.Varint()}
}

// condense sorts changes in place, and leaves at most one for each time and account.
func condense(changes []Change) []Change {
	slices.SortFunc(changes, compare)
	out := changes[:0]
	for _, c := range changes {
		if len(out) == 0 || !out[len(out)-1].absorb(c) {
			out = append(out, c)
		}
	}
	return slices.DeleteFunc(out, Change.empty)
}

// changeHeap is ordered by time. It does not use container/heap, which would allocate for each element.
type changeHeap []Change

func (h changeHeap) first() int64 {
	if len(h) == 0 {
		return Never
	}
	return h[0].At
}

func (h *changeHeap) push(c Change) {
	*h = append(*h, c)
	all, i := *h, len(*h)-1
	for ; i > 0 && c.At < all[(i-1)/2].At; i = (i - 1) / 2 {
		all[i] = all[(i-1)/2]
	}
	all[i] = c
}

func (h *changeHeap) pop() Change {
	all, n := *h, len(*h)-1
	first, last, i := all[0], all[n], 0
	for child := 1; child < n; child = 2*i + 1 {
		if child+1 < n && all[child+1].At < all[child].At {
			child++
		}
		if all[child].At >= last.At {
			break
		}
		all[i], i = all[child], child
	}
	all[i], *h = last, all[:n]
	return first
}

// drain removes the changes that are due at now, and passes them to apply.
func (h *changeHeap) drain(now int64, apply func(Change)) {
	for h.first() <= now {
		apply(h.pop())
	}
}
