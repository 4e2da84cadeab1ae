package commands

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// inEachMode runs a test on merging database 0, merging database 1 and strong database 1.
func inEachMode(t *testing.T, test func(t *testing.T, w *World, connect func(node int) *redis.Client)) {
	for i, mode := range []string{"database 0", "database 1", "strong"} {
		t.Run(mode, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				if mode == "strong" {
					w.MakeStrong(1, n1, n2, n3)
				}
				test(t, w, func(node int) *redis.Client { return w.All[node%3].Client(Database(min(i, 1))) })
			})
		})
	}
}

// commits watches a key, calls between, and reports whether a transaction then runs the command.
func commits(t *testing.T, c *redis.Client, key string, between func(), command ...any) bool {
	t.Helper()
	err := c.Watch(Background, func(tx *redis.Tx) error {
		between()
		_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
			return p.Do(Background, command...).Err()
		})
		return err
	}, key)
	if err != nil && !errors.Is(err, redis.TxFailedErr) {
		t.Error(err)
	}
	return err == nil
}

// Urgent jobs come and go in front of a backlog, so the queue keeps returning to the same members.
func TestWorkersThatWatchALargeQueueClaimEachJobOnce(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		producer := connect(0)
		for i := range 100 {
			Do(t, producer, "ZADD", "jobs", 1000, fmt.Sprint("backlog", i))
		}
		delayMessages(w)
		var workers sync.WaitGroup
		var claims sync.Map
		end := time.Now().Add(2 * time.Second)
		for i := range 6 {
			c := connect(i)
			workers.Go(func() {
				for time.Now().Before(end) {
					if job, ok := claimJob(t, c); ok {
						if _, twice := claims.LoadOrStore(job, i); twice {
							t.Errorf("%s is claimed twice", job)
						}
					}
				}
			})
		}
		for i := 0; time.Now().Before(end); i++ {
			Do(t, producer, "ZADD", "jobs", 1, fmt.Sprint("urgent", i))
			time.Sleep(40 * time.Millisecond)
		}
		workers.Wait()
		if _, ok := claims.Load("urgent0"); !ok {
			t.Error("the first job was never claimed")
		}
	})
}

func claimJob(t *testing.T, c *redis.Client) (job string, ok bool) {
	err := c.Watch(Background, func(tx *redis.Tx) error {
		time.Sleep(time.Duration(Random()%10) * time.Millisecond)
		due := tx.ZRangeArgs(Background, redis.ZRangeArgs{Key: "jobs", Start: 0, Stop: 1, ByScore: true}).Val()
		if len(due) == 0 {
			return redis.TxFailedErr
		}
		job = due[0]
		time.Sleep(time.Duration(Random()%10) * time.Millisecond)
		_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
			return p.ZRem(Background, "jobs", job).Err()
		})
		return err
	}, "jobs")
	if err != nil && !errors.Is(err, redis.TxFailedErr) {
		t.Error(err)
	}
	return job, err == nil
}

func TestWatchNoticesAKeyThatCameAndWent(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		watcher, other := connect(0), connect(1)
		for _, x := range []struct {
			commands [][]any
			commits  bool
		}{
			{[][]any{{"SET", "{k}", "v", "PX", 50}}, false},
			{[][]any{{"HSET", "{k}", "f", "v"}, {"DEL", "{k}"}}, false},
			{[][]any{{"HSET", "{k}", "f", "v"}, {"PEXPIRE", "{k}", 50}}, false},
			{[][]any{{"SET", "{k}", "v"}, {"FLUSHDB"}}, false},
			{[][]any{{"SET", "{k}", "v"}, {"RENAME", "{k}", "{k}new"}}, false},
			{[][]any{{"SET", "{k}other", "v", "PX", 50}, {"DEL", "{k}new"}, {"DEL", "{k}"}, {"FLUSHDB"}}, true},
		} {
			between := func() {
				for _, command := range x.commands {
					Do(t, other, command...)
				}
				time.Sleep(15 * time.Second) // for garbage collection
			}
			if got := commits(t, watcher, "{k}", between, "SET", "{k}result", 1); got != x.commits {
				t.Errorf("after %v the transaction commits: %v", x.commands, got)
			}
		}
	})
}

// Such a command runs beside the executor, and its coordinator skips dots for it.
func TestWatchOfAMissingKeyIgnoresALongCommandOnAnother(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		watcher, other := connect(0), connect(1)
		Do(t, other, "EVAL", "for i = 1, 20000 do redis.call('SADD', KEYS[1], i) end return 1", 1, "{k}large")
		for _, command := range [][]any{{"RENAME", "{k}large", "{k}new"}, {"SUNIONSTORE", "{k}copy", "{k}new"}} {
			between := func() {
				Do(t, other, command...)
				time.Sleep(5 * time.Second) // for anti-entropy
			}
			if !commits(t, watcher, "{k}", between, "SET", "{k}result", 1) {
				t.Errorf("%s has aborted the transaction", command[0])
			}
		}
	})
}

func TestWatchIgnoresTheRemovalOfAnExpiredCollection(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		c := connect(0)
		for wait := time.Second; wait < 8*time.Second; wait += 500 * time.Millisecond {
			key := fmt.Sprint("k", wait)
			Do(t, c, "SADD", key, "m")
			Do(t, c, "PEXPIRE", key, 50)
			time.Sleep(100 * time.Millisecond)
			if !commits(t, c, key, func() { time.Sleep(wait) }, "SADD", key, "new") {
				t.Errorf("a transaction is aborted %v after the expiry", wait)
			}
		}
	})
}

// The restarts change the coordinator, which forgets the tickets of missing keys.
func TestWatchOutlastsARestartOfEveryOtherNode(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		watcher := connect(0)
		restartOthers := func() {
			for _, m := range w.All[1:] {
				m.Stop()
				m.Up()
				w.AwaitSettled(w.All[0])
			}
		}
		cameAndWent := func() {
			Do(t, watcher, "SET", "{k}", "v", "PX", 50)
			time.Sleep(15 * time.Second)
			restartOthers()
		}
		if commits(t, watcher, "{k}", cameAndWent, "SET", "{k}result", 1) {
			t.Error("a write before the restarts is missed")
		}
		Do(t, watcher, "SET", "{k}", "v")
		if !commits(t, watcher, "{k}", restartOthers, "SET", "{k}result", 1) {
			t.Error("the restarts count as a write to a key that exists")
		}
	})
}

func TestWatchIgnoresTheConsumersOfAStream(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		writer, consumer := connect(0), connect(1)
		Do(t, writer, "XADD", "orders", "1-0", "state", "new")
		consume := func() {
			Do(t, consumer, "XGROUP", "CREATE", "orders", "mail", 0)
			Do(t, consumer, "XREADGROUP", "GROUP", "mail", "w1", "STREAMS", "orders", ">")
			Want(t, consumer, 1, "XACK", "orders", "mail", "1-0")
		}
		if !commits(t, writer, "orders", consume, "XADD", "orders", "2-0", "state", "paid") {
			t.Error("a consumer has aborted the transaction")
		}
	})
}
