package cluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Load writes and reads continuously through the clients, and counts the failures from a given moment on.
type Load struct {
	T       *testing.T
	wg      sync.WaitGroup
	done    chan struct{}
	mu      sync.Mutex
	from    time.Time
	failed  []string
	slowest time.Duration
	calls   int
	Last    map[string]string // what was acknowledged last, by key
}

// LoadOn starts to write and read through each of the clients; each writes keys of its own.
func LoadOn(t *testing.T, nodes ...redis.Cmdable) *Load {
	l := &Load{T: t, done: make(chan struct{}), from: time.Now().Add(24 * time.Hour), Last: map[string]string{}}
	for at, c := range nodes {
		for worker := range 4 {
			l.wg.Go(func() { l.run(c, fmt.Sprint("load", at, "-", worker)) })
		}
	}
	return l
}

func (l *Load) run(c redis.Cmdable, prefix string) {
	for i := 0; ; i++ {
		select {
		case <-l.done:
			return
		case <-time.After(Slowdown * 25 * time.Millisecond):
		}
		key, value := fmt.Sprint(prefix, "-", i%16), fmt.Sprint(i)
		began := time.Now()
		err := c.Set(Background, key, value, 0).Err()
		l.note(began, "SET "+key, err)
		if err != nil {
			continue
		}
		l.mu.Lock()
		l.Last[key] = value
		l.mu.Unlock()
		began = time.Now()
		got, err := c.Get(Background, key).Result()
		if err == nil && got != value {
			l.T.Errorf("%s is %q after %q was acknowledged", key, got, value)
		}
		l.note(began, "GET "+key, err)
	}
}

func (l *Load) note(began time.Time, what string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if began.Before(l.from) {
		return
	}
	l.calls++
	l.slowest = max(l.slowest, time.Since(began))
	if err != nil && len(l.failed) < 10 {
		l.failed = append(l.failed, fmt.Sprintf("%v after: %s: %v", began.Sub(l.from), what, err))
	}
}

// CountFrom resets the failures, and counts from the given moment on.
func (l *Load) CountFrom(at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.from, l.failed, l.slowest, l.calls = at, nil, 0, 0
}

// End stops and checks that nothing failed.
func (l *Load) End() {
	l.T.Helper()
	close(l.done)
	l.wg.Wait()
	if len(l.failed) > 0 || l.calls < 100 {
		l.T.Errorf("of %d calls failed:\n%s", l.calls, strings.Join(l.failed, "\n"))
	}
	if l.slowest > time.Second {
		l.T.Errorf("the slowest call took %v", l.slowest)
	}
}
