package sim

import (
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"

	"shoal/internal/invariant"
	"shoal/internal/types"
)

var (
	oneSeed  = flag.Int64("seed", -1, "run only this seed and print its trace when it fails")
	seeds    = flag.Int("seeds", 1000, "how many seeds to run")
	moving   = flag.Int("moving", movesShare, "percent of the seeds in which the ring changes")
	compact  = flag.Bool("compact", false, "logs keep one entry for each key and actor")
	byScript = flag.Bool("by-script", false, "locks are released as scripts do it, not by DELIFEQ")
	fromSeed = flag.Uint64("from", 1, "the first of them")
	watch    = flag.Bool("watch", false, "a trace shows all items that nodes take in, and all changes of replicas")
	most     = flag.Int("failures", 1, "end after so many seeds that fail")
	digest   = flag.Bool("digest", false, "print one hash of all events, frames and client replies of the seeds")
	with     = flag.String("with", "", "only the seeds whose worlds have: age, corruption, counts, fulls or heavy")
)

// worldsWith are the values of -with.
var worldsWith = map[string]func(Config) bool{
	"":           func(Config) bool { return true },
	"age":        func(c Config) bool { return c.endedActors > 0 },
	"corruption": func(c Config) bool { return c.corruptions > 0 },
	"counts":     func(c Config) bool { return c.counts },
	"fulls":      func(c Config) bool { return c.fulls },
	"heavy":      func(c Config) bool { return c.heavy > 0 && c.elements },
}

// Worlds are small and short-lived, so collecting Go garbage less often halves their cost.
func TestMain(m *testing.M) {
	flag.Parse()
	invariant.Enabled = true
	movesShare, compactLogs, watching = *moving, *compact, *watch
	if *byScript {
		opDelIfEqual = types.Release
	}
	debug.SetGCPercent(400)
	ballast := make([]byte, 16<<20) // the collector's pace depends on the live heap, which is tiny
	defer runtime.KeepAlive(ballast)
	m.Run()
}

func TestSeeds(t *testing.T) {
	if *oneSeed >= 0 {
		report(t, uint64(*oneSeed), 1<<20)
		return
	}
	chosen := worldsWith[*with]
	if chosen == nil {
		t.Fatalf("-with %s: no such worlds", *with)
	}
	runSeeds(t, *fromSeed, *seeds, func(seed uint64) bool { return chosen(configureSeed(seed, newRandom(seed))) })
}

// runSeeds runs the chosen seeds of a range in parallel, and reports those that fail.
func runSeeds(t *testing.T, from uint64, count int, chosen func(seed uint64) bool) (total Stats) {
	const chunks = 16
	var mu sync.Mutex
	var sum uint64 // of the runs' hashes, so their order does not matter
	failed := 0
	t.Run("chunks", func(t *testing.T) {
		for c := range chunks {
			t.Run(fmt.Sprint(c), func(t *testing.T) {
				t.Parallel()
				for i := c; i < count; i += chunks {
					seed := from + uint64(i)
					if !chosen(seed) {
						continue
					}
					f, hash, s := Run(seed, nil)
					mu.Lock()
					sum += hash
					total.add(&s)
					if f != nil {
						failed++
					}
					enough := failed >= *most
					mu.Unlock()
					if f != nil {
						report(t, f.Seed, 60)
					}
					if enough {
						return
					}
				}
			})
		}
	})
	t.Log(total.String())
	if *digest {
		fmt.Printf("digest of %d seeds from %d: %016x\n", count, from, sum)
	}
	return total
}

// report runs a failing seed again, and prints its trace.
func report(t *testing.T, seed uint64, lines int) {
	t.Helper()
	var trace []string
	f, _, _ := Run(seed, func(line string) { trace = append(trace, line) })
	if f == nil {
		t.Logf("seed %d holds", seed)
		return
	}
	trace = append(trace[:1:1], trace[max(1, len(trace)-lines):]...)
	t.Errorf("%v\nreplay: go test ./test/sim -run TestSeeds -seed=%d\n%s", f, seed, strings.Join(trace, "\n"))
}

// The same seed gives the same history, bit for bit.
func TestSameSeedSameHistory(t *testing.T) {
	var list []uint64
	for seed := uint64(1); seed <= 50; seed++ {
		list = append(list, seed)
	}
	for _, k := range workloadKinds {
		for i := range uint64(5) {
			list = append(list, seedBase(k.name)+i)
		}
	}
	for _, seed := range list {
		_, a, _ := Run(seed, nil)
		_, b, _ := Run(seed, func(string) {})
		if a != b {
			t.Fatalf("seed %d: two runs differ (%x, %x)", seed, a, b)
		}
	}
}
