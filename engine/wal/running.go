package wal

import (
	"sync/atomic"
	"time"
)

// RunningFsync describes the fsync in progress. It is safe for concurrent use.
type RunningFsync struct {
	pending atomic.Int64 // bytes that were appended since the last fsync began
	bytes   atomic.Int64
	began   atomic.Int64 // ns after born, plus 1; 0: none is running
	born    time.Time
}

func (f *RunningFsync) begin() {
	f.bytes.Store(f.pending.Swap(0))
	f.began.Store(int64(time.Since(f.born)) + 1)
}

func (f *RunningFsync) end() { f.began.Store(0) }

// Progress returns for how long the fsync has been running, and how many bytes it writes. Both are 0 if there is none.
func (f *RunningFsync) Progress() (time.Duration, int64) {
	began := f.began.Load()
	if began == 0 {
		return 0, 0
	}
	return time.Since(f.born) - time.Duration(began), f.bytes.Load()
}
