package strongsim

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"shoal/internal/invariant"
)

var (
	seedFlag  = flag.Int64("seed", -1, "run only this seed, and print its trace")
	fromFlag  = flag.Uint64("from", 0, "the first seed")
	seedsFlag = flag.Uint64("seeds", 300, "how many seeds to run")
	failsFlag = flag.Int64("fails", 5, "stop after this many failed seeds")

	digestFlag = flag.Bool("digest", false, "print one hash of all frames and client replies of the seeds")

	assertionsFlag = flag.Bool("assertions", true, "turn on the assertions of package invariant")
)

// reached is what any 300 seeds must reach.
var reached = []string{
	"answered operations", "refused operations", "uncertain operations", "elections", "snapshots", "joint changes",
	"relays", "lost replicas", "nodes removed", "recoveries", "recovered prefixes checked",
	"lossless recoveries checked", "expired keys", "expired fields", "long scripts", "stalled fsyncs",
	"outgrown copies", "skewed clocks", "handovers checked", "batches of both modes", "combined operations",
	"answered merging operations", "failed merging operations", "merging writes kept", "deferred entries",
	"overdue answers",
}

func TestMain(m *testing.M) {
	flag.Parse()
	invariant.Enabled = *assertionsFlag
	debug.SetGCPercent(800) // a run allocates much and keeps little
	os.Exit(m.Run())
}

func TestSeeds(t *testing.T) {
	if *seedFlag >= 0 {
		if r := run(uint64(*seedFlag), os.Stdout); r.err != nil {
			t.Fatal(r.err)
		}
		return
	}
	runSeeds(t, *fromFlag, *seedsFlag, reached)
}

func TestSeedsThatOnceFailed(t *testing.T) {
	for name, seed := range map[string]uint64{
		"a request is lost, and the next leader is behind a broken link": 19040,
		"a recovery repeats the patch of a torn entry":                   6254,
		"a replacement in another site is replaced":                      3000000000006384,
	} {
		if r := run(seed, nil); r.err != nil {
			t.Errorf("%s: %v", name, r.err)
		}
	}
}

// A tenth as many runs have an operator who changes the preferred node.
func TestSeedsWithPreferences(t *testing.T) {
	if *seedFlag >= 0 {
		t.Skip("-seed applies to TestSeeds")
	}
	runSeeds(t, preferenceSeeds+*fromFlag, *seedsFlag/10, []string{"preferences followed"})
}

// As many have one who changes N.
func TestSeedsWithResizes(t *testing.T) {
	if *seedFlag >= 0 {
		t.Skip("-seed applies to TestSeeds")
	}
	runSeeds(t, resizeSeeds+*fromFlag, *seedsFlag/10, []string{"changes of N"})
}

// As many again are spread over sites.
func TestSeedsWithSites(t *testing.T) {
	if *seedFlag >= 0 {
		t.Skip("-seed applies to TestSeeds")
	}
	runSeeds(t, siteSeeds+*fromFlag, *seedsFlag/10, []string{"moves of the home site", "changes of a site's replicas"})
}

// runSeeds runs a range of seeds in parallel. 300 or more must reach what is named.
func runSeeds(t *testing.T, from, count uint64, reached []string) {
	var (
		next    atomic.Uint64
		digest  atomic.Uint64 // a sum, because the seeds end in any order
		failed  atomic.Int64
		workers sync.WaitGroup
		mu      sync.Mutex
	)
	total := coverage{}
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < count && failed.Load() < *failsFlag; i = next.Add(1) - 1 {
				r := run(from+i, nil)
				if r.err != nil {
					failed.Add(1)
					t.Errorf("seed %d: %v", from+i, r.err)
				}
				digest.Add(r.digest)
				mu.Lock()
				total.add(r.coverage)
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	if *digestFlag {
		fmt.Printf("digest of %d seeds from %d: %016x\n", count, from, digest.Load())
	}
	for _, name := range slices.Sorted(maps.Keys(total)) {
		t.Logf("%10d %s", total[name], name)
	}
	for _, name := range reached {
		if total[name] == 0 && count >= 300 && !t.Failed() {
			t.Errorf("the seeds reach no %s", name)
		}
	}
}

// runSingleFault runs some seeds in which three nodes meet only one kind of fault.
func runSingleFault(t *testing.T, f fault, seeds uint64) {
	draw := func(r random) config {
		c := drawConfig(r)
		c.useSingleFaults([]fault{f}, 2)
		return c
	}
	for seed := *fromFlag; seed < *fromFlag+seeds; seed++ {
		if r := runWith(seed, nil, draw, (*world).play); r.err != nil {
			t.Errorf("seed %d: %v", seed, r.err)
		}
	}
}

func TestAFailedYieldDelaysNoOtherHandover(t *testing.T) {
	runSingleFault(t, cutBeforeYield, *seedsFlag/15)
}

func TestASeedReplaysExactly(t *testing.T) {
	for seed := *fromFlag; seed < *fromFlag+*seedsFlag/10; seed++ {
		if a, b := run(seed, nil), run(seed, nil); a.digest != b.digest || !maps.Equal(a.coverage, b.coverage) {
			t.Errorf("seed %d has the digests %x and %x", seed, a.digest, b.digest)
		}
	}
}
