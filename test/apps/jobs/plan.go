//go:build unix

package jobs

import (
	"time"

	"shoal/test/apps/drivers"
)

// Job describes one job. Its ID is its index in Load.Jobs, plus one.
type Job struct {
	Delay time.Duration // from when it is added
	Burst bool          // it falls due at the same moment as all other such jobs
	Fails int           // so many attempts fail, and the library must retry it
	Bytes int           // of its payload, which the worker checks

	// Only BullMQ has these.
	Priority int
	Backoff  time.Duration // before each retry
}

const (
	smallPayload = 100
	largePayload = 300_000
	burstAfter   = 8 * time.Second // from the start of the producers
)

// Plain returns n small jobs that run at once.
func Plain(n int) []Job {
	jobs := make([]Job, n)
	for i := range jobs {
		jobs[i].Bytes = smallPayload
	}
	return jobs
}

// Mixed returns n jobs, of which 2 % are delayed, 2 % are retried and 1 % are large. The first 1,000 (at most a
// quarter) fall due together while the others are being added.
func Mixed(n int) []Job {
	jobs := Plain(n)
	for i := range jobs {
		switch j := &jobs[i]; {
		case i < min(1000, n/4):
			j.Burst = true
		case i%50 == 1:
			j.Delay = time.Second
		case i%50 == 2:
			j.Fails = 1
		case i%100 == 3:
			j.Bytes = largePayload
		}
	}
	return jobs
}

// prioritized returns n jobs, of which 10 % have a priority and 4 % are delayed, and one more that fails twice.
func prioritized(n int) []Job {
	jobs := Plain(n)
	for i := range jobs {
		if i%10 == 0 {
			jobs[i].Priority = 1 + i%7
		}
		if i%25 == 0 {
			jobs[i].Delay = 300 * time.Millisecond
		}
	}
	return append(jobs, Job{Fails: 2, Backoff: 100 * time.Millisecond})
}

// plan returns the jobs of producer process i of n.
func plan(jobs []Job, i, n int, start time.Time) (share []drivers.Job) {
	for ; i < len(jobs); i += n {
		j := jobs[i]
		planned := drivers.Job{
			ID: i + 1, Bytes: j.Bytes, Fails: j.Fails, DelayMs: j.Delay.Milliseconds(),
			Priority: j.Priority, BackoffMs: j.Backoff.Milliseconds(),
		}
		if j.Burst {
			planned.DueMs = start.Add(burstAfter).UnixMilli()
		}
		share = append(share, planned)
	}
	return share
}
