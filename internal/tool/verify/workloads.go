package verify

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// Enough keys that every network partition separates the owners of some, and few enough that clients compete.
	counterCount, lockCount, queueCount = 16, 8, 8

	lockTTL  = 3 * time.Second
	lockHold = 50 * time.Millisecond

	takeShare = 0.9 // of the steps also take a job, so that jobs are waiting when a fault begins
	readBatch = 200 // commands in one pipeline
)

// writes sets a new key in every step.
type writes struct{ sets record[outcome] }

func writeKey(i int) string   { return "key:" + strconv.Itoa(i) }
func writeValue(i int) string { return "value " + strconv.Itoa(i) }

func (w *writes) step(c client) {
	i := w.sets.add(unknown)
	w.sets.set(i, outcomeOf(c.do("SET", writeKey(i), writeValue(i)).Err()))
}

func (w *writes) check(ctx context.Context, node redis.Cmdable) (result, error) {
	values, err := getAll(ctx, node, len(w.sets.entries), writeKey)
	return checkWrites(w.sets.entries, values), err
}

// getAll returns the values of those of the keys 0 to n-1 that exist.
func getAll(ctx context.Context, node redis.Cmdable, n int, key func(int) string) (map[int]string, error) {
	values := map[int]string{}
	for first := 0; first < n; first += readBatch {
		pipe := node.Pipeline()
		var replies []*redis.StringCmd
		for i := first; i < min(first+readBatch, n); i++ {
			replies = append(replies, pipe.Get(ctx, key(i)))
		}
		if _, err := pipe.Exec(ctx); err != nil && !errors.Is(err, redis.Nil) {
			return nil, err
		}
		for i, reply := range replies {
			if value, err := reply.Result(); err == nil {
				values[first+i] = value
			} else if !errors.Is(err, redis.Nil) {
				return nil, err
			}
		}
	}
	return values, nil
}

// counters increments a few shared keys.
type counters struct{ increments record[increment] }

func counterKey(i int) string { return "counter:" + strconv.Itoa(i) }

func (w *counters) step(c client) {
	counter := c.random.IntN(counterCount)
	reply, err := c.do("INCR", counterKey(counter)).Int64()
	w.increments.add(increment{counter: counter, outcome: outcomeOf(err), reply: reply})
}

func (w *counters) check(ctx context.Context, node redis.Cmdable) (result, error) {
	values, err := getAll(ctx, node, counterCount, counterKey)
	return checkCounters(w.increments.entries, values), err
}

// locks competes for a few locks, in the way that docs/transactions.md recommends.
type locks struct{ attempts record[lockAttempt] }

func lockKey(i int) string { return "lock:" + strconv.Itoa(i) }

func (w *locks) step(c client) {
	lock, token := c.random.IntN(lockCount), strconv.FormatUint(c.random.Uint64(), 36)
	a := lockAttempt{lock: lock, asked: time.Now()}
	err := c.do("SET", lockKey(lock), token, "NX", "PX", lockTTL.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) { // another client has the lock
		return
	}
	if a.outcome = outcomeOf(err); a.outcome == acknowledged {
		a.granted = time.Now()
		time.Sleep(lockHold)
		a.released = time.Now()
	}
	w.attempts.add(a)
	if a.outcome != refused {
		c.do("DELIFEQ", lockKey(lock), token) // if this fails, the lock expires
	}
}

func (w *locks) check(context.Context, redis.Cmdable) (result, error) {
	return checkLocks(w.attempts.entries), nil
}

// queues is Redis's reliable queue: a worker moves a job to a second list, and removes it there when it is done. So a
// job is in one of the lists until a worker has received it, even if a reply is lost.
type queues struct {
	pushes    record[outcome] // by job
	delivered record[string]
}

const queuePrefix = "{queue:"

func waitingKey(queue int) string { return fmt.Sprintf("%s%d}:waiting", queuePrefix, queue) }
func activeKey(queue int) string  { return fmt.Sprintf("%s%d}:active", queuePrefix, queue) }
func jobName(i int) string        { return "job:" + strconv.Itoa(i) }

func (w *queues) step(c client) {
	queue, i := c.random.IntN(queueCount), w.pushes.add(unknown)
	w.pushes.set(i, outcomeOf(c.do("LPUSH", waitingKey(queue), jobName(i)).Err()))
	if c.random.Float64() >= takeShare {
		return
	}
	if job, err := c.do("LMOVE", waitingKey(queue), activeKey(queue), "RIGHT", "LEFT").Text(); err == nil {
		w.delivered.add(job)
		c.do("LREM", activeKey(queue), 1, job) // if this fails, the job stays in the list
	}
}

func (w *queues) check(ctx context.Context, node redis.Cmdable) (result, error) {
	var left []string
	for queue := range queueCount {
		for _, key := range []string{waitingKey(queue), activeKey(queue)} {
			jobs, err := node.LRange(ctx, key, 0, -1).Result()
			if err != nil {
				return result{}, err
			}
			left = append(left, jobs...)
		}
	}
	return checkQueues(w.pushes.entries, w.delivered.entries, left), nil
}
