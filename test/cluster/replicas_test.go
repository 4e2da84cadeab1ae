package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
)

func TestNGoesFromThreeToFiveAndBack(t *testing.T) {
	mergingAndStrong(t, func(t *testing.T, w *world, strong bool) {
		nodes := w.threeOfMode(strong)
		c := nodes[0].client()
		load := startWriters(t, 2, nodes...)
		wantError(t, c, "ERR 5 replicas need 5 nodes, and the cluster has 3", "RING", "REPLICAS", 5)
		three := func(o *node.Options) { o.N = 3 }
		nodes = append(nodes, w.machine("n4", joining("n1"), staged, three).up())
		nodes = append(nodes, w.machine("n5", joining("n1"), staged, three).up())
		w.together(10*time.Second, nodes...)
		plan := do(t, c, "RING", "PLAN", "REPLICAS", 5).(string)
		if !strings.Contains(plan, "32 of 48 replicas move") ||
			!strings.Contains(plan, "N=3, R=2, W=2; after: N=5, R=3, W=3") {
			t.Error(plan)
		}
		resize := func(n int) {
			t.Helper()
			want(t, c, "OK", "RING", "REPLICAS", n)
			w.awaitSettled(nodes[0])
			replicas := 0
			for _, m := range nodes {
				st := m.status()
				replicas += st.ReplicasInSync
				if st.N != n || st.R != n/2+1 || st.W != n/2+1 || st.Retired != 0 {
					t.Errorf("%s has N=%d, R=%d, W=%d and %d retired replicas", m.name, st.N, st.R, st.W, st.Retired)
				}
			}
			if replicas != 16*n {
				t.Errorf("there are %d replicas with N=%d", replicas, n)
			}
			conn := c.Conn()
			defer conn.Close()
			conn.Del(background, "w")
			if copies := conn.Wait(background, 9, time.Second).Val(); copies != int64(n/2) && !strong {
				t.Errorf("WAIT returns %d with N=%d", copies, n)
			}
		}
		resize(5)

		load.tries(100)
		nodes[3].kill()
		nodes[4].kill()
		time.Sleep(3 * time.Second) // three of five go on
		wantError(t, c, "ERR n4 does not answer", "RING", "REPLICAS", 3)
		nodes[3].up() // with the N of the bootstrap among its settings
		nodes[4].up()
		w.awaitSettled(nodes[0])
		load.tries(2)

		resize(3)
		load.end(nodes...)
	})
}

func TestNIsNotChangedUnlessTheQuorumsSuitIt(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		w.machine("n4", joining("n1"), staged, func(o *node.Options) { o.R, o.W = 2, 2 }).up()
		time.Sleep(time.Second)
		c := n1.client()
		wantError(t, c, "ERR the cluster has N=3 already", "RING", "REPLICAS", 3)
		wantError(t, c, `ERR the number of replicas "17" is not from 1 to 16`, "RING", "REPLICAS", 17)
		wantError(t, c, "ERR on n4, R=2 and W=2 would let a read of 4 replicas miss", "RING", "REPLICAS", 4)
		want(t, n2.client(), "OK", "CONFIG", "SET", "r", 1)
		wantError(t, c, "ERR on n2, R=1 and W=2 let a single replica answer", "RING", "REPLICAS", 2)
		do(t, c, "RING", "CONFIG", "SET", "r", "majority", "w", "majority")
		if got := fmt.Sprint(n2.client().ConfigGet(background, "r").Val()); got != "map[r:majority]" {
			t.Errorf("CONFIG GET returns %s", got)
		}
		for n, warning := range map[int]string{2: "no failure of a node is tolerated", 1: "will have one copy"} {
			if plan := do(t, c, "RING", "PLAN", "REPLICAS", n).(string); !strings.Contains(plan, warning) {
				t.Errorf("the plan for N=%d is: %s", n, plan)
			}
		}
		want(t, c, "OK", "RING", "REPLICAS", 4)
	})
}

func TestNIsNotChangedBelowFeatureLevel4(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(func(o *node.Options) { o.FeatureLevel = ring.Level3 })
		wantError(t, n1.client(), "ERR changing N needs feature level 4", "RING", "REPLICAS", 2)
	})
}

func TestACancelledChangeOfNIsReported(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.N = 1 })
		c := n1.client()
		n3.stop()
		time.Sleep(time.Second)
		if plan := do(t, c, "RING", "PLAN", "FORGET", "n3").(string); !strings.Contains(plan, "DATA LOSS") {
			t.Errorf("the plan to forget the only replica is: %s", plan)
		}
		n3.up()
		w.awaitSettled(n1)
		want(t, c, "OK", "RING", "REPLICAS", 3)
		want(t, c, "OK", "RING", "CANCEL")
		time.Sleep(time.Minute)
		if status := do(t, n2.client(), "RING", "STATUS").(string); !strings.Contains(status, "RING COMMIT must") {
			t.Errorf("the status is: %s", status)
		}
		if plan := do(t, c, "RING", "PLAN").(string); strings.Contains(plan, "\n0 of") {
			t.Errorf("the plan is: %s", plan)
		}
		want(t, c, "OK", "RING", "COMMIT")
		w.awaitSettled(n1)
		if status := do(t, c, "RING", "STATUS").(string); strings.Contains(status, "RING COMMIT") {
			t.Errorf("the status after the commit is: %s", status)
		}
	})
}
