package membership

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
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
// reply, and so its job. Nodes that leave together may complete each other's proposals. The pops of a long queue are
// replicated as deltas, whose predecessors a retired replica lacks.
func TestALeavingNodeFinishesItsClientsCommands(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		all := w.Five()
		w.AwaitSettled(all[0])
		if strong {
			w.MakeStrong(1, all...)
		}
		producer, pushed := all[0].Client(Database(1)), int64(0)
		queues := []string{"short", "long:a", "long:b", "long:c"}
		for _, queue := range queues[1:] {
			Check(t, producer.LPush(Background, queue, slices.Repeat([]string{"job"}, 2000)).Err())
			pushed += 2000
		}
		w.Net.SetLatency(func(_, _ string) time.Duration { return 40 * time.Millisecond })
		var taken atomic.Int64
		var workers sync.WaitGroup
		leaving := all[2:]
		for _, m := range leaving {
			c := m.Client(Database(1), NoRetries)
			for _, queue := range queues {
				workers.Go(func() { taken.Add(popUntilRefused(t, c, queue)) })
			}
			Want(t, all[0].Client(), "OK", "RING", "LEAVE", m.Name)
		}
		stays := func(m *Machine) bool { return len(m.Life.Node.Failed()) == 0 }
		for ; slices.ContainsFunc(leaving, stays); pushed += 3 {
			Do(t, producer, "LPUSH", "short", 1, 2, 3)
		}
		for _, m := range leaving {
			m.EndsWith(node.ErrLeft)
		}
		workers.Wait()
		left := int64(0)
		for _, queue := range queues {
			left += Do(t, producer, "LLEN", queue).(int64)
		}
		if left+taken.Load() != pushed {
			t.Errorf("of %d jobs, %d are taken and %d are left", pushed, taken.Load(), left)
		}
	})
}

// popUntilRefused takes jobs until its node serves it no more, and returns how many it got.
func popUntilRefused(t *testing.T, c *redis.Client, queue string) (taken int64) {
	for {
		switch err := c.BRPop(Background, time.Second, queue).Err(); {
		case err == nil:
			taken++
		case redis.HasErrorPrefix(err, "UNCERTAIN"):
			t.Errorf("a worker gets %v", err)
			return taken
		case !errors.Is(err, redis.Nil):
			return taken
		}
	}
}

// A client that does not read its reply keeps the node in the state in which it turns clients away.
func TestANodeServesAgainWhenItsLeaveIsCancelledAtTheEnd(t *testing.T) {
	const leaving = "CLUSTERDOWN the node is leaving"
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		Do(t, n1.Client(), "SET", "large", RandomValue(8<<20))
		Want(t, n1.Client(), "OK", "RING", "LEAVE", "n3")
		time.Sleep(4 * time.Second)
		n3.Line().Send("GET large")
		w.Eventually(20*time.Second, "n3 turns clients away", func() string {
			if err := n3.Client(NoRetries).Get(Background, "k").Err(); !redis.HasErrorPrefix(err, leaving) {
				return fmt.Sprint("it answers ", err)
			}
			return ""
		})
		time.Sleep(time.Second)
		Want(t, n3.Client(), "OK", "RING", "WEIGHT", "n3", 1)
		n3.AwaitReadyz(10 * time.Second)
		Becomes(w, n3.Client(), "OK", "SET", "k", "v")
	})
}

// awaitDismissal removes a node, and returns when it has begun to turn its clients away.
func awaitDismissal(t *testing.T, m *Machine) {
	t.Helper()
	idle := m.Line()
	idle.Want("PING", "+PONG")
	Want(t, m.Client(), "OK", "RING", "LEAVE", m.Name)
	idle.Expect(time.Minute, "closed")
}

// The others may have decided its removal, and would then disconnect it in the middle of a command.
func TestALeavingNodeWithoutAMajorityKeepsRefusingClients(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		awaitDismissal(t, n3)
		w.Net.CutBoth(n3.IP, n1.IP)
		w.Net.CutBoth(n3.IP, n2.IP)
		time.Sleep(time.Minute)
		WantError(t, n3.Client(NoRetries), "CLUSTERDOWN the node is leaving", "GET", "k")
		w.Net.HealAll()
		n3.EndsWith(node.ErrLeft)
	})
}

// The cancellation comes before the node's proposal, competes with it, or follows its decision.
func TestACancellationInTheLastMomentHoldsOrFails(t *testing.T) {
	for delay := time.Duration(0); delay <= time.Second; delay += 100 * time.Millisecond {
		t.Run(delay.String(), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, _, n3 := w.Three()
				operator := n1.Line()
				w.Net.SetLatency(func(from, to string) time.Duration {
					if from == Inside || to == Inside {
						return 0
					}
					return 40 * time.Millisecond
				})
				awaitDismissal(t, n3)
				time.Sleep(delay)
				synctest.Wait()
				if n1.Status().Members == 2 {
					Want(t, n1.Client(), "OK", "RING", "CANCEL") // as on any settled ring
					return
				}
				reply := operator.Ask("RING CANCEL")
				if reply.Failed() {
					if !strings.Contains(reply.Text, "too late to keep n3") {
						t.Errorf("RING CANCEL answers %s", reply)
					}
					n3.EndsWith(node.ErrLeft)
					return
				}
				time.Sleep(10 * time.Second)
				if len(n3.Life.Node.Failed()) > 0 {
					t.Fatalf("RING CANCEL answers %s, but n3 exits", reply)
				}
				Want(t, n3.Client(NoRetries), "OK", "SET", "k", "v")
			})
		})
	}
}
