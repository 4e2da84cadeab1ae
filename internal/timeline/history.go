package timeline

import (
	"slices"
	"sync"
	"time"
)

// A History covers Span, with one sample per Interval.
const (
	Interval = 10 * time.Second
	Span     = time.Hour

	maxSamples = int(Span / Interval)
)

// Sample is a node's load in the interval that ends at Time. Its JSON is a wire format, and part of the reply of RING
// HISTORY.
type Sample struct {
	Time int64 `json:"time_ms"` // by the node's wall clock

	// These fields cover the commands on keys that the node's clients have sent.
	OpsPerSecond float64 `json:"ops_per_second"`
	P99          int64   `json:"p99_us"`

	Clients       int    `json:"clients"`
	MemoryBytes   int64  `json:"memory_bytes"` // resident
	DiskBytes     int64  `json:"disk_bytes"`
	DiskFreeBytes *int64 `json:"disk_free_bytes,omitempty"` // nil: the file system does not report it
	Hints         int    `json:"hints"`
}

// History holds the samples of the last hour. The zero value is empty, and safe for concurrent use.
type History struct {
	mu      sync.Mutex
	samples []Sample // the oldest first
}

// Add appends a sample. If the clock was set back, it drops the samples that now lie in the future.
func (h *History) Add(s Sample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.samples = slices.DeleteFunc(h.samples, func(old Sample) bool {
		return old.Time >= s.Time || old.Time <= s.Time-Span.Milliseconds()
	})
	if len(h.samples) == maxSamples {
		h.samples = slices.Delete(h.samples, 0, 1)
	}
	h.samples = append(h.samples, s)
}

// After returns the samples that are later than a time in unix ms, the oldest first.
func (h *History) After(since int64) []Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	first := slices.IndexFunc(h.samples, func(s Sample) bool { return s.Time > since })
	if first < 0 {
		return nil
	}
	return slices.Clone(h.samples[first:])
}
