//go:build unix

package sites

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"shoal/internal/sleep"
	"shoal/test/apps/drivers"
)

const (
	queueDatabase = 1 // BullMQ's scripts use keys of several slots
	jobPause      = time.Second
	drainWithin   = time.Minute
)

// queue is BullMQ, with a producer and a worker at every node.
type queue struct {
	process *drivers.Process

	mu    sync.Mutex
	calls []drivers.Call
}

func (q *queue) start(ctx context.Context, c Config) (err error) {
	config := drivers.Config{
		Producers: 1, Workers: 1, PauseMs: jobPause.Milliseconds(),
		Plan: []drivers.Job{{ID: 1, Bytes: 100}}, Repeat: true, Resilient: true,
	}
	for _, n := range c.Nodes {
		config.URLs = append(config.URLs, drivers.URL(n.Addr, queueDatabase))
	}
	q.process, err = drivers.Start(ctx, c.Dir, drivers.BullMQ, config, q.record)
	return err
}

func (q *queue) record(c drivers.Call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.calls = append(q.calls, c)
}

// stop stops the producers, and gives the workers time to run the remaining jobs.
func (q *queue) stop(ctx context.Context) error {
	defer q.process.Kill()
	q.process.StopProducers()
	select {
	case <-q.process.Stopped():
	case <-q.process.Exited():
		return q.process.Wait()
	case <-time.After(drainWithin):
		return fmt.Errorf("BullMQ's producers still wait after %v; see %s", drainWithin, q.process.Log)
	}
	deadline := time.Now().Add(drainWithin)
	for len(q.waiting()) > 0 && time.Now().Before(deadline) {
		if !sleep.For(ctx, time.Second) {
			return context.Cause(ctx)
		}
	}
	return nil
}

func succeeded(c drivers.Call, op drivers.Op) bool { return c.Op == op && c.Error == "" && !c.Broken }

// waiting returns the addition of each acknowledged job that has not run.
func (q *queue) waiting() map[int]drivers.Call {
	q.mu.Lock()
	defer q.mu.Unlock()
	added := map[int]drivers.Call{}
	for _, c := range q.calls {
		if succeeded(c, drivers.Add) {
			added[c.Job] = c
		}
	}
	for _, c := range q.calls {
		if succeeded(c, drivers.Claim) {
			delete(added, c.Job)
		}
	}
	return added
}

// judge must follow stop.
func (q *queue) judge(nodes []Node, report *Report) {
	lost := q.waiting()
	for _, job := range slices.Sorted(maps.Keys(lost)) {
		c := lost[job]
		report.violate(lostJob, "job %d, acknowledged by node %d at %s", job, c.Node+1, clock(time.UnixMilli(c.To)))
	}
	ran := map[int]bool{}
	for _, site := range sitesOf(nodes) {
		var added, runs, reruns, failures int
		for _, c := range q.calls {
			switch {
			case nodes[c.Node].Site != site || c.Op == drivers.Complaint:
			case succeeded(c, drivers.Add):
				added++
			case succeeded(c, drivers.Claim) && ran[c.Job]:
				reruns++
			case succeeded(c, drivers.Claim):
				ran[c.Job] = true
				runs++
			default:
				failures++
			}
		}
		report.note("BullMQ in %s: %d jobs added, %d run, %d run again, %d failed calls",
			site, added, runs, reruns, failures)
		if added == 0 || runs == 0 {
			report.violate(noProgress, "BullMQ in %s has added %d jobs and run %d", site, added, runs)
		}
	}
}
