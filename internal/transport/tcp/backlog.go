package tcp

import "sync/atomic"

// backlog counts the bytes that are queued or being written for one peer. The outboxes of its connections share it, so
// that one busy connection can use the whole limit, and many cannot multiply it. A frame that is written at once does
// not change it.
type backlog struct {
	limit int64 // of small, and separately of large
	small atomic.Int64
	large atomic.Int64
}

func newBacklog(limit int) *backlog { return &backlog{limit: int64(limit)} }

// fitsSmall reports whether a small frame of n bytes may be queued.
func (b *backlog) fitsSmall(n int) bool { return b.small.Load()+int64(n) <= b.limit }

// admitLarge counts a large frame of n bytes, unless others are queued and it would exceed the limit.
func (b *backlog) admitLarge(n int) bool {
	for {
		queued := b.large.Load()
		if queued > 0 && queued+int64(n) > b.limit {
			return false
		}
		if b.large.CompareAndSwap(queued, queued+int64(n)) {
			return true
		}
	}
}

// release subtracts bytes of small and of large frames that were written.
func (b *backlog) release(small, large int) {
	b.small.Add(-int64(small))
	b.large.Add(-int64(large))
}

// bytes returns the bytes of small and large frames together.
func (b *backlog) bytes() int { return int(b.small.Load() + b.large.Load()) }
