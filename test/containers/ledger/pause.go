package main

import (
	"fmt"
	"strings"
	"time"
)

// judgePauses fails if the writer's password was refused in a period, or if it went without an acknowledgement for
// longer than the limit.
func judgePauses(entries []entry, from, to time.Time, limit time.Duration) (summary string, err error) {
	var longest time.Duration
	var failures []string
	last, acknowledged := from, 0
	for _, e := range entries {
		switch {
		case e.At.Before(from):
		case strings.Contains(e.Error, "WRONGPASS") || strings.Contains(e.Error, "NOAUTH"):
			return "", fmt.Errorf("the password was refused at %s: %s", e.At.Format(time.TimeOnly), e.Error)
		case e.Outcome == unknown:
			failures = append(failures, e.Error)
		default:
			longest = max(longest, e.At.Sub(last))
			last = e.At
			acknowledged++
		}
	}
	longest = max(longest, to.Sub(last))
	summary = fmt.Sprintf("%d writes, %d failed, longest pause %.1f s", acknowledged, len(failures), longest.Seconds())
	if len(failures) > 0 {
		summary += fmt.Sprintf(" (last error: %s)", failures[len(failures)-1])
	}
	if acknowledged == 0 || longest > limit {
		return "", fmt.Errorf("the writer was not served: %s", summary)
	}
	return summary, nil
}
