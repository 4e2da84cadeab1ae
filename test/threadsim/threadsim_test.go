package threadsim

import (
	"flag"
	"strings"
	"testing"
)

var (
	seeds = flag.Uint64("seeds", 6, "number of seeds")
	from  = flag.Uint64("from", 0, "first seed")
)

// run simulates 15 s of load and faults, and then waits for the ring to settle and reads all registers.
func run(seed uint64, planted bug) *world {
	w := newWorld(seed, planted)
	defer w.close()
	until := func(ms int64, done func() bool) bool {
		for end := w.now + ms; w.now < end && w.failure == "" && !done(); {
			w.step()
		}
		return done()
	}
	until(15_000, func() bool {
		w.disturb()
		w.clients.act()
		return false
	})
	until(3000, func() bool { return false })
	if !until(60_000, func() bool { return w.unsettled() == "" }) {
		w.fail("the ring does not settle: %s", w.unsettled())
	}
	clear(w.clients.waiting) // those of nodes that have left
	for i := range registers {
		w.clients.read(i, true)
	}
	if !until(5000, func() bool { return len(w.clients.waiting) == 0 }) {
		w.fail("a read is not answered")
	}
	return w
}

func TestExecutorsWithDifferentMapsKeepTheGuarantees(t *testing.T) {
	disagreed, left, acked, locks := 0, 0, 0, 0
	for seed := *from; seed < *from+*seeds; seed++ {
		w := run(seed, noBug)
		if w.failure != "" {
			t.Errorf("seed %d %s", seed, w.failure)
		}
		disagreed, left = disagreed+w.disagreed, left+len(w.order)-len(w.running())
		acked, locks = acked+w.clients.acked, locks+len(w.clients.holders)
	}
	t.Logf("%d writes, %d locks, %d nodes left, and executors disagreed in %d ticks", acked, locks, left, disagreed)
	if min(disagreed, left, acked, locks) == 0 {
		t.Error("something was not exercised")
	}
}

func TestANodeThatIgnoresItsOtherExecutorsIsFound(t *testing.T) {
	for seed := range uint64(40) {
		if strings.Contains(run(seed, standingsIgnored).failure, "has left, and its executor") {
			return
		}
	}
	t.Error("no seed finds the planted bug")
}
