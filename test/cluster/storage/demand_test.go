package storage

import (
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// One node coordinates all writes, and its peers only receive copies, as a new node does. The headers of those frames
// tell them that clients are active.
func TestRepairIsThrottledWhilePeerHasClients(t *testing.T) {
	const often, rarely = 2 * time.Millisecond, 50 * time.Millisecond
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := CoordinatorFirst(t, "k", n1, n2, n3)[0].Client()
		throttledDuringWrites(w, c, often) // the nodes notice the new rate
		if n := throttledDuringWrites(w, c, often); n != 3 {
			t.Errorf("at a high rate of writes, %d nodes throttle repair instead of 3", n)
		}

		// A node keeps the last header of each thread of a peer that has more threads. An idle thread sends its next
		// header with its next sync.
		mixed := slices.ContainsFunc(w.All, func(m *Machine) bool { return m.Opts.Threads != n1.Opts.Threads })
		nextSync := time.Now().Add(25 * time.Second)
		throttledDuringWrites(w, c, rarely)
		n := throttledDuringWrites(w, c, rarely)
		for mixed && n > 1 && time.Now().Before(nextSync) {
			n = throttledDuringWrites(w, c, rarely)
		}
		if n != 1 {
			t.Errorf("at a low rate of writes, %d nodes throttle repair instead of 1", n)
		}
	})
}

// throttledDuringWrites writes for a second, and counts the nodes that throttle repair at any time in it. One sample
// would not do, because a node without background work updates its rate limit only twice a second.
func throttledDuringWrites(w *World, c *redis.Client, pause time.Duration) int {
	throttled := map[*Machine]bool{}
	for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(pause) {
		Do(w.T, c, "SET", "k", "v")
		for _, m := range w.All {
			if m.Status().RepairThrottled {
				throttled[m] = true
			}
		}
	}
	return len(throttled)
}
