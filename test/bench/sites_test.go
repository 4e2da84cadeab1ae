//go:build linux

package main

import (
	"testing"
	"time"
)

func TestPercentile(t *testing.T) {
	var times []time.Duration
	for i := 300; i > 0; i-- {
		times = append(times, time.Duration(i))
	}
	for percent, want := range map[int]time.Duration{50: 150, 99: 297, 100: 300} {
		if got := percentile(times, percent); got != want {
			t.Errorf("percentile %d is %d, want %d", percent, got, want)
		}
	}
	if got := percentile(times[:1], 50); got != 300 {
		t.Errorf("the median of one time is %d, want 300", got)
	}
}
