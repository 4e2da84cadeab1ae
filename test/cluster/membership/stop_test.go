package membership

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// A write that is on its way to a coordinator when that closes its connections could only end -UNCERTAIN.
func TestGracefulShutdownIsInvisibleToClientsOfOtherNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		w.Net.SetLatency(func(string, string) time.Duration { return 5 * time.Millisecond })
		var all sync.WaitGroup
		var over atomic.Bool
		for n := range 20 {
			c := n1.Client()
			all.Go(func() {
				time.Sleep(time.Duration(n) * time.Millisecond)
				for !over.Load() {
					if err := c.Set(Background, fmt.Sprint("key", n), "v", 0).Err(); err != nil {
						t.Error(err)
					}
				}
			})
		}
		time.Sleep(300 * time.Millisecond)
		n2.Stop()
		time.Sleep(100 * time.Millisecond)
		over.Store(true)
		all.Wait()
	})
}
