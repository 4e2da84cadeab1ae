package membership

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
	"shoal/test/quotafs"
)

func TestANodeWithThreadsIsOneNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(MixedThreads)
		keys := KeyOfEachThread("k")
		for _, key := range keys {
			Want(t, n1.Client(), "OK", "SET", key, key)
		}
		for _, c := range Clients(n1, n2, n3) {
			Want(t, c, len(keys), "DBSIZE")
			if listed := c.Keys(Background, "*").Val(); len(listed) != len(keys) {
				t.Errorf("KEYS lists %v", listed)
			}
		}
		WantText(t, n1.Client(), "threads:4\r\nthread_0:operations=", "INFO", "cpu")
		if own := SharesOf(w.All, 0); int(own) != len(keys) {
			t.Errorf("the nodes count %d keys as theirs", own)
		}
		for i, load := range n3.Status().ThreadLoads {
			if load.DataBytes == 0 {
				t.Errorf("thread %d has no data", i)
			}
		}
	})
}

// In a standalone cluster, database 0 has one thread, whatever the slots of its keys are.
func TestBlockedClientsAreServedBetweenAnyNumbersOfThreads(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode, MixedThreads)
		w.AwaitReadiness(n1, n2, n3)
		for _, m := range w.All {
			waiter, pusher := m.Client(Patient), n2.Client()
			for _, key := range KeyOfEachThread(m.Name) {
				var blocked sync.WaitGroup
				blocked.Go(func() {
					if got := waiter.BLPop(Background, 2*time.Second, key).Val(); len(got) != 2 {
						t.Errorf("BLPOP %s at %s returns %v", key, m.Name, got)
					}
				})
				time.Sleep(50 * time.Millisecond)
				Do(t, pusher, "RPUSH", key, "job")
				blocked.Wait()
			}
		}
	})
}

func TestAClientBlockedOnSeveralThreadsTakesOneElement(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three(MixedThreads)
		keys := KeyOfEachThread("queue")
		var blocked sync.WaitGroup
		blocked.Go(func() { Check(t, n1.Client(Patient).BLPop(Background, 0, keys...).Err()) })
		time.Sleep(50 * time.Millisecond)
		_, err := n2.Client().Pipelined(Background, func(p redis.Pipeliner) error {
			for _, key := range keys {
				p.RPush(Background, key, "job")
			}
			return nil
		})
		Check(t, err)
		blocked.Wait()
		time.Sleep(time.Second)
		Want(t, n2.Client(), len(keys)-1, "DBSIZE")
	})
}

// Each transaction moves a unit between keys of different threads, and reads all keys.
func TestTransactionsOverSeveralThreadsAreIsolated(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three(MixedThreads)
		keys := KeyOfEachThread("account")
		var running sync.WaitGroup
		for i := range 6 {
			c := w.All[i%3].Client(Patient)
			running.Go(func() {
				for round := range 10 {
					var balances []*redis.IntCmd
					_, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
						p.Decr(Background, keys[(i+round)%len(keys)])
						p.Incr(Background, keys[(5*i+3*round+7)%len(keys)])
						for _, key := range keys {
							balances = append(balances, p.IncrBy(Background, key, 0))
						}
						return nil
					})
					sum := int64(0)
					for _, b := range balances {
						sum += b.Val()
					}
					if err != nil || sum != 0 {
						t.Errorf("a transaction sees a sum of %d: %v", sum, err)
					}
				}
			})
		}
		running.Wait()
	})
}

func TestLocksReachANodeWithMoreThreadsAcrossABrokenLink(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		_, n2, n3 := w.Three(MixedThreads)
		w.Net.CutBoth(n2.IP, n3.IP)
		time.Sleep(5 * time.Second)
		c, keys := n2.Client(Patient), KeyOfEachThread("k")
		for i := range 60 {
			from, to := keys[i%len(keys)], fmt.Sprint("renamed", i)
			Want(t, c, "OK", "SET", from, i)
			began := time.Now()
			Want(t, c, "OK", "RENAME", from, to)
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Fatalf("RENAME %s %s takes %v", from, to, took)
			}
		}
		WantText(t, c, "transactions_without_locks:0\r\n", "INFO", "everything")
	})
}

func TestTheNumberOfThreadsChangesAtARestart(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1 := w.Machine("n1", mode, OneThread).Up()
		w.AwaitLevel(ring.Level4, n1)
		for round, threads := range []int{4, 16, 2, 1} {
			for _, key := range KeyOfEachThread("k") {
				for _, db := range []int{0, 9} {
					Want(t, n1.Client(Database(db)), round+1, "INCR", key)
				}
			}
			n1.Kill()
			n1.Opts.Threads = threads
			if got := len(n1.Up().Status().ThreadLoads); got != threads {
				t.Fatalf("%d threads run, want %d", got, threads)
			}
		}
	})
}

func TestANodeKeepsItsThreadsIfTheDiskHasNoRoomForAChange(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", WithThreads(4))
		disk := quotafs.New(n1.Disk, 1<<30)
		n1.WrapDisk = func(vfs.FS) vfs.FS { return disk }
		keys := KeyOfEachThread("k")
		n1.Up()
		for _, key := range keys {
			Want(t, n1.Client(), "OK", "SET", key, RandomValue(200<<10))
		}
		n1.Stop()
		disk.LeaveFree(1 << 20)
		n1.Opts.Threads = 1
		if got := len(n1.Up().Status().ThreadLoads); got != 4 {
			t.Errorf("%d threads run, want 4", got)
		}
		w.WantLogged("too full to change the number of threads")
		Want(t, n1.Client(), len(keys), "DBSIZE")
		disk.LeaveFree(1 << 30)
		n1.RestartWithThreads(1)
		if got := len(n1.Status().ThreadLoads); got != 1 {
			t.Errorf("with free space %d threads run, want 1", got)
		}
	})
}

// The threads of a leaving node compare their replicas with the same thread of a peer, all at once.
func TestANodeWithMoreThreadsThanItsPeersLeavesPromptly(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(OneThread)
		n4 := w.Machine("n4", Joining("n1"), WithThreads(8)).Up()
		w.Together(time.Minute, w.All...)
		pairs := []any{"MSET"}
		for i := range 20_000 {
			pairs = append(pairs, NumberedKey(i), i)
		}
		Do(t, n1.Client(Patient), pairs...)
		Want(t, n1.Client(), "OK", "RING", "LEAVE", "n4")
		gone(n4, 30*time.Second)
		Want(t, n1.Client(), len(pairs)/2, "DBSIZE")
	})
}

func TestThreadsWaitForFeatureLevel4(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(OneThread, atLevel3)
		Want(t, n1.Client(), "OK", "SET", "k", "v")
		n1.RestartWithThreads(4)
		if len(n1.Status().ThreadLoads) != 1 || !strings.Contains(w.Logs.String(), "needs feature level 4") {
			t.Errorf("%d threads run", len(n1.Status().ThreadLoads))
		}
		Want(t, n1.Client(), "v", "GET", "k")
	})
}
