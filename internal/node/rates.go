package node

import "sync"

// rates tell how fast some counters grow, over the last second or two, and how much memory was in use at most.
type rates struct {
	mu           sync.Mutex
	older, newer rateSample
	peak         int64 // bytes
}

// rateSample is what the counters were at a time.
type rateSample struct {
	at                      int64 // ms
	commands, input, output int64 // commands; bytes
	filled                  int64 // rows that this node was filled with
}

type perSecond struct{ commands, input, output, filled float64 }

// rateOver is how old a sample is at least from which a rate is measured, ms.
const rateOver = 1000

// take notes the counters. It is called often, so that a rate is of the last seconds whenever somebody asks for it.
func (r *rates) take(now rateSample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.at-r.newer.at < rateOver {
		return
	}
	r.older, r.newer = r.newer, now
	r.peak = max(r.peak, heapInUse())
}

// perSecond is how fast the counters have grown until now.
func (r *rates) perSecond(now rateSample) (per perSecond, peak int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	from := r.older
	if from.at == 0 {
		from = r.newer
	}
	passed := float64(now.at-from.at) / 1000
	if from.at == 0 || passed <= 0 {
		return per, r.peak
	}
	grew := func(now, then int64) float64 { return float64(now-then) / passed }
	return perSecond{
		grew(now.commands, from.commands), grew(now.input, from.input), grew(now.output, from.output),
		grew(now.filled, from.filled),
	}, r.peak
}

// sampleRates reads the counters.
func (n *Node) sampleRates() rateSample {
	st := n.server.Stats()
	return rateSample{n.now(), st.Commands.Load(), st.BytesIn.Load(), st.BytesOut.Load(), n.filled.Load()}
}
