package resp

import "time"

// maxStopwatchStep is the most that one interval between two readings counts. In a longer interval the script was not
// running.
const maxStopwatchStep = 4 * time.Millisecond

// Stopwatch measures how long a script has run, without the time that it waited for a CPU. The caller reads it
// periodically.
type Stopwatch struct {
	ran  time.Duration
	last time.Time
}

// NewStopwatch starts a Stopwatch.
func NewStopwatch(now time.Time) Stopwatch { return Stopwatch{last: now} }

// Ran returns the running time so far.
func (s *Stopwatch) Ran(now time.Time) time.Duration {
	s.ran, s.last = s.ran+min(now.Sub(s.last), maxStopwatchStep), now
	return s.ran
}
