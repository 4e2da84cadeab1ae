package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

func TestNGoesFromThreeToFiveAndBack(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		nodes := w.ThreeOfMode(strong)
		c := nodes[0].Client()
		load := StartWriters(t, 2, nodes...)
		WantError(t, c, "ERR 5 replicas need 5 nodes, and the cluster has 3", "RING", "REPLICAS", 5)
		three := func(o *node.Options) { o.N = 3 }
		nodes = append(nodes, w.Machine("n4", Joining("n1"), Staged, three).Up())
		nodes = append(nodes, w.Machine("n5", Joining("n1"), Staged, three).Up())
		w.Together(10*time.Second, nodes...)
		plan := Do(t, c, "RING", "PLAN", "REPLICAS", 5).(string)
		if !strings.Contains(plan, "32 of 48 replicas move") ||
			!strings.Contains(plan, "N=3, R=2, W=2; after: N=5, R=3, W=3") {
			t.Error(plan)
		}
		resize := func(n int) {
			t.Helper()
			Want(t, c, "OK", "RING", "REPLICAS", n)
			w.AwaitSettled(nodes[0])
			replicas := 0
			for _, m := range nodes {
				st := m.Status()
				replicas += st.ReplicasInSync
				if st.N != n || st.R != n/2+1 || st.W != n/2+1 || st.Retired != 0 {
					t.Errorf("%s has N=%d, R=%d, W=%d and %d retired replicas", m.Name, st.N, st.R, st.W, st.Retired)
				}
			}
			if replicas != 16*n {
				t.Errorf("there are %d replicas with N=%d", replicas, n)
			}
			conn := c.Conn()
			defer conn.Close()
			conn.Del(Background, "w")
			if copies := conn.Wait(Background, 9, time.Second).Val(); copies != int64(n/2) && !strong {
				t.Errorf("WAIT returns %d with N=%d", copies, n)
			}
		}
		resize(5)

		load.Tries(100)
		nodes[3].Kill()
		nodes[4].Kill()
		time.Sleep(3 * time.Second) // three of five go on
		WantError(t, c, "ERR n4 does not answer", "RING", "REPLICAS", 3)
		nodes[3].Up() // with the N of the bootstrap among its settings
		nodes[4].Up()
		w.AwaitSettled(nodes[0])
		load.Tries(2)

		resize(3)
		load.End(nodes...)
		if strings.Contains(w.Logs.String(), "a setting differs") {
			t.Error("a node warns of different quorums, although all have the defaults")
		}
	})
}

func TestNIsNotChangedUnlessTheQuorumsSuitIt(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		w.Machine("n4", Joining("n1"), Staged, func(o *node.Options) { o.R, o.W = 2, 2 }).Up()
		time.Sleep(time.Second)
		c := n1.Client()
		WantError(t, c, "ERR the cluster has N=3 already", "RING", "REPLICAS", 3)
		WantError(t, c, `ERR the number of replicas "17" is not from 1 to 16`, "RING", "REPLICAS", 17)
		WantError(t, c, "ERR on n4, R=2 and W=2 would let a read of 4 replicas miss", "RING", "REPLICAS", 4)
		Want(t, n2.Client(), "OK", "CONFIG", "SET", "r", 1)
		WantError(t, c, "ERR on n2, R=1 and W=2 let a single replica answer", "RING", "REPLICAS", 2)
		Do(t, c, "RING", "CONFIG", "SET", "r", "majority", "w", "majority")
		if got := fmt.Sprint(n2.Client().ConfigGet(Background, "r").Val()); got != "map[r:majority]" {
			t.Errorf("CONFIG GET returns %s", got)
		}
		for n, warning := range map[int]string{2: "no failure of a node is tolerated", 1: "will have one copy"} {
			if plan := Do(t, c, "RING", "PLAN", "REPLICAS", n).(string); !strings.Contains(plan, warning) {
				t.Errorf("the plan for N=%d is: %s", n, plan)
			}
		}
		Want(t, c, "OK", "RING", "REPLICAS", 4)
	})
}

func TestNIsNotChangedBelowFeatureLevel4(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(func(o *node.Options) { o.FeatureLevel = ring.Level3 })
		WantError(t, n1.Client(), "ERR changing N needs feature level 4", "RING", "REPLICAS", 2)
	})
}

func TestACancelledChangeOfNIsReported(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.N = 1 })
		c := n1.Client()
		n3.Stop()
		time.Sleep(time.Second)
		if plan := Do(t, c, "RING", "PLAN", "FORGET", "n3").(string); !strings.Contains(plan, "DATA LOSS") {
			t.Errorf("the plan to forget the only replica is: %s", plan)
		}
		n3.Up()
		w.AwaitSettled(n1)
		Want(t, c, "OK", "RING", "REPLICAS", 3)
		Want(t, c, "OK", "RING", "CANCEL")
		time.Sleep(time.Minute)
		if status := Do(t, n2.Client(), "RING", "STATUS").(string); !strings.Contains(status, "RING COMMIT must") {
			t.Errorf("the status is: %s", status)
		}
		if plan := Do(t, c, "RING", "PLAN").(string); strings.Contains(plan, "\n0 of") {
			t.Errorf("the plan is: %s", plan)
		}
		Want(t, c, "OK", "RING", "COMMIT")
		w.AwaitSettled(n1)
		if status := Do(t, c, "RING", "STATUS").(string); strings.Contains(status, "RING COMMIT") {
			t.Errorf("the status after the commit is: %s", status)
		}
	})
}
