package node

import (
	"math"
	"time"

	"shoal/internal/timeline"
)

// keepHistory adds a sample to a history at the end of each interval, until the node stops. Intervals end at multiples
// of their length on the wall clock, so that the samples of all nodes line up.
func (r *reporter) keepHistory(history *timeline.History) {
	interval := timeline.Interval.Milliseconds()
	before, began := r.server.Commands().Activity(), r.clock.Now()
	for {
		wait := interval - r.clock.Wall()%interval
		if wait < interval/10 { // too short for a rate, as after waking slightly early
			wait += interval
		}
		r.tasks.Sleep(time.Duration(wait) * time.Millisecond)
		if r.tasks.Stopping() {
			return
		}
		total, now := r.server.Commands().Activity(), r.clock.Now()
		recent, st := total.Since(before), r.status()
		rate := float64(recent.Calls) * 1000 / float64(max(1, now-began))
		free, _ := r.diskSpace()
		history.Add(timeline.Sample{
			Time: r.clock.Wall(), OpsPerSecond: math.Round(10*rate) / 10, P99: recent.Percentile(99),
			Clients: r.server.ConnCount(), MemoryBytes: st.Process().Resident, DiskBytes: st.DiskBytes,
			DiskFreeBytes: free, Hints: st.Hints,
		})
		before, began = total, now
	}
}
