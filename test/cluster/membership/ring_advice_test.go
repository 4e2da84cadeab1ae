package membership

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestAChangeThatFailsWithoutAMajorityNeverTakesEffect(t *testing.T) {
	for wait, outcome := range map[time.Duration]string{0: "it was withdrawn", 10 * time.Second: "nothing is pending"} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, n3 := w.Three()
			w.AwaitSettled(n1)
			epoch := n1.Status().Epoch
			w.Net.Isolate(n2.IP)
			w.Net.Isolate(n3.IP)
			time.Sleep(wait)
			WantError(t, n1.Client(Patient), "ERR the members have not agreed to the change, and "+outcome,
				"RING", "WEIGHT", "n3", 2)
			w.Net.HealAll()
			time.Sleep(10 * time.Second)
			w.Together(time.Second, n1, n2, n3)
			if now := n1.Status().Epoch; now != epoch {
				t.Errorf("the epoch has gone from %d to %d", epoch, now)
			}
			Want(t, n1.Client(), "OK", "RING", "ZONE", "n2", "a")
			WantText(t, n1.Client(), "n3    up           1 ", "RING", "STATUS")
		})
	}
}

func TestAChangeThatCannotBeWithdrawnIsReported(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(200*time.Millisecond, TwoSites)
		w.AwaitSettled(x.All[0])
		c := x.All[0].Client(Patient)
		time.AfterFunc(250*time.Millisecond, func() { x.CutOff("us") }) // between the two phases
		WantError(t, c, "ERR the members have not agreed to the change yet, but it was too late",
			"RING", "ZONE", "n1", "a")
		WantText(t, c, "warning: n1 has proposed a change", "RING", "STATUS")
		w.Net.HealAll()
		time.Sleep(10 * time.Second)
		WantText(t, c, `"zone": "a"`, "RING", "STATUS", "JSON")
	})
}

func TestTheAdviceAfterALostMajorityWorks(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n3.Client(), "SET", "k", "v")
		time.Sleep(time.Second)
		w.Net.Isolate(n2.IP)
		w.Net.Isolate(n3.IP)
		time.Sleep(6 * time.Second)
		again := w.Machine("n4", Joining("n1"))
		again.Opts.Name = "n3"
		if err := again.Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if why := again.Life.Node.NotReady(); why == "" || strings.Contains(why, "ring force") {
			t.Errorf("while the others may be starting, the new node says: %s", why)
		}
		time.Sleep(10 * time.Second)
		if why := again.Life.Node.NotReady(); !strings.Contains(why, `"shoal ring force n2 n3"`) {
			t.Errorf("the new node says: %s", why)
		}
		again.Stop()
		Do(t, n1.Client(Patient), "RING", "FORCE", "n2", "n3")
		<-n1.Life.Node.Failed()
		n1.Stop()
		n1.Up()
		n2.Stop()
		w.Net.HealAll()
		cause := <-n3.Life.Node.Failed()
		if !strings.Contains(cause.Error(), "shoal serve --isolated --restored --dir /data") {
			t.Errorf("the node that was forced out says: %v", cause)
		}
		n3.Stop()
		n3.Opts.Isolated, n3.Opts.Restored = true, true
		n3.Up()
		time.Sleep(3 * time.Second)
		Want(t, n3.Client(), "v", "GET", "k")
	})
}

func TestANodeThatHasJustFallenSilentIsNotReplacedWithoutTheFlag(t *testing.T) {
	for _, wait := range []time.Duration{0, 3 * time.Second} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, _, n3 := w.Three()
			w.Machine("n4", Joining("n1"), Staged).Up()
			time.Sleep(time.Second)
			w.Net.Isolate(n3.IP)
			time.Sleep(wait)
			WantError(t, n1.Client(Patient), "ERR n3 may only be behind a network", "RING", "REPLACE", "n3", "n4")
		})
	}
}

func TestTheStatusAsksForACommitAfterACancelledForget(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		w.Machine("n4", Joining("n1"), Staged).Up()
		n3.Stop()
		time.Sleep(time.Second)
		c := n1.Client()
		Want(t, c, "OK", "RING", "FORGET", "n3")
		Want(t, c, "OK", "RING", "CANCEL")
		WantText(t, c, "RING COMMIT must resume the cancelled moves", "RING", "STATUS")
		Want(t, c, "OK", "RING", "COMMIT")
		w.AwaitSettled(n1)
	})
}

func TestTheStatusWarnsOfQuorumsThatNeedNotMeet(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(func(o *node.Options) { o.R = 1 })
		WantText(t, n1.Client(), "warning: with R=1, W=2 and 3 replicas, a read may miss", "RING", "STATUS")
	})
}

func TestTheStatusOfAShrinkThatWaitsForAFullDisk(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		w.FillUp(n3)
		c := n1.Client()
		Want(t, c, "OK", "RING", "REPLICAS", 1)
		status := Do(t, c, "RING", "STATUS").(string)
		if !strings.Contains(status, "stop the full node and run") || strings.Contains(status, "a read may miss") {
			t.Error(status)
		}
		n3.Stop()
		time.Sleep(time.Second)
		Want(t, c, "OK", "RING", "FORGET", "n3")
		w.AwaitSettled(n1)
	})
}

func TestTheStatusWarnsOfOtherNodesQuorums(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n2.Client(), "CONFIG", "SET", "w", 1)
		WantText(t, n1.Client(), "warning: with R=2, W=1 (on n2) and 3 replicas", "RING", "STATUS")
		Do(t, n2.Client(), "CONFIG", "SET", "r", 3)
		Do(t, n3.Client(), "CONFIG", "SET", "r", 1, "w", 3)
		WantText(t, n1.Client(), "warning: with R=1 (on n3), W=1 (on n2) and 3 replicas", "RING", "STATUS")
	})
}

func TestTheProgressCountsStrongDatabasesWithoutAMajority(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := w.ThreeStandalone()
		nodes[1].Stop()
		nodes[2].Stop()
		time.Sleep(6 * time.Second)
		WantText(t, nodes[0].Client(), "databases_without_majority:16", "RING", "PROGRESS")
	})
}

// The two that return may have lost writes that only the third still has, so they serve nothing without the operator.
func TestTheAdviceAfterAPowerFailureWorks(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n1.FillKeys(20)
		time.Sleep(3 * time.Second)
		PowerCut(0, n1, n2, n3)
		n1.Up()
		n2.Up()
		time.Sleep(10 * time.Second)
		c := n1.Client(NoRetries)
		WantError(t, c, "NOREPLICAS", "SET", "k1", "new")
		WantText(t, c, "run shoal ring forget n3 --switched-off", "RING", "STATUS")
		Want(t, c, "OK", "RING", "FORGET", "n3", "SWITCHED-OFF")
		w.AwaitSettled(n1)
		Want(t, c, "OK", "SET", "k1", "new")
		Want(t, c, 20, "DBSIZE")
	})
}
