package resp

import (
	"fmt"
	"strings"
	"time"
)

const (
	graphColumns = 80
	graphRows    = 4
	graphSteps   = "_o#" // a column ends in one of these, on top of bars
)

// latencyGraph is LATENCY GRAPH as Redis draws it: a column for each second that had such an event, and below it how
// long ago that was, to be read downwards.
func latencyGraph(event string, worst int64, samples []latencySample, now time.Time) string {
	least, most := samples[0].ms, samples[0].ms
	for _, x := range samples {
		least, most = min(least, x.ms), max(most, x.ms)
	}
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s - high %d ms, low %d ms (all time high %d ms)\n", event, most, least, worst)
	b.WriteString(strings.Repeat("-", graphColumns) + "\n")
	for at := 0; at < len(samples); at += graphColumns {
		if at > 0 {
			b.WriteByte('\n')
		}
		some := samples[at:min(at+graphColumns, len(samples))]
		for row := graphRows - 1; row >= 0; row-- {
			for _, x := range some {
				steps := int64(graphRows * len(graphSteps))
				height := min(steps-1, (x.ms-least)*steps/max(1, most-least)) - int64(row*len(graphSteps))
				switch {
				case height < 0:
					b.WriteByte(' ')
				case height < int64(len(graphSteps)):
					b.WriteByte(graphSteps[height])
				default:
					b.WriteByte('|')
				}
			}
			b.WriteByte('\n')
		}
		writeAges(b, some, now)
	}
	return b.String()
}

// writeAges writes the ages downwards, one under each column, below an empty line.
func writeAges(b *strings.Builder, samples []latencySample, now time.Time) {
	ages, longest := make([]string, len(samples)), 0
	for i, x := range samples {
		ages[i] = age(now.Unix() - x.unix)
		longest = max(longest, len(ages[i]))
	}
	b.WriteString(strings.Repeat(" ", len(samples)) + "\n")
	for row := range longest {
		for _, a := range ages {
			if row < len(a) {
				b.WriteByte(a[row])
			} else {
				b.WriteByte(' ')
			}
		}
		b.WriteByte('\n')
	}
}

func age(seconds int64) string {
	switch {
	case seconds < 60:
		return fmt.Sprintf("%ds", seconds)
	case seconds < 3600:
		return fmt.Sprintf("%dm", seconds/60)
	case seconds < 24*3600:
		return fmt.Sprintf("%dh", seconds/3600)
	}
	return fmt.Sprintf("%dd", seconds/24/3600)
}
