package topkeys

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	maxWindows = 4 // that are open at once

	maxCounters     = 4096    // of one window
	maxCounterBytes = 4 << 20 // of their keys
	samplesPerStep  = 16384   // after which a window halves its sampling rate
)

// Sampler counts the uses of keys while somebody asks for them. It is safe for concurrent use.
type Sampler struct {
	active atomic.Bool

	mu      sync.Mutex
	windows []*window
}

// Active reports whether Record has any effect. It is cheap enough to call for every command.
func (s *Sampler) Active() bool { return s.active.Load() }

// Record counts one use of each key.
func (s *Sampler) Record(db int, keys [][]byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.windows {
		for _, key := range keys {
			w.record(db, key)
		}
	}
}

// open starts a window, or returns nil if there are too many.
func (s *Sampler) open() *window {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.windows) == maxWindows {
		return nil
	}
	w := newWindow(rand.Uint64())
	s.windows = append(s.windows, w)
	s.active.Store(true)
	return w
}

func (s *Sampler) close(w *window) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.windows = slices.DeleteFunc(s.windows, func(other *window) bool { return other == w })
	s.active.Store(len(s.windows) > 0)
}

// name identifies a key among all databases.
type name struct {
	db  int
	key string
}

// window estimates the uses of the busiest keys in bounded memory, with the algorithm of Misra and Gries. It counts
// every use at first, and ever fewer as their number grows.
type window struct {
	counts  map[name]int64
	bytes   int
	samples int
	weight  int64 // one in so many uses is sampled; a power of two
	random  *rand.PCG
}

func newWindow(seed uint64) *window {
	return &window{counts: map[name]int64{}, weight: 1, random: rand.NewPCG(seed, 0)}
}

func (w *window) record(db int, key []byte) {
	if w.random.Uint64()&uint64(w.weight-1) != 0 {
		return
	}
	n := name{db, string(key)}
	count, known := w.counts[n]
	w.counts[n] = count + w.weight
	if !known {
		w.bytes += len(key)
	}
	for len(w.counts) > maxCounters || w.bytes > maxCounterBytes {
		w.forgetRarest()
	}
	w.samples++
	if w.samples%samplesPerStep == 0 {
		w.weight *= 2
	}
}

// forgetRarest takes one sample from every counter, and drops those that have none left.
func (w *window) forgetRarest() {
	for n, count := range w.counts {
		if count > w.weight {
			w.counts[n] = count - w.weight
		} else {
			delete(w.counts, n)
			w.bytes -= len(n.key)
		}
	}
}
