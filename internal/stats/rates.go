package stats

import "sync"

// RateMeter measures throughput over the last one to two seconds, and peak memory. It is safe for concurrent use.
type RateMeter struct {
	mu           sync.Mutex
	older, newer Sample
	peak         int64 // bytes
}

// Sample holds the counters at one moment.
type Sample struct {
	At                      int64 // ms
	Commands, Input, Output int64 // Commands; bytes
	Synced                  int64 // rows received by full syncs
}

// Throughput is how much each counter grows per second.
type Throughput struct{ Commands, Input, Output, Synced float64 }

// rateWindow is the shortest time over which a rate is measured, in ms.
const rateWindow = 1000

// Add records a sample. It must be called often, so that rates are recent whenever they are read.
func (r *RateMeter) Add(now Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.At-r.newer.At < rateWindow {
		return
	}
	r.older, r.newer = r.newer, now
	r.peak = max(r.peak, heapInUse())
}

// PerSecond returns the throughput up to the given sample, and the peak memory in bytes.
func (r *RateMeter) PerSecond(now Sample) (per Throughput, peak int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	from := r.older
	if from.At == 0 {
		from = r.newer
	}
	passed := float64(now.At-from.At) / 1000
	if from.At == 0 || passed <= 0 {
		return per, r.peak
	}
	grew := func(now, then int64) float64 { return float64(now-then) / passed }
	return Throughput{
		grew(now.Commands, from.Commands), grew(now.Input, from.Input), grew(now.Output, from.Output),
		grew(now.Synced, from.Synced),
	}, r.peak
}
