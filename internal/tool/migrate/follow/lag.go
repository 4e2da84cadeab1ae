package follow

import (
	"slices"
	"sync"
	"time"
)

// maxSamples bounds the memory of a lag. Later samples replace the newest one.
const maxSamples = 3600

// lag measures how far the target is behind one shard. It is safe for concurrent use.
type lag struct {
	mu      sync.Mutex
	history string // of the applied offset; "" while the snapshot is not loaded
	applied int64
	samples []sample // of the source's offset, oldest first; only those that are not applied yet
}

type sample struct {
	at     time.Time
	offset int64
}

// restart is called when a snapshot replaces the stream, whose offsets then mean nothing.
func (l *lag) restart() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.history, l.applied, l.samples = "", 0, nil
}

func (l *lag) setApplied(history string, offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.history, l.applied = history, offset
	l.samples = slices.DeleteFunc(l.samples, func(s sample) bool { return s.offset <= offset })
}

// has reports whether the target has the source's history up to an offset.
func (l *lag) has(history string, offset int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.history == history && l.applied >= offset
}

// sample records the source's offset at a time.
func (l *lag) sample(at time.Time, offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.history != "" && offset > l.applied {
		l.samples = append(l.samples[:min(len(l.samples), maxSamples-1)], sample{at, offset})
	}
}

// behind returns the bytes of the stream that the target lacks, and at least how old the oldest of them is.
func (l *lag) behind(now time.Time) (bytes int64, age time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.samples) == 0 {
		return 0, 0
	}
	return l.samples[len(l.samples)-1].offset - l.applied, now.Sub(l.samples[0].at)
}
