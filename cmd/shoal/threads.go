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

// autoThreads returns the largest valid number that does not exceed that of the processors.
func autoThreads(processors int) int {
	return min(1<<(bits.Len(uint(processors))-1), ring.MaxSpans)
}
