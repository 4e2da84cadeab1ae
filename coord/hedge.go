package coord

import "math/bits"

// hedger decides how long an owner may take before another one is asked too: about the 99th percentile of recent
// latency. At most a tenth of the operations are hedged, so a cluster that is slow as a whole gets little extra load.
type hedger struct {
	counts     [16]uint32 // histogram: counts[i] is the operations that took less than 2^i ms
	total      uint32     // the sum of counts
	top        int        // the highest bucket ever used
	budget     int        // each operation earns 1, and a hedge costs hedgeCost
	operations uint64     // that have ended
}

const (
	minHedgeDelay  = 5    // ms; the timers are no finer
	lagPeriod      = 1000 // ms for which an owner that caused a hedge is asked last
	hedgeCost      = 10
	maxHedgeBudget = 1000 * hedgeCost
	windowSize     = 4096 // the histogram is halved when it has this many samples
)

// observe records the latency, in ms, of an operation that could have been hedged and was not. Forwarded writes are not
// recorded: they can only wait, so a paused coordinator would inflate the hedge delay.
func (h *hedger) observe(ms int64) {
	i := min(bits.Len64(uint64(max(ms, 0))), len(h.counts)-1)
	h.counts[i]++
	h.top = max(h.top, i)
	h.total++
	if h.total < windowSize {
		return
	}
	h.total = 0
	for i := range h.counts {
		h.counts[i] /= 2
		h.total += h.counts[i]
	}
}

// ended records that an operation has ended.
func (h *hedger) ended() {
	h.budget = min(h.budget+1, maxHedgeBudget)
	h.operations++
}

// spend pays for a hedge, and reports whether the budget allowed it.
func (h *hedger) spend() bool {
	if h.budget < hedgeCost {
		return false
	}
	h.budget -= hedgeCost
	return true
}

// delay is the hedge delay in ms, at most limit.
func (h *hedger) delay(limit int64) int64 { return min(limit, max(minHedgeDelay, h.p99())) }

func (h *hedger) p99() int64 {
	left, i := h.total/100, h.top
	for ; i > 0 && h.counts[i] <= left; i-- {
		left -= h.counts[i]
	}
	return int64(1) << i
}
