package resp

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// slowLog holds the entries of SLOWLOG.
type slowLog struct {
	mu   sync.Mutex
	next int64
	list []slowCall // the newest last
}

type slowCall struct {
	id           int64
	unix, micros int64
	args         []string
	client, name string
}

// The limits on the logged arguments of a call, as in Redis.
const (
	slowArgs   = 32
	slowLength = 128
)

func (l *slowLog) add(now time.Time, d time.Duration, args [][]byte, c namedClient, limit int) {
	call := slowCall{
		unix: now.Unix(), micros: d.Microseconds(), args: shortened(args), client: c.RemoteAddr(), name: c.Name(),
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	call.id = l.next
	l.next++
	l.list = append(l.list, call)
	if over := len(l.list) - limit; over > 0 {
		clear(l.list[:over])
		l.list = l.list[over:] // append reallocates once the capacity is used up
	}
}

// shortened copies arguments, and truncates long ones and long lists of them.
func shortened(args [][]byte) []string {
	out := make([]string, 0, min(len(args), slowArgs))
	for i, arg := range args {
		if i == slowArgs-1 && len(args) > slowArgs {
			return append(out, fmt.Sprintf("... (%d more arguments)", len(args)-i))
		}
		if more := len(arg) - slowLength; more > 0 {
			out = append(out, fmt.Sprintf("%s... (%d more bytes)", arg[:slowLength], more))
		} else {
			out = append(out, string(arg))
		}
	}
	return out
}

// last is up to n calls, the newest first; all when n is negative.
func (l *slowLog) last(n int) []slowCall {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := slices.Clone(l.list)
	slices.Reverse(out)
	if n >= 0 && n < len(out) {
		out = out[:n]
	}
	return out
}

func (l *slowLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = nil
}

// latencyLog holds, for each kind of event, the highest latency of each second in which it occurred.
type latencyLog struct {
	mu     sync.Mutex
	events map[string]*latencyEvent
}

type latencyEvent struct {
	worst   int64 // ms
	samples []latencySample
}

type latencySample struct{ unix, ms int64 }

const latencySamples = 160

func (l *latencyLog) add(now time.Time, event string, ms int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.events[event]
	if e == nil {
		if l.events == nil {
			l.events = map[string]*latencyEvent{}
		}
		e = &latencyEvent{}
		l.events[event] = e
	}
	e.worst = max(e.worst, ms)
	if n := len(e.samples); n > 0 && e.samples[n-1].unix == now.Unix() {
		e.samples[n-1].ms = max(e.samples[n-1].ms, ms)
		return
	}
	if len(e.samples) == latencySamples {
		e.samples = slices.Delete(e.samples, 0, 1)
	}
	e.samples = append(e.samples, latencySample{now.Unix(), ms})
}

// of is a copy of an event's samples.
func (l *latencyLog) of(event string) (worst int64, samples []latencySample) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.events[event]; e != nil {
		return e.worst, slices.Clone(e.samples)
	}
	return 0, nil
}

func (l *latencyLog) names() (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name := range l.events {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// forget drops events, all when none is named, and returns how many there were.
func (l *latencyLog) forget(names []string) (n int64) {
	if len(names) == 0 {
		names = l.names()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range names {
		if l.events[name] != nil {
			delete(l.events, name)
			n++
		}
	}
	return n
}
