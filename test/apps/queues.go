//go:build unix

package apps

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// queue is the commands of a job queue.
type queue interface {
	// lists returns the keys of the waiting jobs and of those that workers have claimed.
	lists() (waiting, processing string)
	add(ctx context.Context, c *redis.Client, job int) (number string, err error)
	// claim moves a job to the processing list, or returns redis.Nil. It may block if asked to.
	claim(ctx context.Context, c *redis.Client, block bool) (job int, number string, err error)
	finish(ctx context.Context, c *redis.Client, job int, number string) error
	// jobOf returns the job that an element of the lists stands for.
	jobOf(ctx context.Context, c *redis.Client, element string) (int, error)
}

// queueApp runs the producers and workers of a queue. A producer never repeats a job after an error.
type queueApp struct {
	*env
	queue                      queue
	lastJob                    atomic.Int64
	stopProducers, stopWorkers func()
}

func (a *queueApp) start(ctx context.Context) error {
	a.stopProducers = a.spawn(ctx, func(node, _ int) time.Duration {
		c := call{op: opAdd, node: node, from: time.Now(), job: int(a.lastJob.Add(1))}
		c.number, c.err = a.queue.add(ctx, a.clients[node], c.job)
		a.record(c)
		return jitter(a.pause())
	})
	a.stopWorkers = a.spawn(ctx, func(node, client int) time.Duration { return a.work(ctx, node, client%2 == 0) })
	return nil
}

// work claims and finishes one job, and returns how long to wait before the next.
func (a *queueApp) work(ctx context.Context, node int, block bool) time.Duration {
	claim := call{op: opClaim, node: node, from: time.Now()}
	claim.job, claim.number, claim.err = a.queue.claim(ctx, a.clients[node], block)
	if errors.Is(claim.err, redis.Nil) {
		return jitter(a.pause())
	}
	a.record(claim)
	if claim.err != nil {
		return pauseOnError
	}
	for limit := time.Now().Add(patience); time.Now().Before(limit); {
		finish := call{op: opFinish, node: node, from: time.Now(), job: claim.job, number: claim.number}
		if finish.err = a.queue.finish(ctx, a.clients[node], claim.job, claim.number); finish.err == nil {
			break
		}
		a.record(finish)
		if !sleep.For(ctx, pauseOnError) {
			break
		}
	}
	return 0
}

func (a *queueApp) finish(ctx context.Context) (verdict, error) {
	c := a.clients[0]
	waiting, processing := a.queue.lists()
	a.stopProducers()
	drain(ctx, c, waiting)
	a.stopWorkers()
	left, err := storedJobs(func(element string) (int, error) { return a.queue.jobOf(ctx, c, element) },
		c.LRange(ctx, waiting, 0, -1), c.LRange(ctx, processing, 0, -1))
	if err != nil {
		return verdict{}, err
	}
	return queueOutcome{calls: a.sorted(), left: left}.judge(), nil
}

// storedJobs returns the jobs of all elements in the replies. It skips those whose payload no longer exists.
func storedJobs(jobOf func(element string) (int, error), replies ...*redis.StringSliceCmd) (jobs []int, _ error) {
	for _, reply := range replies {
		if err := reply.Err(); err != nil {
			return nil, fmt.Errorf("reading the stored jobs: %w", err)
		}
		for _, element := range reply.Val() {
			if job, err := jobOf(element); err == nil {
				jobs = append(jobs, job)
			} else if !errors.Is(err, redis.Nil) {
				return nil, err
			}
		}
	}
	return jobs, nil
}

// listQueue is a reliable queue of two lists, whose elements are the jobs.
type listQueue struct{ waiting, processing string }

func (q listQueue) lists() (waiting, processing string) { return q.waiting, q.processing }

func (q listQueue) add(ctx context.Context, c *redis.Client, job int) (string, error) {
	return "", c.LPush(ctx, q.waiting, job).Err()
}

func (q listQueue) claim(ctx context.Context, c *redis.Client, block bool) (job int, _ string, err error) {
	if block {
		job, err = c.BLMove(ctx, q.waiting, q.processing, "RIGHT", "LEFT", time.Second).Int()
	} else {
		job, err = c.LMove(ctx, q.waiting, q.processing, "RIGHT", "LEFT").Int()
	}
	return job, "", err
}

func (q listQueue) finish(ctx context.Context, c *redis.Client, job int, _ string) error {
	return c.LRem(ctx, q.processing, 1, job).Err()
}

func (listQueue) jobOf(_ context.Context, _ *redis.Client, element string) (int, error) {
	return strconv.Atoi(element)
}

// numberedQueue stores each job under a number from INCR. Its lists hold the numbers.
type numberedQueue struct{ tag string }

var (
	addNumbered = redis.NewScript(`local number = redis.call('incr', KEYS[4])
		redis.call('hset', KEYS[3], number, ARGV[1])
		redis.call('lpush', KEYS[1], number)
		return tostring(number)`)
	claimNumbered = redis.NewScript(`local number = redis.call('lmove', KEYS[1], KEYS[2], 'RIGHT', 'LEFT')
		return number and {tonumber(number), tonumber(redis.call('hget', KEYS[3], number) or ARGV[1])}`)
	finishNumbered = redis.NewScript(`redis.call('hdel', KEYS[3], ARGV[1])
		return redis.call('lrem', KEYS[2], 1, ARGV[1])`)
)

func (q numberedQueue) lists() (waiting, processing string) {
	return q.tag + "waiting", q.tag + "processing"
}

func (q numberedQueue) payloads() string { return q.tag + "payloads" }

func (q numberedQueue) keys() []string {
	waiting, processing := q.lists()
	return []string{waiting, processing, q.payloads(), q.tag + "counter"}
}

func (q numberedQueue) add(ctx context.Context, c *redis.Client, job int) (string, error) {
	return addNumbered.Run(ctx, c, q.keys(), job).Text()
}

func (q numberedQueue) claim(ctx context.Context, c *redis.Client, _ bool) (int, string, error) {
	reply, err := claimNumbered.Run(ctx, c, q.keys(), noJob).Int64Slice()
	if err != nil {
		return noJob, "", err
	}
	return int(reply[1]), strconv.FormatInt(reply[0], 10), nil
}

func (q numberedQueue) finish(ctx context.Context, c *redis.Client, _ int, number string) error {
	return finishNumbered.Run(ctx, c, q.keys(), number).Err()
}

func (q numberedQueue) jobOf(ctx context.Context, c *redis.Client, number string) (int, error) {
	return c.HGet(ctx, q.payloads(), number).Int()
}
