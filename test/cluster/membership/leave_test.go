package membership

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// A leaving node is unready for longer than two probes of the chart take, and does not wait for timers to drop its
// many small replicas.
func TestALeavingNodeTurnsUnreadyAndLeavesSoon(t *testing.T) {
	const probesTake, soon = 5 * time.Second, 15 * time.Second
	for name, writers := range map[string]int{"idle": 0, "with clients": 2} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(func(o *node.Options) { o.Partitions = 256 })
				n1.FillKeys(2000)
				n3.AwaitReadyz(10 * time.Second)
				load := StartWriters(t, writers, n1, n2)
				time.Sleep(time.Second)
				if plan := Do(t, n1.Client(), "RING", "PLAN", "LEAVE", "n3").(string); !strings.Contains(plan,
					"no failure of a node is tolerated") {
					t.Errorf("the plan does not warn: %s", plan)
				}
				Want(t, n3.Client(), "OK", "RING", "LEAVE", "n3")
				began := time.Now()
				if why := n3.Life.Node.NotReady(); !strings.Contains(why, "leaving") {
					t.Errorf("/readyz says %q", why)
				}
				WantError(t, n3.Client(), "CLUSTERDOWN the node is leaving", "RING", "SERVING")
				Want(t, n3.Client(), "0", "GET", "k0")
				select {
				case <-n3.Life.Node.Failed():
				case <-time.After(soon):
					t.Fatalf("it has not left: %s", Do(t, n1.Client(), "RING", "STATUS"))
				}
				if took := time.Since(began); took < probesTake {
					t.Errorf("it was unready for only %v", took)
				}
				load.Stop()
				load.Wg.Wait()
			})
		})
	}
}

func TestANodeIsReadyAgainWhenItsLeaveIsCancelled(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		_, _, n3 := w.Three()
		Want(t, n3.Client(), "OK", "RING", "LEAVE", "n3")
		Want(t, n3.Client(), "OK", "RING", "WEIGHT", "n3", 1)
		n3.AwaitReadyz(10 * time.Second)
	})
}

// The other nodes disconnect a node as soon as they know that it has left. A pop that it had forwarded would lose its
// reply, and so its job.
func TestALeavingNodeFinishesItsClientsCommands(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		n1, n2, n3 := w.Three()
		if strong {
			w.MakeStrong(1, n1, n2, n3)
		}
		w.Net.SetLatency(func(_, _ string) time.Duration { return 5 * time.Millisecond })
		var taken atomic.Int64
		var workers sync.WaitGroup
		for range 4 {
			c := n3.Client(Database(1), NoRetries)
			workers.Go(func() {
				var err error
				for err == nil || errors.Is(err, redis.Nil) {
					if err = c.BRPop(Background, time.Second, "jobs").Err(); err == nil {
						taken.Add(1)
					}
				}
				if strings.HasPrefix(err.Error(), "UNCERTAIN") {
					t.Errorf("a worker gets %v", err)
				}
			})
		}
		Want(t, n1.Client(), "OK", "RING", "LEAVE", "n3")
		producer, pushed := n1.Client(Database(1)), int64(0)
		for len(n3.Life.Node.Failed()) == 0 {
			Do(t, producer, "LPUSH", "jobs", pushed, pushed+1)
			pushed += 2
		}
		n3.EndsWith(node.ErrLeft)
		workers.Wait()
		Want(t, producer, pushed-taken.Load(), "LLEN", "jobs")
	})
}
