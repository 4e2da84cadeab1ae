package stats

import "strconv"

// threadMetrics describe the node's executors.
var threadMetrics = []metric{
	{"cpu", "threads", gauge, "Threads that execute commands: see --threads.",
		func(s *Status) any { return len(s.ThreadLoads) }},
	{"cpu", "thread_*.operations", counter, "Operations of this node's clients on the keys of a thread.",
		perThread(func(t ThreadLoad) float64 { return float64(t.Operations) })},
	{"cpu", "thread_*.dataset", size, "Size of the keys and values of a thread.",
		perThread(func(t ThreadLoad) float64 { return float64(t.DataBytes) })},
}

func perThread(value func(ThreadLoad) float64) func(*Status) any {
	return func(s *Status) any {
		list := make(series, len(s.ThreadLoads))
		for i, t := range s.ThreadLoads {
			list[i].of, list[i].value = strconv.Itoa(i), value(t)
		}
		return list
	}
}
