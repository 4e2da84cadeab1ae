package resp

import "sync/atomic"

// The size of a value is known only after it is read. So a batch starts with few operations that return values, takes
// more while the values are small, and fewer as soon as they are large.
const (
	minFirstReadWindow = 4
	maxReadWindow      = 256
)

// largestValue is the size in bytes of the largest value that a server has returned, or 0.
type largestValue struct{ size atomic.Int64 }

func (l *largestValue) observe(size int) {
	for {
		have := l.size.Load()
		if int64(size) <= have || l.size.CompareAndSwap(have, int64(size)) {
			return
		}
	}
}

// readWindow limits how many operations that return values a connection executes at once, so that their results take
// about batchReplyBytes.
type readWindow struct {
	limit   int // operations
	typical int // mean bytes of a value in the last batch that read any
	largest *largestValue
}

// newReadWindow assumes that all values are as large as the largest so far.
func newReadWindow(largest *largestValue) readWindow {
	w := readWindow{limit: minFirstReadWindow, largest: largest}
	if size := largest.size.Load(); size > 0 {
		w.limit = int(min(max(batchReplyBytes/size, minFirstReadWindow), maxReadWindow))
	}
	return w
}

// adapt resizes the window after a number of operations have returned size bytes together.
func (w *readWindow) adapt(reads, size int) {
	w.typical = size / reads
	fit := reads * batchReplyBytes / max(size, 1)
	if fit < w.limit {
		w.limit = max(1, fit)
	} else if reads >= w.limit {
		w.limit = min(maxReadWindow, 4*w.limit, fit)
	}
}
