package cluster

import (
	"flag"
	"strconv"

	"shoal/internal/node"
)

var threads = flag.String("threads", "1", "threads of each node, or mixed: 4, 1, 2 and 8 in turn")

// OneThread is for a test that pins the cluster below level 4, or that counts what each thread does by itself.
func OneThread(o *node.Options) { o.Threads = 1 }

// threadsOf returns the threads of the machine that a world makes after some others.
func threadsOf(earlier int) int {
	if n, err := strconv.Atoi(*threads); err == nil {
		return n
	}
	return []int{4, 1, 2, 8}[earlier%4]
}

func (w *World) MostThreads() (most int) {
	for _, m := range w.All {
		most = max(most, m.Opts.Threads)
	}
	return most
}

func WithThreads(n int) Change { return func(o *node.Options) { o.Threads = n } }

// MixedThreads gives n1, n2 and n3 different numbers of threads.
func MixedThreads(o *node.Options) { o.Threads = map[string]int{"n1": 4, "n2": 1, "n3": 8}[o.Name] }

func (m *Machine) RestartWithThreads(n int) {
	m.W.T.Helper()
	m.Stop()
	m.Opts.Threads = n
	m.Up()
}
