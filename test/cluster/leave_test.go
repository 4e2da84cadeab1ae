package cluster

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
)

// A leaving node is unready for longer than two probes of the chart take, and does not wait for timers to drop its
// many small replicas.
func TestALeavingNodeTurnsUnreadyAndLeavesSoon(t *testing.T) {
	const probesTake, soon = 5 * time.Second, 15 * time.Second
	for name, writers := range map[string]int{"idle": 0, "with clients": 2} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three(func(o *node.Options) { o.Partitions = 256 })
				n1.fillKeys(2000)
				n3.awaitReadyz(10 * time.Second)
				load := startWriters(t, writers, n1, n2)
				time.Sleep(time.Second)
				if plan := do(t, n1.client(), "RING", "PLAN", "LEAVE", "n3").(string); !strings.Contains(plan,
					"no failure of a node is tolerated") {
					t.Errorf("the plan does not warn: %s", plan)
				}
				want(t, n3.client(), "OK", "RING", "LEAVE", "n3")
				began := time.Now()
				if why := n3.life.node.NotReady(); !strings.Contains(why, "leaving") {
					t.Errorf("/readyz says %q", why)
				}
				wantError(t, n3.client(), "CLUSTERDOWN the node is leaving", "RING", "SERVING")
				want(t, n3.client(), "0", "GET", "k0")
				select {
				case <-n3.life.node.Failed():
				case <-time.After(soon):
					t.Fatalf("it has not left: %s", do(t, n1.client(), "RING", "STATUS"))
				}
				if took := time.Since(began); took < probesTake {
					t.Errorf("it was unready for only %v", took)
				}
				load.stop()
				load.wg.Wait()
			})
		})
	}
}

func TestANodeIsReadyAgainWhenItsLeaveIsCancelled(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		_, _, n3 := w.three()
		want(t, n3.client(), "OK", "RING", "LEAVE", "n3")
		want(t, n3.client(), "OK", "RING", "WEIGHT", "n3", 1)
		n3.awaitReadyz(10 * time.Second)
	})
}
