package cluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
	"shoal/ring"
	"shoal/test/quotafs"
)

// keyOfEachThread returns a key in each of the spans of the most threads.
func keyOfEachThread(prefix string) []string {
	keys := make([]string, ring.MaxSpans)
	for i, found := 0, 0; found < len(keys); i++ {
		key := fmt.Sprint(prefix, i)
		if at := ring.SpanIndex(ring.SlotOf([]byte(key)), len(keys)); keys[at] == "" {
			keys[at] = key
			found++
		}
	}
	return keys
}

func TestANodeWithThreadsIsOneNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(mixedThreads)
		keys := keyOfEachThread("k")
		for _, key := range keys {
			want(t, n1.client(), "OK", "SET", key, key)
		}
		for _, c := range clients(n1, n2, n3) {
			want(t, c, len(keys), "DBSIZE")
			if listed := c.Keys(background, "*").Val(); len(listed) != len(keys) {
				t.Errorf("KEYS lists %v", listed)
			}
		}
		wantText(t, n1.client(), "threads:4\r\nthread_0:operations=", "INFO", "cpu")
		if own := sharesOf(w.all, 0); int(own) != len(keys) {
			t.Errorf("the nodes count %d keys as theirs", own)
		}
		for i, load := range n3.status().ThreadLoads {
			if load.DataBytes == 0 {
				t.Errorf("thread %d has no data", i)
			}
		}
	})
}

// In a standalone cluster, database 0 has one thread, whatever the slots of its keys are.
func TestBlockedClientsAreServedBetweenAnyNumbersOfThreads(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2, n3 := w.three(mode, mixedThreads)
		w.awaitReadiness(n1, n2, n3)
		for _, m := range w.all {
			waiter, pusher := m.client(patient), n2.client()
			for _, key := range keyOfEachThread(m.name) {
				var blocked sync.WaitGroup
				blocked.Go(func() {
					if got := waiter.BLPop(background, 2*time.Second, key).Val(); len(got) != 2 {
						t.Errorf("BLPOP %s at %s returns %v", key, m.name, got)
					}
				})
				time.Sleep(50 * time.Millisecond)
				do(t, pusher, "RPUSH", key, "job")
				blocked.Wait()
			}
		}
	})
}

func TestAClientBlockedOnSeveralThreadsTakesOneElement(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three(mixedThreads)
		keys := keyOfEachThread("queue")
		var blocked sync.WaitGroup
		blocked.Go(func() { check(t, n1.client(patient).BLPop(background, 0, keys...).Err()) })
		time.Sleep(50 * time.Millisecond)
		_, err := n2.client().Pipelined(background, func(p redis.Pipeliner) error {
			for _, key := range keys {
				p.RPush(background, key, "job")
			}
			return nil
		})
		check(t, err)
		blocked.Wait()
		time.Sleep(time.Second)
		want(t, n2.client(), len(keys)-1, "DBSIZE")
	})
}

// Each transaction moves a unit between keys of different threads, and reads all keys.
func TestTransactionsOverSeveralThreadsAreIsolated(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.three(mixedThreads)
		keys := keyOfEachThread("account")
		var running sync.WaitGroup
		for i := range 6 {
			c := w.all[i%3].client(patient)
			running.Go(func() {
				for round := range 10 {
					var balances []*redis.IntCmd
					_, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
						p.Decr(background, keys[(i+round)%len(keys)])
						p.Incr(background, keys[(5*i+3*round+7)%len(keys)])
						for _, key := range keys {
							balances = append(balances, p.IncrBy(background, key, 0))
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

func TestTheNumberOfThreadsChangesAtARestart(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1 := w.machine("n1", mode, oneThread).up()
		w.awaitLevel(ring.Level4, n1)
		for round, threads := range []int{4, 16, 2, 1} {
			for _, key := range keyOfEachThread("k") {
				for _, db := range []int{0, 9} {
					want(t, n1.client(database(db)), round+1, "INCR", key)
				}
			}
			n1.kill()
			n1.opts.Threads = threads
			if got := len(n1.up().status().ThreadLoads); got != threads {
				t.Fatalf("%d threads run, want %d", got, threads)
			}
		}
	})
}

func TestANodeKeepsItsThreadsIfTheDiskHasNoRoomForAChange(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", withThreads(4))
		disk := quotafs.New(n1.disk, 1<<30)
		n1.wrapDisk = func(vfs.FS) vfs.FS { return disk }
		keys := keyOfEachThread("k")
		n1.up()
		for _, key := range keys {
			want(t, n1.client(), "OK", "SET", key, randomValue(200<<10))
		}
		n1.stop()
		disk.LeaveFree(1 << 20)
		n1.opts.Threads = 1
		if got := len(n1.up().status().ThreadLoads); got != 4 {
			t.Errorf("%d threads run, want 4", got)
		}
		w.wantLogged("too full to change the number of threads")
		want(t, n1.client(), len(keys), "DBSIZE")
		disk.LeaveFree(1 << 30)
		n1.restartWithThreads(1)
		if got := len(n1.status().ThreadLoads); got != 1 {
			t.Errorf("with free space %d threads run, want 1", got)
		}
	})
}

// The threads of a leaving node compare their replicas with the same thread of a peer, all at once.
func TestANodeWithMoreThreadsThanItsPeersLeavesPromptly(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(oneThread)
		n4 := w.machine("n4", joining("n1"), withThreads(8)).up()
		w.together(time.Minute, w.all...)
		pairs := []any{"MSET"}
		for i := range 20_000 {
			pairs = append(pairs, numberedKey(i), i)
		}
		do(t, n1.client(patient), pairs...)
		want(t, n1.client(), "OK", "RING", "LEAVE", "n4")
		n4.gone(30 * time.Second)
		want(t, n1.client(), len(pairs)/2, "DBSIZE")
	})
}

func TestThreadsWaitForFeatureLevel4(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(oneThread, atLevel3)
		want(t, n1.client(), "OK", "SET", "k", "v")
		n1.restartWithThreads(4)
		if len(n1.status().ThreadLoads) != 1 || !strings.Contains(w.logs.String(), "needs feature level 4") {
			t.Errorf("%d threads run", len(n1.status().ThreadLoads))
		}
		want(t, n1.client(), "v", "GET", "k")
	})
}
