package main

import "testing"

func TestAutoGivesEachThreadAProcessor(t *testing.T) {
	for processors, want := range map[int]int{1: 1, 2: 2, 3: 2, 8: 8, 12: 8, 96: 16} {
		if got := autoThreads(processors); got != want {
			t.Errorf("%d processors get %d threads, want %d", processors, got, want)
		}
	}
}

func TestThreadsArePowersOfTwo(t *testing.T) {
	for text, valid := range map[string]bool{"1": true, "16": true, "auto": true, "0": false, "3": false, "32": false} {
		if err := (threadsFlag{new(int)}).Set(text); (err == nil) != valid {
			t.Errorf("--threads %s: %v", text, err)
		}
	}
}
