package membership

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// transfers keeps clients of some nodes competing for a few keys of different threads while event runs. It returns
// how long the slowest transaction took, and the errors.
func transfers(t *testing.T, at []*Machine, event func()) (slowest time.Duration, failures []error) {
	keys := KeyOfEachThread("account")
	running, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	var mu sync.Mutex
	for i := range 8 {
		c, random := at[i%len(at)].Client(Patient), rand.New(rand.NewPCG(1, uint64(i)))
		clients.Go(func() {
			for running.Err() == nil {
				began := time.Now()
				_, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
					for _, account := range random.Perm(len(keys) / 2)[:3] {
						p.Incr(Background, keys[2*account])
					}
					return nil
				})
				mu.Lock()
				slowest = max(slowest, time.Since(began))
				if err != nil {
					failures = append(failures, err)
				}
				mu.Unlock()
			}
		})
	}
	event()
	stop()
	clients.Wait()
	return slowest, failures
}

// forEachThreadCount runs a test in which the first machine has as many threads as the others, or more. In the
// latter case, its restart changes how all nodes divide their locks.
func forEachThreadCount(t *testing.T, test func(t *testing.T, first *Machine, others []*Machine)) {
	for name, threads := range map[string]map[string]int{
		"as many":                   {"n1": 4, "n2": 4, "n3": 4},
		"the most":                  {"n1": 8, "n2": 1, "n3": 2},
		"the only one with several": {"n1": 4, "n2": 1, "n3": 1},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(func(o *node.Options) { o.Threads = threads[o.Name] })
				w.AwaitReadiness(n1, n2, n3)
				w.Net.SetLatency(func(_, _ string) time.Duration { return 2 * time.Millisecond })
				test(t, n1, []*Machine{n2, n3})
			})
		})
	}
}

func restartRepeatedly(m *Machine, end func()) {
	for range 4 {
		time.Sleep(700 * time.Millisecond)
		end()
		time.Sleep(300 * time.Millisecond)
		m.Up()
	}
	time.Sleep(700 * time.Millisecond)
}

func TestACleanRestartOfANodeWithThreadsHardlyDelaysTransactions(t *testing.T) {
	forEachThreadCount(t, func(t *testing.T, first *Machine, others []*Machine) {
		slowest, failures := transfers(t, others, func() { restartRepeatedly(first, first.Stop) })
		if slowest > 900*time.Millisecond || len(failures) > 0 {
			t.Errorf("a transaction took %v; errors: %v", slowest, failures)
		}
		for _, m := range others {
			WantText(t, m.Client(), "transactions_without_locks:0\r\n", "INFO", "everything")
		}
	})
}

// A transaction that is running when a coordinator crashes can hold up the others for one deadline.
func TestACrashOfANodeWithThreadsCausesNoDeadlock(t *testing.T) {
	forEachThreadCount(t, func(t *testing.T, first *Machine, others []*Machine) {
		slowest, _ := transfers(t, others, func() { restartRepeatedly(first, first.Kill) })
		if slowest > 1900*time.Millisecond {
			t.Errorf("a transaction took %v", slowest)
		}
	})
}
