package sites

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// With this many keys, each home node coordinates some.
func TestLocksAtHomeGoAroundOneBrokenLink(t *testing.T) {
	const moves = 12
	InTwoSites(t, func(t *testing.T, x *WAN) {
		far := x.Sites["us"][0]
		c := far.Client(NoRetries, ManyConnections)
		for i := range moves {
			Do(t, c, "RPUSH", fmt.Sprint("from", i), "job")
		}
		x.Net.CutBoth(far.IP, x.Sites["eu"][0].IP)
		time.Sleep(3 * time.Second)
		var all sync.WaitGroup
		for i := range moves {
			all.Go(func() {
				began := time.Now()
				got, err := c.LMove(Background, fmt.Sprint("from", i), fmt.Sprint("to", i), "LEFT", "LEFT").Result()
				if d := time.Since(began); got != "job" || d > 10*x.RoundTrip {
					t.Errorf("move %d: %q, %v after %v", i, got, err, d)
				}
			})
		}
		all.Wait()
		WantText(t, c, "transactions_without_locks:0\r\n", "INFO", "stats")
	})
}

// The renewals of the first transaction's locks wait in the network behind its own value.
func TestATransactionKeepsItsLocksWhileItsValueCrosses(t *testing.T) { raceALargeTransaction(t) }

// The connections of the other threads are silent meanwhile, because their heartbeats wait there too.
func TestATransactionKeepsItsLocksOnOtherThreadsWhileItsValueCrosses(t *testing.T) {
	raceALargeTransaction(t, WithThreads(4))
}

func raceALargeTransaction(t *testing.T, changes ...Change) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(80*time.Millisecond, TwoSites, changes...)
		limitLink(x, slowBandwidth)
		home := x.Sites["eu"][0].Client(Patient)
		for i, m := range x.Sites["us"] {
			turn, list := "{turn}"+m.Name, "{list}"+m.Name
			var both sync.WaitGroup
			both.Go(func() { pushInTurn(t, m.Client(Patient), turn, list, 1, 600<<10) })
			both.Go(func() { pushInTurn(t, x.Sites["us"][(i+1)%3].Client(Patient), turn, list, 2, 10) })
			both.Wait()
			if first := home.LIndex(Background, list, 0).Val(); len(first) != 600<<10 {
				t.Errorf("at %s, the second transaction has overtaken the first", m.Name)
			}
			if n := m.Status().Coord.UnlockedTransactions; n > 0 {
				t.Errorf("%d transactions of %s ran without their locks", n, m.Name)
			}
			time.Sleep(20 * time.Second)
		}
	})
}

// pushInTurn waits until a counter is one below its turn. One transaction then raises the counter and pushes to a list.
func pushInTurn(t *testing.T, c *redis.Client, counter, list string, turn, size int) {
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		err := c.Watch(Background, func(tx *redis.Tx) error {
			if last, _ := tx.Get(Background, counter).Int(); last != turn-1 {
				return redis.TxFailedErr
			}
			_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
				p.Set(Background, counter, turn, 0)
				p.RPush(Background, list, RandomValue(size))
				return nil
			})
			return err
		}, counter)
		if err == nil {
			return
		}
		if !errors.Is(err, redis.TxFailedErr) {
			t.Errorf("transaction %d: %v", turn, err)
			return
		}
	}
	t.Errorf("transaction %d never had its turn", turn)
}
