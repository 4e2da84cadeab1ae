package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

const (
	longQueues     = 36
	longQueueJobs  = 20_000 // far above causal.HeavyFrom
	poppersPerNode = 4
	jobPadding     = 80 // bytes
)

// plannedMoves are the changes that busyMoves makes, in this order. Each is a subcommand with its arguments.
var plannedMoves = []string{
	"ring replicas 2 --site us",
	"ring replicas 3 --site us",
	"ring leave us6",
	"site remove us",
}

// busyMoves makes planned changes to two sites while workers push to and pop from long queues. Nothing fails, so no
// command may either, and each job must be delivered once or still be queued.
func busyMoves(ctx context.Context, h *house) error {
	h.twoSites = true
	f, err := h.newFleet(ctx, nodesPerSite*len(siteNames), "--threads", h.threads)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	q := newJobLedger(h.some(longQueues))
	if err := q.fill(ctx, f.nodes[0].client); err != nil {
		return err
	}
	for _, change := range plannedMoves {
		if !strings.Contains(change, h.only) {
			continue
		}
		if err := f.moveBesideWorkers(ctx, q, change); err != nil {
			return err
		}
	}
	bad, err := q.audit(ctx, f.nodes[0].client)
	if err != nil {
		return err
	}
	f.verdict(fmt.Sprintf("each of %d jobs was delivered once or is queued", len(q.owed)), &bad)
	return ctx.Err()
}

// moveBesideWorkers makes one change, with workers at the nodes of the home site.
func (f *fleet) moveBesideWorkers(ctx context.Context, q *jobLedger, change string) error {
	if err := f.subcommand(ctx, "site", "status", "--wait", "--timeout", movedWithin.String()); err != nil {
		return err
	}
	load, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	for i := range nodesPerSite * poppersPerNode {
		all.Go(func() {
			for turn := i; load.Err() == nil; turn++ {
				q.turn(ctx, f.nodes[i%nodesPerSite].client, turn%q.queues)
				sleep.For(load, f.pause)
			}
		})
	}
	sleep.For(ctx, f.hold)
	from := time.Now()
	words := append(strings.Fields(change), "--wait", "--timeout", movedWithin.String())
	err := f.subcommand(ctx, words[0], words[1:]...)
	took := time.Since(from)
	stop()
	all.Wait()
	calls, slowest, failed := q.takeCalls()
	f.verdict(fmt.Sprintf("%s in %.1f s: %d commands without an error, the slowest in %.2f s",
		change, took.Seconds(), calls, slowest.Seconds()), &failed)
	return err
}

// jobLedger makes jobs, and accounts for them and for the commands that push and pop them.
type jobLedger struct {
	queues int

	mu      sync.Mutex
	made    int
	owed    map[string]int // by job: acknowledged pushes, less deliveries
	calls   int
	slowest time.Duration
	failed  findings
}

func newJobLedger(queues int) *jobLedger { return &jobLedger{queues: queues, owed: map[string]int{}} }

func longQueueKey(i int) string { return fmt.Sprint("queue:", i) }

func (l *jobLedger) newJob() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.made++
	return fmt.Sprintf("%0*d", jobPadding, l.made)
}

func (l *jobLedger) fill(ctx context.Context, c *redis.Client) error {
	const perPush = 500
	for queue := range l.queues {
		for range longQueueJobs / perPush {
			var batch []string
			for range perPush {
				job := l.newJob()
				l.owed[job]++
				batch = append(batch, job)
			}
			if err := c.RPush(ctx, longQueueKey(queue), batch).Err(); err != nil {
				return fmt.Errorf("filling the queues: %w", err)
			}
		}
	}
	return nil
}

// turn pushes a job and pops one.
func (l *jobLedger) turn(ctx context.Context, c *redis.Client, queue int) {
	job, from := l.newJob(), time.Now()
	err := c.RPush(ctx, longQueueKey(queue), job).Err()
	l.record("RPUSH", job, 1, from, err)
	from = time.Now()
	job, err = c.LPop(ctx, longQueueKey(queue)).Result()
	l.record("LPOP", job, -1, from, err)
}

func (l *jobLedger) record(command, job string, change int, from time.Time, err error) {
	took := time.Since(from)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls++
	l.slowest = max(l.slowest, took)
	if err != nil {
		l.failed.add("%s at %s, after %.2f s: %v", command, from.Format("15:04:05.000"), took.Seconds(), err)
		return
	}
	l.owed[job] += change
}

// takeCalls returns what the commands have met since its last call.
func (l *jobLedger) takeCalls() (calls int, slowest time.Duration, failed findings) {
	calls, slowest, failed = l.calls, l.slowest, l.failed
	l.calls, l.slowest, l.failed = 0, 0, findings{}
	return calls, slowest, failed
}

// audit compares the queues with the jobs that were pushed and not delivered.
func (l *jobLedger) audit(ctx context.Context, c *redis.Client) (bad findings, err error) {
	for queue := range l.queues {
		left, err := c.LRange(ctx, longQueueKey(queue), 0, -1).Result()
		if err != nil {
			return bad, err
		}
		for _, job := range left {
			l.owed[job]--
		}
	}
	for job, owed := range l.owed {
		number := strings.TrimLeft(job, "0")
		if owed > 0 {
			bad.add("job %s is lost", number)
		} else if owed < 0 {
			bad.add("job %s is there or was delivered %d times more than it was acknowledged", number, -owed)
		}
	}
	return bad, nil
}
