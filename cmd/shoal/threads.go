package main

import (
	"errors"
	"math/bits"
	"runtime"
	"strconv"
	"strings"

	"shoal/ring"
)

// threadsFlag is the value of --threads.
type threadsFlag struct{ at *int }

func (f threadsFlag) Type() string { return "threads" }

func (f threadsFlag) String() string { return strconv.Itoa(max(1, *f.at)) }

func (f threadsFlag) Set(text string) error {
	if strings.EqualFold(text, "auto") {
		*f.at = autoThreads(runtime.GOMAXPROCS(0))
		return nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || !ring.ValidSpanCount(n) {
		return errors.New("want 1, 2, 4, 8, 16 or auto")
	}
	*f.at = n
	return nil
}

// threadListFlag is the value of --threads for a whole cluster. The nodes take the numbers in turn.
type threadListFlag struct{ at *[]int }

const threadListUsage = "`numbers` of threads, which the nodes take in turn: 1, 2, 4, 8, 16, auto, or a list like 4,1"

func (f threadListFlag) Type() string { return "threads" }

func (f threadListFlag) String() string {
	var numbers []string
	for _, n := range *f.at {
		numbers = append(numbers, strconv.Itoa(n))
	}
	return strings.Join(numbers, ",")
}

func (f threadListFlag) Set(text string) error {
	numbers := strings.Split(text, ",")
	list := make([]int, len(numbers))
	for i, number := range numbers {
		if err := (threadsFlag{&list[i]}).Set(number); err != nil {
			return err
		}
	}
	*f.at = list
	return nil
}

// autoThreads returns the largest valid number that does not exceed that of the processors.
func autoThreads(processors int) int {
	return min(1<<(bits.Len(uint(processors))-1), ring.MaxSpans)
}
