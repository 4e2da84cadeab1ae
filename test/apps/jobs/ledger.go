//go:build unix

package jobs

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"shoal/test/apps/drivers"
)

// ledger counts what producers and workers have reported. It is safe for concurrent use.
type ledger struct {
	jobs   []Job
	repeat bool // the producers go through the jobs again and again

	mu       sync.Mutex
	counts   []counts       // by job, from 0
	errors   map[string]int // by text
	progress int            // calls that were not errors
}

type counts struct{ added, failed, done int }

const maxErrorKinds = 10

func newLedger(jobs []Job, repeat bool) *ledger {
	return &ledger{jobs: jobs, repeat: repeat, counts: make([]counts, len(jobs)), errors: map[string]int{}}
}

func (l *ledger) record(c drivers.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if text := l.errorOf(c); text != "" {
		if l.errors[text] == 0 && len(l.errors) >= maxErrorKinds {
			text = "other errors"
		}
		l.errors[text]++
		return
	}
	for len(l.counts) < c.Job {
		l.counts = append(l.counts, counts{})
	}
	switch job := &l.counts[c.Job-1]; c.Op {
	case drivers.Add:
		job.added++
	case drivers.Fail:
		job.failed++
	case drivers.Claim:
		job.done++
	}
	l.progress++
}

// errorOf describes a call unless it has added, failed or run a job of the plan.
func (l *ledger) errorOf(c drivers.Call) string {
	switch {
	case c.Broken:
		return fmt.Sprintf("%s: the connection broke", c.Op)
	case c.Error != "" || c.Op != drivers.Add && c.Op != drivers.Fail && c.Op != drivers.Claim:
		return fmt.Sprintf("%s: %s", c.Op, c.Error)
	case c.Job < 1:
		return "a job has lost its payload"
	case c.Job > len(l.jobs) && !l.repeat:
		return fmt.Sprintf("%s: job %d is not in the plan", c.Op, c.Job)
	}
	return ""
}

// state returns a number that grows with each step of a job, and whether a job that was added has yet to run.
func (l *ledger) state() (progress int, waiting bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.progress, slices.ContainsFunc(l.counts, func(c counts) bool { return c.added > 0 && c.done == 0 })
}

// jobsWhere returns an error that names the jobs that meet a condition, or nil if there are none.
func (l *ledger) jobsWhere(what string, condition func(c counts, planned Job) bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var ids []int
	for i, c := range l.counts {
		if condition(c, l.jobs[i%len(l.jobs)]) {
			ids = append(ids, i+1)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return fmt.Errorf("%d jobs %s, such as %v", len(ids), what, ids[:min(len(ids), 5)])
}

// atLeastOnce returns an error unless every job was added and ran.
func (l *ledger) atLeastOnce() error {
	return errors.Join(
		l.jobsWhere("were not added", func(c counts, _ Job) bool { return c.added == 0 }),
		l.jobsWhere("were added but never finished", func(c counts, _ Job) bool { return c.added > 0 && c.done == 0 }))
}

// exactlyOnce returns an error unless there were no errors, and every job was added and ran as planned.
func (l *ledger) exactlyOnce() error {
	return errors.Join(l.atLeastOnce(),
		l.jobsWhere("ran twice", func(c counts, j Job) bool { return c.done > 1 || c.failed > j.Fails }),
		l.jobsWhere("skipped an attempt", func(c counts, j Job) bool { return c.done > 0 && c.failed < j.Fails }),
		l.clientErrors())
}

// clientErrors returns the errors that clients saw, or nil.
func (l *ledger) clientErrors() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var errs []error
	for _, text := range slices.Sorted(maps.Keys(l.errors)) {
		errs = append(errs, fmt.Errorf("%d times: %s", l.errors[text], text))
	}
	return errors.Join(errs...)
}
