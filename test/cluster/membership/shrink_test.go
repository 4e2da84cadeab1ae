package membership

import (
	"sync"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// With R=1 one of four nodes may leave. Two commands that come together both see four.
func TestConcurrentLeavesRespectMinimumClusterSize(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		readOne := func(o *node.Options) { o.R, o.W = 1, 3 }
		n1, n2, n3 := w.Three(readOne)
		n4 := w.Machine("n4", readOne, Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2, n3, n4)
		var typed sync.WaitGroup
		var errs [2]error
		for i, name := range []string{"n3", "n4"} {
			c := n1.Client()
			typed.Go(func() { errs[i] = c.Do(Background, "RING", "LEAVE", name).Err() })
		}
		typed.Wait()
		if (errs[0] == nil) == (errs[1] == nil) {
			t.Errorf("exactly one is to be refused: %v", errs)
		}
	})
}
