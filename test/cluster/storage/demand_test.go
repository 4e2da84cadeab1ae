package storage

import (
	"testing"
	"time"

	. "shoal/test/cluster"
)

// One node coordinates all writes, and its peers only receive copies, as a new node does. The headers of those frames
// tell them that clients are active.
func TestRepairIsThrottledWhilePeerHasClients(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three()
		c := w.ClusterClient(w.All...)
		for _, load := range []struct {
			pause time.Duration
			mind  int
		}{{2 * time.Millisecond, 3}, {50 * time.Millisecond, 1}} {
			for end := time.Now().Add(2 * time.Second); time.Now().Before(end); time.Sleep(load.pause) {
				if err := c.Set(Background, "k", "v", 0).Err(); err != nil {
					t.Fatal(err)
				}
			}
			mind := 0
			for _, m := range w.All {
				if m.Status().RepairThrottled {
					mind++
				}
			}
			if mind != load.mind {
				t.Errorf("with a write every %v, %d nodes mind clients instead of %d", load.pause, mind, load.mind)
			}
		}
	})
}
