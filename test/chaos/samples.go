package main

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

const sampleEvery = 10 * time.Second

// latencies collects the durations of requests between two samples.
type latencies struct {
	mu     sync.Mutex
	micros *hdrhistogram.Histogram
}

func newLatencies() *latencies {
	return &latencies{micros: hdrhistogram.New(1, time.Minute.Microseconds(), 2)}
}

func (l *latencies) record(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.micros.RecordValue(min(d, time.Minute).Microseconds()) // it is in range
}

// takeP99 returns the 99th percentile in milliseconds, or NaN without requests, and starts anew.
func (l *latencies) takeP99() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.micros.TotalCount() == 0 {
		return math.NaN()
	}
	p99 := l.micros.ValueAtQuantile(99)
	l.micros.Reset()
	return float64(p99) / 1000
}

// sample is the state of a cluster at one moment, also during faults. NaN stands for a figure that is not known.
type sample struct {
	at    time.Duration // since the start
	p99   float64       // in milliseconds
	nodes []nodeSample
}

type nodeSample struct{ memory, disk, tombstones, goroutines float64 } // the first two in MiB

// sample takes samples until stop is called.
func (f *fleet) sample(ctx context.Context, l *latencies) (stop func() []sample) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan []sample)
	go func() {
		var all []sample
		from := time.Now()
		ticks := time.Tick(sampleEvery)
		for {
			select {
			case <-ctx.Done():
				done <- all
				return
			case <-ticks:
			}
			s := sample{at: time.Since(from), p99: l.takeP99()}
			for i := range f.nodes {
				s.nodes = append(s.nodes, f.sampleNode(ctx, i))
			}
			all = append(all, s)
		}
	}()
	return func() []sample {
		cancel()
		return <-done
	}
}

func (f *fleet) sampleNode(ctx context.Context, i int) nodeSample {
	n := f.nodes[i]
	tombstones, answered := n.info(ctx, "everything")["tombstones"]
	if !answered {
		return nodeSample{math.NaN(), math.NaN(), math.NaN(), math.NaN()}
	}
	return nodeSample{
		memory: unlessZero(float64(residentBytes(f.pid(i))) / mib), disk: sizeOf(n.Data) / mib,
		tombstones: float64(tombstones), goroutines: unlessZero(n.goroutines(ctx)),
	}
}

// unlessZero turns the 0 of a failed reading into NaN.
func unlessZero(x float64) float64 {
	if x == 0 {
		return math.NaN()
	}
	return x
}
