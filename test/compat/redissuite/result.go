package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// result is the outcome of one unit, or the sum of several.
type result struct {
	passed  int
	failed  []string       // test names
	skipped map[string]int // by reason
	errors  []string       // outside of any test; each may have kept tests from running
	hung    string         // the test that was running when the suite's own timeout ended the run
	done    bool           // the unit ran to its end
}

func (r *result) ran() int { return r.passed + len(r.failed) }

func (r *result) skip(reason string, tests int) {
	if r.skipped == nil {
		r.skipped = map[string]int{}
	}
	r.skipped[reason] += tests
}

func (r *result) add(other result) {
	r.passed += other.passed
	r.failed = append(r.failed, other.failed...)
	for reason, tests := range other.skipped {
		r.skip(reason, tests)
	}
}

// String has the form of a heading of the page.
func (r *result) String() string {
	text, skipped := fmt.Sprintf("%d of %d", r.passed, r.ran()), 0
	for _, tests := range r.skipped {
		skipped += tests
	}
	if skipped > 0 {
		text += fmt.Sprintf(", %d skipped", skipped)
	}
	return text
}

// regressions says in which ways a result is worse than the page's.
func (r *result) regressions(want unit) (found []string) {
	for _, name := range r.failed {
		if !slices.Contains(want.failed, name) {
			found = append(found, "fails, and is not listed: "+name)
		}
	}
	for _, text := range r.errors {
		found = append(found, "error outside of a test: "+text)
	}
	if !r.done {
		found = append(found, "the unit did not run to its end")
	}
	if r.passed < want.passed {
		found = append(found, fmt.Sprintf("the page says %d of %d", want.passed, want.of))
	}
	return found
}

var (
	color      = regexp.MustCompile("\x1b\\[[0-9;]*m")
	failedTest = regexp.MustCompile(`^(.*) in tests/\S+\.tcl$`)
	// An excluded block is reported with a reason but no name; harness.tcl reports its tests.
	skippedTest = regexp.MustCompile(`^.+: (Tag: \S+ denied|Not supported [a-z ]+|large memory flag not provided)$`)
	hungTest    = regexp.MustCompile(`^sock\w+ => \(IN PROGRESS\) (.*)$`)
)

// readResult reads the output of runtest. That repeats the failures at its end, where they do not count again.
func readResult(output string) (r result) {
	for line := range strings.Lines(color.ReplaceAllString(output, "")) {
		line = strings.TrimRight(line, "\r\n")
		if m := hungTest.FindStringSubmatch(line); m != nil {
			r.hung = m[1]
		}
		switch kind, text, _ := strings.Cut(line, "]: "); kind {
		case "[ok":
			r.passed++
		case "[skip": // the runner skips by name only a test that hangs
			r.failed = append(r.failed, text)
		case "[ignore":
			if m := skippedTest.FindStringSubmatch(text); m != nil {
				r.skip(m[1], 1)
			}
		case "[err", "[exception":
			if m := failedTest.FindStringSubmatch(text); m != nil {
				r.failed = append(r.failed, m[1])
			} else {
				r.errors = append(r.errors, text)
			}
		case "[1/1 done":
			r.done = true
		}
	}
	return r
}
