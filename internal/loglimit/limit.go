package loglimit

import (
	"sync"
	"time"
)

// Limit stands for one kind of line. The zero value is ready, and safe for concurrent use.
type Limit struct {
	mu      sync.Mutex
	last    time.Time
	lines   int // written since last
	skipped int
}

// Due reports whether the line is to be written now, which it is once in a period, and how often it was skipped since
// the last time.
func (l *Limit) Due(period time.Duration) (skipped int, due bool) { return l.DueAmong(1, period) }

// DueAmong is Due for so many lines in a period. The first of a period tells how many were skipped before.
func (l *Limit) DueAmong(lines int, period time.Duration) (skipped int, due bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if now.Sub(l.last) < period {
		if l.lines < lines {
			l.lines++
			return 0, true
		}
		l.skipped++
		return 0, false
	}
	skipped, l.last, l.lines, l.skipped = l.skipped, now, 1, 0
	return skipped, true
}

// Kinds has a Limit for each kind of line. The zero value is ready, and safe for concurrent use.
type Kinds struct {
	mu     sync.Mutex
	limits map[string]*Limit
}

// mostKinds are remembered; with one more all are forgotten.
const mostKinds = 1024

// Of is the limit of a kind.
func (k *Kinds) Of(kind string) *Limit {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.limits[kind] == nil {
		if k.limits == nil || len(k.limits) >= mostKinds {
			k.limits = map[string]*Limit{}
		}
		k.limits[kind] = new(Limit)
	}
	return k.limits[kind]
}
