package loglimit

import (
	"sync"
	"time"
)

// Limit stands for one kind of line. The zero value is ready, and safe for concurrent use.
type Limit struct {
	mu      sync.Mutex
	last    time.Time
	skipped int
}

// Due reports whether the line is to be written now, which it is once in a period, and how often it was skipped since
// the last time.
func (l *Limit) Due(period time.Duration) (skipped int, due bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if now.Sub(l.last) < period {
		l.skipped++
		return 0, false
	}
	skipped, l.last, l.skipped = l.skipped, now, 0
	return skipped, true
}
