package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// wantText checks that the reply of a command contains a text.
func wantText(t *testing.T, c *redis.Client, text string, args ...any) {
	t.Helper()
	if got := fmt.Sprint(do(t, c, args...)); !strings.Contains(got, text) {
		t.Errorf("%v does not say %q:\n%s", args, text, got)
	}
}

// patient lets a client outwait an operator's command.
func patient(o *redis.Options) { o.ReadTimeout = time.Minute }

func TestAChangeThatFailsWithoutAMajorityNeverTakesEffect(t *testing.T) {
	for wait, outcome := range map[time.Duration]string{0: "it was withdrawn", 10 * time.Second: "nothing is pending"} {
		inBubble(t, func(t *testing.T, w *world) {
			n1, n2, n3 := w.three()
			w.awaitSettled(n1)
			epoch := n1.status().Epoch
			w.net.Isolate(n2.ip)
			w.net.Isolate(n3.ip)
			time.Sleep(wait)
			wantError(t, n1.client(patient), "ERR the members have not agreed to the change, and "+outcome,
				"RING", "WEIGHT", "n3", 2)
			w.net.HealAll()
			time.Sleep(10 * time.Second)
			w.together(time.Second, n1, n2, n3)
			if now := n1.status().Epoch; now != epoch {
				t.Errorf("the epoch has gone from %d to %d", epoch, now)
			}
			want(t, n1.client(), "OK", "RING", "ZONE", "n2", "a")
			wantText(t, n1.client(), "n3    up           1 ", "RING", "STATUS")
		})
	}
}

func TestAChangeThatCannotBeWithdrawnIsReported(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(200*time.Millisecond, twoSites)
		w.awaitSettled(x.all[0])
		c := x.all[0].client(patient)
		time.AfterFunc(250*time.Millisecond, func() { x.cutOff("us") }) // between the two phases
		wantError(t, c, "ERR the members have not agreed to the change yet, but it was too late",
			"RING", "ZONE", "n1", "a")
		wantText(t, c, "warning: n1 has proposed a change", "RING", "STATUS")
		w.net.HealAll()
		time.Sleep(10 * time.Second)
		wantText(t, c, `"zone": "a"`, "RING", "STATUS", "JSON")
	})
}

func TestTheAdviceAfterALostMajorityWorks(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n3.client(), "SET", "k", "v")
		time.Sleep(time.Second)
		w.net.Isolate(n2.ip)
		w.net.Isolate(n3.ip)
		time.Sleep(6 * time.Second)
		again := w.machine("n4", joining("n1"))
		again.opts.Name = "n3"
		if err := again.start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if why := again.life.node.NotReady(); !strings.Contains(why, `"shoal ring force n2 n3"`) {
			t.Errorf("the new node says: %s", why)
		}
		again.stop()
		do(t, n1.client(patient), "RING", "FORCE", "n2", "n3")
		<-n1.life.node.Failed()
		n1.stop()
		n1.up()
		n2.stop()
		w.net.HealAll()
		cause := <-n3.life.node.Failed()
		if !strings.Contains(cause.Error(), "shoal serve --isolated --restored --dir /data") {
			t.Errorf("the node that was forced out says: %v", cause)
		}
		n3.stop()
		n3.opts.Isolated, n3.opts.Restored = true, true
		n3.up()
		time.Sleep(3 * time.Second)
		want(t, n3.client(), "v", "GET", "k")
	})
}

func TestANodeThatHasJustFallenSilentIsNotReplacedWithoutTheFlag(t *testing.T) {
	for _, wait := range []time.Duration{0, 3 * time.Second} {
		inBubble(t, func(t *testing.T, w *world) {
			n1, _, n3 := w.three()
			w.machine("n4", joining("n1"), staged).up()
			time.Sleep(time.Second)
			w.net.Isolate(n3.ip)
			time.Sleep(wait)
			wantError(t, n1.client(patient), "ERR n3 may only be behind a network", "RING", "REPLACE", "n3", "n4")
		})
	}
}

func TestTheStatusAsksForACommitAfterACancelledForget(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, n3 := w.three()
		w.machine("n4", joining("n1"), staged).up()
		n3.stop()
		time.Sleep(time.Second)
		c := n1.client()
		want(t, c, "OK", "RING", "FORGET", "n3")
		want(t, c, "OK", "RING", "CANCEL")
		wantText(t, c, "RING COMMIT must resume the cancelled moves", "RING", "STATUS")
		want(t, c, "OK", "RING", "COMMIT")
		w.awaitSettled(n1)
	})
}

func TestTheStatusWarnsOfQuorumsThatNeedNotMeet(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(func(o *node.Options) { o.R = 1 })
		wantText(t, n1.client(), "warning: with R=1, W=2 and 3 replicas, a read may miss", "RING", "STATUS")
	})
}

func TestTheStatusWarnsOfOtherNodesQuorums(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n2.client(), "CONFIG", "SET", "w", 1)
		wantText(t, n1.client(), "warning: with R=2, W=1 (on n2) and 3 replicas", "RING", "STATUS")
		do(t, n2.client(), "CONFIG", "SET", "r", 3)
		do(t, n3.client(), "CONFIG", "SET", "r", 1, "w", 3)
		wantText(t, n1.client(), "warning: with R=1 (on n3), W=1 (on n2) and 3 replicas", "RING", "STATUS")
	})
}

func TestTheProgressCountsStrongDatabasesWithoutAMajority(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := w.threeStandalone()
		nodes[1].stop()
		nodes[2].stop()
		time.Sleep(6 * time.Second)
		wantText(t, nodes[0].client(), "databases_without_majority:16", "RING", "PROGRESS")
	})
}
