//go:build unix

package jobs

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// ledger counts what producers and workers have reported.
type ledger struct {
	jobs     []Job
	counts   []counts       // by job
	errors   map[string]int // by the start of the text
	finished int            // jobs that were done at least once
	progress int            // lines that were not errors
	partial  string         // an unfinished last line
}

type counts struct{ added, failed, done int }

const (
	maxErrorText  = 160
	maxErrorKinds = 10
)

func newLedger(jobs []Job) *ledger {
	return &ledger{jobs: jobs, counts: make([]counts, len(jobs)), errors: map[string]int{}}
}

// Write takes the next bytes of the ledger file.
func (l *ledger) Write(b []byte) (int, error) {
	lines := strings.Split(l.partial+string(b), "\n")
	l.partial = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		l.record(line)
	}
	return len(b), nil
}

func (l *ledger) record(line string) {
	event, rest, _ := strings.Cut(line, " ")
	id, err := strconv.Atoi(rest)
	if err != nil || id < 0 || id >= len(l.counts) {
		event = "error"
	}
	switch event {
	case "added":
		l.counts[id].added++
	case "failed":
		l.counts[id].failed++
	case "done":
		l.counts[id].done++
		if l.counts[id].done == 1 {
			l.finished++
		}
	default:
		text := line[:min(len(line), maxErrorText)]
		if l.errors[text] == 0 && len(l.errors) >= maxErrorKinds {
			text = "other errors"
		}
		l.errors[text]++
		return
	}
	l.progress++
}

// verdict returns an error unless there were no errors, and every job was added and ran as planned.
func (l *ledger) verdict() error {
	var notAdded, lost, twice, notRetried []int
	for id, c := range l.counts {
		failures := 0
		if l.jobs[id].Fails {
			failures = 1
		}
		switch {
		case c.added == 0:
			notAdded = append(notAdded, id)
		case c.done == 0:
			lost = append(lost, id)
		case c.done > 1 || c.failed > failures:
			twice = append(twice, id)
		case c.failed < failures:
			notRetried = append(notRetried, id)
		}
	}
	errs := []error{
		describe(notAdded, "were not added"), describe(lost, "were added but never finished"),
		describe(twice, "ran twice"), describe(notRetried, "skipped their first attempt"),
	}
	for _, text := range slices.Sorted(maps.Keys(l.errors)) {
		errs = append(errs, fmt.Errorf("%d times: %s", l.errors[text], text))
	}
	return errors.Join(errs...)
}

func describe(ids []int, what string) error {
	if len(ids) == 0 {
		return nil
	}
	return fmt.Errorf("%d jobs %s, such as %v", len(ids), what, ids[:min(len(ids), 5)])
}
