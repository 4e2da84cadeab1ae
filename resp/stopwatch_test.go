package resp

import (
	"testing"
	"time"
)

// A script is stopped for its own running time, and not because the machine was busy with something else.
func TestStopwatchExcludesTimeWithoutACPU(t *testing.T) {
	now := time.Unix(0, 0)
	s := NewStopwatch(now)
	now = now.Add(time.Minute)
	if ran := s.Ran(now); ran != maxStopwatchStep {
		t.Errorf("a minute without a look counts as %v", ran)
	}
	for range 1000 {
		now = now.Add(time.Millisecond)
		s.Ran(now)
	}
	if ran := s.Ran(now); ran != maxStopwatchStep+time.Second {
		t.Errorf("a second more, and it counts %v", ran)
	}
}
