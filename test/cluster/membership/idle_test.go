package membership

import (
	"fmt"
	"sync"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// Idle nodes send few messages, and at the same moments, because the cost of an idle node is how often it wakes.
func TestIdleNodesAreQuiet(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const nodes, forS = 6, 30
		var names []string
		for i := range nodes {
			names = append(names, fmt.Sprintf("n%d", i+1))
		}
		var all []*Machine
		for _, name := range names {
			all = append(all, w.Machine(name, Bootstrapping(names...)))
			if err := all[len(all)-1].Start(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(37 * time.Millisecond) // nodes that start together have aligned heartbeats anyway
		}
		for _, m := range all {
			m.Ready(20 * time.Second)
		}
		w.Together(5*time.Second, all...)
		time.Sleep(time.Minute)

		var lock sync.Mutex
		said, moments := 0, map[string]bool{}
		w.Net.SetLatency(func(from, _ string) time.Duration {
			lock.Lock()
			defer lock.Unlock()
			if from == all[0].IP {
				said++
				moments[fmt.Sprint(time.Now().UnixMilli()/5)] = true
			}
			return 200 * time.Microsecond
		})
		time.Sleep(forS * time.Second)
		lock.Lock()
		defer lock.Unlock()
		t.Logf("a node says %d things a second, at %d moments", said/forS, len(moments)/forS)
		if said > 8*(nodes-1)*forS*w.MostThreads() || len(moments) > 10*forS {
			t.Errorf("%d things in %d s, at %d moments", said, forS, len(moments))
		}
	})
}
