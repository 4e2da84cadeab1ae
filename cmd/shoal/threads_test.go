package main

import (
	"io"
	"slices"
	"strconv"
	"testing"

	"shoal/resp"
)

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

func TestDevNodesTakeTheNumbersOfThreadsInTurn(t *testing.T) {
	f := devFlags{nodes: 3, port: 7001}
	if err := (threadListFlag{&f.threads}).Set("4,1"); err != nil {
		t.Fatal(err)
	}
	var got []int
	for _, n := range newDevCluster(f, nil, io.Discard, io.Discard).nodes {
		got = append(got, n.options.Threads)
		if want := (resp.InfoField{Name: "threads", Value: strconv.Itoa(n.options.Threads)}); !slices.Contains(
			n.options.Shown, want) {
			t.Errorf("CONFIG GET lacks %v", want)
		}
	}
	if !slices.Equal(got, []int{4, 1, 4}) {
		t.Errorf("the nodes have %v threads", got)
	}
}
