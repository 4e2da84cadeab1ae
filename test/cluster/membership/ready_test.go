package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// slowLinks makes a full sync take seconds.
func slowLinks(w *World) {
	w.Net.SetLatency(func(string, string) time.Duration { return 30 * time.Millisecond })
}

func TestARolloutWithEmptyDirectoriesLosesNoKey(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const keys = 20_000
		n1, n2, n3 := w.Three()
		n1.FillKeys(keys)
		slowLinks(w)
		for _, m := range []*Machine{n1, n2, n3} {
			m.RestartEmpty()
			if why := m.Life.Node.NotReady(); !strings.Contains(why, "16 of 16 replicas are still syncing") {
				t.Fatalf("the empty node %s says %q", m.Name, why)
			}
			m.AwaitReadyz(time.Minute)
			if own := m.Status().OwnKeys; own != keys {
				t.Fatalf("%s is ready with %d of %d keys", m.Name, own, keys)
			}
		}
		time.Sleep(3 * time.Second)
		if strings.Contains(w.Logs.String(), "DATA LOSS") {
			t.Fatal("a loss is reported")
		}
	})
}

func TestRestartedNodeIsReadyAfterCatchingUp(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		n2.Stop()
		n1.FillKeys(3000)
		slowLinks(w)
		n2.Up().AwaitReadyz(time.Minute)
		if own := n2.Status().OwnKeys; own != 3000 {
			t.Fatalf("n2 is ready with %d of 3000 keys", own)
		}
	})
}

func TestAnEmptyNodeIsNotReadyWhileAnOwnerIsUnreachable(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.Net.CutBoth(n1.IP, n3.IP)
		n1.Opts.Join, n1.Opts.Expect = []string{PeerAddr("n2")}, 0
		n1.RestartEmpty()
		time.Sleep(time.Minute)
		if why := n1.Life.Node.NotReady(); !strings.Contains(why, "n3 cannot be reached") {
			t.Fatalf("n1 says %q", why)
		}
		w.Net.HealAll()
		n1.AwaitReadyz(10 * time.Second)

		n2.Kill()
		n3.Kill()
		time.Sleep(10 * time.Second)
		if why := n1.Life.Node.NotReady(); why != "" {
			t.Fatalf("the failure of its peers made n1 unready: %s", why)
		}
	})
}

func TestClusterBecomesReadyAfterPowerLoss(t *testing.T) {
	for _, returning := range []int{3, 2} {
		t.Run(fmt.Sprint(returning, " of 3 nodes return"), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				n1.FillKeys(100)
				all := []*Machine{n1, n2, n3}
				PowerCut(0, all...)
				for _, m := range all[:returning] {
					m.Up()
				}
				for _, m := range all[:returning] {
					m.AwaitReadyz(10 * time.Second)
				}
			})
		})
	}
}

func TestLosingEveryCopyIsReported(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.Partitions = 1 }) // syncs one range at a time
		n1.FillKeys(20_000)
		slowLinks(w)
		for _, m := range []*Machine{n1, n2, n3} {
			m.RestartEmpty() // without waiting for /readyz
		}
		filled(w, time.Minute, n1, n2, n3)
		time.Sleep(2 * time.Second)
		if left := n1.Status().OwnKeys; left == 20_000 {
			t.Fatal("the rollout was too slow to lose anything")
		}
		if !strings.Contains(w.Logs.String(), "DATA LOSS") {
			t.Fatal("no log reports the loss")
		}
	})
}

func TestANodeIsNotReadyBeforeItReachesAWriteQuorum(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n1.FillKeys(100)
		n1.Stop()
		n2.Stop()
		n3.Stop()
		n1.Up()
		time.Sleep(time.Minute)
		if why := n1.Life.Node.NotReady(); !strings.Contains(why, "only 1 of 3 members can be reached") {
			t.Fatalf("alone, n1 says %q", why)
		}
		n2.Up()
		n1.AwaitReadyz(time.Minute)
		n2.AwaitReadyz(time.Minute)
	})
}

// The peers with lower IDs dial a node that returns, and may be anywhere in the pause between two attempts.
func TestARestartedNodeReadsTheWritesThatItHasMissed(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.Net.SetLatency(func(string, string) time.Duration { return 20 * time.Millisecond })
		for m, other := range map[*Machine]*Machine{n1: n2, n2: n3, n3: n1} {
			for down := 2 * time.Second; down < 2600*time.Millisecond; down += 100 * time.Millisecond {
				m.Stop()
				key := m.Name + down.String()
				if err := other.Client().Set(t.Context(), key, "new", 0).Err(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(down)
				if got, err := m.Up().Client().Get(t.Context(), key).Result(); got != "new" {
					t.Errorf("after %v, %s reads %q: %v", down, m.Name, got, err)
				}
				w.Together(20*time.Second, n1, n2, n3)
			}
		}
	})
}

// After a pod's restart, DNS may give its old address to one peer. A rollout must not stop the other one meanwhile.
func TestANodeWaitsForAPeerThatItReachesOnlyThroughAnother(t *testing.T) {
	for _, heals := range []bool{true, false} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, _ := w.Three()
			n2.Stop()
			w.Net.CutBoth(n1.IP, n2.IP)
			n2.Up()
			for range 300 {
				if n2.Life.Node.NotReady() == "" {
					t.Fatal("n2 is ready without a connection to n1")
				}
				time.Sleep(100 * time.Millisecond)
			}
			if why := n2.Life.Node.NotReady(); !strings.HasPrefix(why, "n1 is up, but not connected") {
				t.Errorf("n2 says: %s", why)
			}
			if heals {
				w.Net.HealAll()
				n2.AwaitReadyz(5 * time.Second)
			}
			n2.AwaitReadyz(20 * time.Second)
		})
	}
}
