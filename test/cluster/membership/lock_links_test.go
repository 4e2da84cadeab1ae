package membership

import (
	"context"
	"fmt"
	"hash/crc32"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// incrementTogether increments two counters and one of some other keys in transactions, until running ends. Only a
// node that is still loading may refuse one.
func incrementTogether(running context.Context, t *testing.T, c *redis.Client, others []string) {
	for n := 0; running.Err() == nil; n++ {
		began := time.Now()
		var first, second *redis.IntCmd
		_, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
			first, second = p.Incr(Background, "first"), p.Incr(Background, "second")
			p.Incr(Background, others[n%len(others)])
			return nil
		})
		switch took := time.Since(began); {
		case err != nil && strings.Contains(fmt.Sprint(err, first.Err()), "LOADING"):
			time.Sleep(time.Millisecond)
		case err != nil || first.Val() != second.Val() || took > 900*time.Millisecond:
			t.Errorf("after %v, the counters are %d and %d; error: %v", took, first.Val(), second.Val(), err)
			return
		}
	}
}

// unevenLatency makes the links of a starting node come up one after another.
func unevenLatency(from, to string) time.Duration {
	return time.Duration(1+crc32.ChecksumIEEE([]byte(from+to))%3) * time.Millisecond
}

// Clients reconnect before the node has connected to its peers, and has learned who the coordinators are.
func TestTheFirstTransactionsOfARestartedNodeAreIsolated(t *testing.T) {
	for name, threads := range map[string]map[string]int{
		"no threads": {"n1": 1, "n2": 1, "n3": 1, "n4": 1, "n5": 1},
		"threads":    {"n1": 2, "n2": 2, "n3": 2, "n4": 2, "n5": 2},
		"mixed":      {"n1": 1, "n2": 4, "n3": 2, "n4": 1, "n5": 1},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				all := w.Five(func(o *node.Options) { o.Threads = threads[o.Name] })
				w.AwaitReadiness(all...)
				w.Net.SetLatency(unevenLatency)
				for i, m := range all {
					m.Stop()
					transactAtStart(t, m, all[(i+1)%len(all)])
					w.AwaitReadiness(all...)
				}
			})
		})
	}
}

func transactAtStart(t *testing.T, stopped, other *Machine) {
	if err := stopped.Start(); err != nil {
		t.Fatal(err)
	}
	running, stop := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer stop()
	keys := KeyOfEachThread("account")
	var clients sync.WaitGroup
	for i, m := range []*Machine{stopped, stopped, stopped, stopped, other, other} {
		c := m.Client(Patient)
		clients.Go(func() { incrementTogether(running, t, c, keys[i:]) })
	}
	clients.Wait()
	if got := InfoField(t, stopped.Client(), "stats", "transactions_without_locks"); got != "0" {
		t.Errorf("%s ran %s transactions without locks", stopped.Name, got)
	}
}

// One node relays all lock requests to a coordinator, but does not own all of their partitions.
func TestATransactionOnManyKeysCrossesABrokenLink(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.Five()
		w.AwaitReadiness(all...)
		w.CutOff(all[0], all[1])
		time.Sleep(10 * time.Second)
		c := all[0].Client(Patient)
		_, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
			for i := range 100 {
				p.Incr(Background, fmt.Sprint("key", i))
			}
			return nil
		})
		if got := InfoField(t, c, "stats", "transactions_without_locks"); err != nil || got != "0" {
			t.Errorf("%s transactions ran without locks; error: %v", got, err)
		}
	})
}
