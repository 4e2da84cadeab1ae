package timeline

import (
	"slices"
	"sync"
)

const (
	// MaxEvents is how many events a node keeps.
	MaxEvents = 500
	// maxRepeats is how many of them may have the same message, so that a frequent one does not displace all others.
	maxRepeats = 50
)

// Event is a line of a node's log. Its JSON is a wire format, and part of the reply of RING EVENTS.
type Event struct {
	Time    int64  `json:"time_ms"`
	Level   Level  `json:"level"`
	Message string `json:"message"`
	Details string `json:"details,omitempty"` // name=value pairs
}

// Level says how serious an event is.
type Level string

// The levels of events.
const (
	Info    Level = "info"
	Warning Level = "warning"
	Error   Level = "error"
)

// Events holds the latest events. The zero value is empty, and safe for concurrent use.
type Events struct {
	mu   sync.Mutex
	list []Event // the oldest first
}

// Add appends an event, and drops an older one if a limit is reached.
func (l *Events) Add(e Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	repeats, oldest := 0, 0
	for i, old := range slices.Backward(l.list) {
		if old.Message == e.Message {
			repeats++
			oldest = i
		}
	}
	switch {
	case repeats == maxRepeats:
		l.list = slices.Delete(l.list, oldest, oldest+1)
	case len(l.list) == MaxEvents:
		l.list = slices.Delete(l.list, 0, 1)
	}
	l.list = append(l.list, e)
}

// Last returns up to n events, the newest first.
func (l *Events) Last(n int) []Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	n = min(max(n, 0), len(l.list))
	last := slices.Clone(l.list[len(l.list)-n:])
	slices.Reverse(last)
	return last
}
