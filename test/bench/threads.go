//go:build linux

package main

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strconv"

	"shoal/ring"
)

// threadCells are measured at each number of threads. GET comes first: see bench.turn.
var threadCells = []cell{
	{Op: "GET", Shape: "deep"}, {Op: "SET", Shape: "deep", writes: 100},
	{Op: "GET", Shape: "a"}, {Op: "SET", Shape: "a", writes: 100},
}

// threadRun is one system with a number of threads, and its samples by cell and round.
type threadRun struct {
	system
	threads int
	samples map[string][]sample
}

// threadCounts returns the numbers that --threads allows on this machine. The servers inherit GOMAXPROCS, so with more
// processors than cores only the projection means something.
func threadCounts() (counts []int) {
	for n := 1; n <= min(runtime.GOMAXPROCS(0), ring.MaxSpans); n *= 2 {
		counts = append(counts, n)
	}
	return counts
}

// threadRuns returns shoal on so many nodes, and Valkey with as many copies, at each number of threads.
func threadRuns(copies int) (shoal, valkey []*threadRun) {
	startValkey := startRedis
	if copies > 1 {
		startValkey = startReplicated
	}
	for _, n := range threadCounts() {
		count := strconv.Itoa(n)
		own := system{"shoal", copies, "everysec", setup{spread: true}.start, []string{"--threads", count}}
		peer := system{valkeyReplicas, 1, "everysec", startValkey, []string{"--io-threads", count}}
		shoal = append(shoal, &threadRun{own, n, map[string][]sample{}})
		valkey = append(valkey, &threadRun{peer, n, map[string][]sample{}})
	}
	return shoal, valkey
}

// measureThreads measures how the rate grows with the threads of each node.
func measureThreads(ctx context.Context, b *bench) (findings, error) {
	result := table{{"Nodes", "Command", "Pipeline", "Threads", "ops/s", "Times one thread", "CPU µs/op",
		"Runnable threads", "Projected, times one thread", "Valkey ops/s"}}
	for _, copies := range []int{1, 3} {
		shoal, valkey := threadRuns(copies)
		for round := 1; round <= b.rounds; round++ {
			for _, run := range slices.Concat(shoal, valkey) {
				if err := b.measureThreadRun(ctx, run, copies, round); err != nil {
					return findings{}, fmt.Errorf("%s with %d threads: %w", run.name, run.threads, err)
				}
			}
		}
		for _, x := range threadCells {
			addThreadRows(&result, x, shoal, valkey)
		}
	}
	return findings{tables: []table{result}}, nil
}

func (b *bench) measureThreadRun(ctx context.Context, run *threadRun, copies, round int) error {
	cells := slices.DeleteFunc(slices.Clone(threadCells), func(x cell) bool {
		return !b.selects(fmt.Sprintf("%s nodes=%d threads=%d %s %s", run.name, copies, run.threads, x.Shape, x.Op))
	})
	if len(cells) == 0 {
		return nil
	}
	c, err := b.launcher.launch(ctx, run.system)
	if err != nil {
		return err
	}
	defer c.stop()
	m, _, err := newMeter(ctx, c, small)
	if err != nil {
		return err
	}
	m.seconds, m.limit = b.seconds, b.limit
	for _, x := range cells {
		x.Data, x.Mode = small, balanced
		tries, err := b.measure(ctx, m, x, uint64(round))
		if err != nil {
			return err
		}
		for _, try := range tries {
			try.Round, try.System = round, fmt.Sprint(run.name, " ", run.threads)
			b.tell("threads", &try)
			if !try.Discarded {
				run.samples[x.Shape+x.Op] = append(run.samples[x.Shape+x.Op], try)
			}
		}
	}
	return nil
}

// projected returns the operations per µs if every runnable thread had a core, at the same CPU time per operation.
func projected(s sample) float64 { return s.Runnable / (s.CPU - s.CPUAfter) }

func addThreadRows(result *table, x cell, shoal, valkey []*threadRun) {
	name := x.Shape + x.Op
	median := func(figures []float64) string { return significant(spreadOf(figures).median) }
	labels := []string{strconv.Itoa(shoal[0].nodes), x.Op, strconv.Itoa(shapes[x.Shape].pipeline)}
	for i, run := range shoal {
		var rate, times, cpu, runnable, projection, peer []float64
		for round, s := range run.samples[name] {
			rate, cpu, runnable = append(rate, s.OpsPerSec), append(cpu, s.CPU), append(runnable, s.Runnable)
			if one := shoal[0].samples[name]; len(one) > 0 {
				times = append(times, s.OpsPerSec/one[round].OpsPerSec)
				projection = append(projection, projected(s)/projected(one[round]))
			}
		}
		for _, s := range valkey[i].samples[name] {
			peer = append(peer, s.OpsPerSec)
		}
		if len(rate) == 0 {
			continue
		}
		peerRate := ""
		if len(peer) > 0 {
			peerRate = median(peer)
		}
		result.add(labels[0], labels[1], labels[2], strconv.Itoa(run.threads), median(rate), spreadOf(times).format(2),
			median(cpu), median(runnable), spreadOf(projection).format(2), peerRate)
		labels = make([]string, 3)
	}
}
