//go:build unix

package jobs

import (
	"fmt"
	"time"
)

// Job describes one job. Its ID is its index in Load.Jobs.
type Job struct {
	Delay time.Duration // from when it is added
	Burst bool          // it falls due at the same moment as all other such jobs
	Fails bool          // its first attempt fails, and the library must retry it
	Bytes int           // of its payload, which the worker checks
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
			j.Fails = true
		case i%100 == 3:
			j.Bytes = largePayload
		}
	}
	return jobs
}

// plan returns the PLAN file of producer process i of n.
func plan(jobs []Job, i, n int, start time.Time) (lines []byte) {
	for id := i; id < len(jobs); id += n {
		j, due, fails := jobs[id], int64(0), 0
		if j.Burst {
			due = start.Add(burstAfter).UnixMilli()
		}
		if j.Fails {
			fails = 1
		}
		lines = fmt.Appendf(lines, "%d %d %d %d %d\n", id, j.Delay.Milliseconds(), due, fails, j.Bytes)
	}
	return lines
}
