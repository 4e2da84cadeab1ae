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

// contend keeps clients of some nodes competing for a few keys of different threads while event runs. Each transaction
// also has the command within, unless that is nil. contend returns how long the slowest one took, and the errors.
func contend(t *testing.T, at []*Machine, within []any, event func()) (slowest time.Duration, failures []error) {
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
					for n, account := range random.Perm(len(keys) / 2)[:3] {
						p.Incr(Background, keys[2*account])
						if n == 0 && within != nil {
							p.Do(Background, within...)
						}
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

// contendThroughCleanRestarts requires that no transaction fails, loses a lock or waits for a deadline.
func contendThroughCleanRestarts(
	t *testing.T, restarted *Machine, others []*Machine, deadline time.Duration, within ...any,
) {
	slowest, failures := contend(t, others, within, func() { restartRepeatedly(restarted, restarted.Stop) })
	if slowest > deadline*9/10 || len(failures) > 0 {
		t.Errorf("a transaction took %v; errors: %v", slowest, failures)
	}
	for _, m := range others {
		if got := InfoField(t, m.Client(), "stats", "transactions_without_locks"); got != "0" {
			t.Errorf("%s ran %s transactions without locks", m.Name, got)
		}
	}
}

func TestACleanRestartOfANodeWithThreadsHardlyDelaysTransactions(t *testing.T) {
	forEachThreadCount(t, func(t *testing.T, first *Machine, others []*Machine) {
		contendThroughCleanRestarts(t, first, others, time.Second)
	})
}

// A handover waits for transactions, so these must not wait for it when they use keys that they have not locked. With
// SORT they all queue for one key, so a coordinator of their other keys can stop while they wait.
func TestATransactionUsesOtherKeysDuringAHandover(t *testing.T) {
	const deadline = 5 * time.Second // well above the time in that queue
	for _, command := range [][]any{{"RANDOMKEY"}, {"DBSIZE"}, {"FLUSHDB"}, {"SORT", "ids", "BY", "other*"}} {
		t.Run(command[0].(string), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				all := w.Five(func(o *node.Options) { o.Timeout = deadline })
				w.AwaitReadiness(all...)
				SetMany(t, all[0].Client(), "other")
				Want(t, all[0].Client(), int64(4), "RPUSH", "ids", 1, 2, 3, 4)
				w.Net.SetLatency(func(_, _ string) time.Duration { return 2 * time.Millisecond })
				contendThroughCleanRestarts(t, all[0], all[1:], deadline, command...)
			})
		})
	}
}

// A transaction that is running when a coordinator crashes can hold up the others for one deadline.
func TestACrashOfANodeWithThreadsCausesNoDeadlock(t *testing.T) {
	forEachThreadCount(t, func(t *testing.T, first *Machine, others []*Machine) {
		slowest, _ := contend(t, others, nil, func() { restartRepeatedly(first, first.Kill) })
		if slowest > 1900*time.Millisecond {
			t.Errorf("a transaction took %v", slowest)
		}
	})
}
