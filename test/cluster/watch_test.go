package cluster

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// inEachMode runs a test on merging database 0, merging database 1 and strong database 1.
func inEachMode(t *testing.T, test func(t *testing.T, w *world, connect func(node int) *redis.Client)) {
	for i, mode := range []string{"database 0", "database 1", "strong"} {
		t.Run(mode, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three()
				if mode == "strong" {
					w.makeStrong(1, n1, n2, n3)
				}
				test(t, w, func(node int) *redis.Client { return w.all[node%3].client(database(min(i, 1))) })
			})
		})
	}
}

// commits watches a key, calls between, and reports whether a transaction then runs the command.
func commits(t *testing.T, c *redis.Client, key string, between func(), command ...any) bool {
	t.Helper()
	err := c.Watch(background, func(tx *redis.Tx) error {
		between()
		_, err := tx.TxPipelined(background, func(p redis.Pipeliner) error {
			return p.Do(background, command...).Err()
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
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		producer := connect(0)
		for i := range 100 {
			do(t, producer, "ZADD", "jobs", 1000, fmt.Sprint("backlog", i))
		}
		w.delayMessages()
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
			do(t, producer, "ZADD", "jobs", 1, fmt.Sprint("urgent", i))
			time.Sleep(40 * time.Millisecond)
		}
		workers.Wait()
		if _, ok := claims.Load("urgent0"); !ok {
			t.Error("the first job was never claimed")
		}
	})
}

func claimJob(t *testing.T, c *redis.Client) (job string, ok bool) {
	err := c.Watch(background, func(tx *redis.Tx) error {
		time.Sleep(time.Duration(random()%10) * time.Millisecond)
		due := tx.ZRangeArgs(background, redis.ZRangeArgs{Key: "jobs", Start: 0, Stop: 1, ByScore: true}).Val()
		if len(due) == 0 {
			return redis.TxFailedErr
		}
		job = due[0]
		time.Sleep(time.Duration(random()%10) * time.Millisecond)
		_, err := tx.TxPipelined(background, func(p redis.Pipeliner) error {
			return p.ZRem(background, "jobs", job).Err()
		})
		return err
	}, "jobs")
	if err != nil && !errors.Is(err, redis.TxFailedErr) {
		t.Error(err)
	}
	return job, err == nil
}

func TestWatchNoticesAKeyThatCameAndWent(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		watcher, other := connect(0), connect(1)
		for _, x := range []struct {
			commands [][]any
			commits  bool
		}{
			{[][]any{{"SET", "{k}", "v", "PX", 50}}, false},
			{[][]any{{"HSET", "{k}", "f", "v"}, {"DEL", "{k}"}}, false},
			{[][]any{{"SET", "{k}", "v"}, {"FLUSHDB"}}, false},
			{[][]any{{"SET", "{k}", "v"}, {"RENAME", "{k}", "{k}new"}}, false},
			{[][]any{{"SET", "{k}other", "v", "PX", 50}, {"DEL", "{k}new"}, {"DEL", "{k}"}, {"FLUSHDB"}}, true},
		} {
			between := func() {
				for _, command := range x.commands {
					do(t, other, command...)
				}
				time.Sleep(15 * time.Second) // for garbage collection
			}
			if got := commits(t, watcher, "{k}", between, "SET", "{k}result", 1); got != x.commits {
				t.Errorf("after %v the transaction commits: %v", x.commands, got)
			}
		}
	})
}

// The restarts change the coordinator, which forgets the tickets of missing keys.
func TestWatchOutlastsARestartOfEveryOtherNode(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		watcher := connect(0)
		restartOthers := func() {
			for _, m := range w.all[1:] {
				m.stop()
				m.up()
				w.awaitSettled(w.all[0])
			}
		}
		cameAndWent := func() {
			do(t, watcher, "SET", "{k}", "v", "PX", 50)
			time.Sleep(15 * time.Second)
			restartOthers()
		}
		if commits(t, watcher, "{k}", cameAndWent, "SET", "{k}result", 1) {
			t.Error("a write before the restarts is missed")
		}
		do(t, watcher, "SET", "{k}", "v")
		if !commits(t, watcher, "{k}", restartOthers, "SET", "{k}result", 1) {
			t.Error("the restarts count as a write to a key that exists")
		}
	})
}

func TestWatchIgnoresTheConsumersOfAStream(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		writer, consumer := connect(0), connect(1)
		do(t, writer, "XADD", "orders", "1-0", "state", "new")
		consume := func() {
			do(t, consumer, "XGROUP", "CREATE", "orders", "mail", 0)
			do(t, consumer, "XREADGROUP", "GROUP", "mail", "w1", "STREAMS", "orders", ">")
			want(t, consumer, 1, "XACK", "orders", "mail", "1-0")
		}
		if !commits(t, writer, "orders", consume, "XADD", "orders", "2-0", "state", "paid") {
			t.Error("a consumer has aborted the transaction")
		}
	})
}
