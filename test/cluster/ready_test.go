package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// awaitReadyz waits as a rollout does: until /readyz would answer 200, and no longer.
func (m *machine) awaitReadyz(within time.Duration) {
	m.w.t.Helper()
	m.w.eventually(within, m.name+" is ready", m.life.node.NotReady)
}

// fillKeys writes the keys k0, k1 ... through a machine.
func (m *machine) fillKeys(keys int) {
	m.w.t.Helper()
	if _, err := m.client().Pipelined(background, func(p redis.Pipeliner) error {
		for i := range keys {
			p.Set(background, fmt.Sprint("k", i), i, 0)
		}
		return nil
	}); err != nil {
		m.w.t.Fatal(err)
	}
}

// restartEmpty replaces a node as Kubernetes does when it has no volume.
func (m *machine) restartEmpty() {
	m.w.t.Helper()
	m.stop()
	m.disk = vfs.NewCrashableMem()
	m.up()
}

// slowLinks makes a full sync take seconds.
func (w *world) slowLinks() {
	w.net.SetLatency(func(string, string) time.Duration { return 30 * time.Millisecond })
}

func TestARolloutWithEmptyDirectoriesLosesNoKey(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const keys = 20_000
		n1, n2, n3 := w.three()
		n1.fillKeys(keys)
		w.slowLinks()
		for _, m := range []*machine{n1, n2, n3} {
			m.restartEmpty()
			if why := m.life.node.NotReady(); !strings.Contains(why, "16 of 16 replicas are still syncing") {
				t.Fatalf("the empty node %s says %q", m.name, why)
			}
			m.awaitReadyz(time.Minute)
			if own := m.status().OwnKeys; own != keys {
				t.Fatalf("%s is ready with %d of %d keys", m.name, own, keys)
			}
		}
		time.Sleep(3 * time.Second)
		if strings.Contains(w.logs.String(), "DATA LOSS") {
			t.Fatal("a loss is reported")
		}
	})
}

func TestRestartedNodeIsReadyAfterCatchingUp(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		n2.stop()
		n1.fillKeys(3000)
		w.slowLinks()
		n2.up().awaitReadyz(time.Minute)
		if own := n2.status().OwnKeys; own != 3000 {
			t.Fatalf("n2 is ready with %d of 3000 keys", own)
		}
	})
}

func TestAnEmptyNodeIsNotReadyWhileAnOwnerIsUnreachable(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.net.CutBoth(n1.ip, n3.ip)
		n1.opts.Join, n1.opts.Expect = []string{peerAddr("n2")}, 0
		n1.restartEmpty()
		time.Sleep(time.Minute)
		if why := n1.life.node.NotReady(); !strings.Contains(why, "n3 cannot be reached") {
			t.Fatalf("n1 says %q", why)
		}
		w.net.HealAll()
		n1.awaitReadyz(10 * time.Second)

		n2.kill()
		n3.kill()
		time.Sleep(10 * time.Second)
		if why := n1.life.node.NotReady(); why != "" {
			t.Fatalf("the failure of its peers made n1 unready: %s", why)
		}
	})
}

func TestClusterBecomesReadyAfterPowerLoss(t *testing.T) {
	for _, returning := range []int{3, 2} {
		t.Run(fmt.Sprint(returning, " of 3 nodes return"), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three()
				n1.fillKeys(100)
				all := []*machine{n1, n2, n3}
				powerCut(0, all...)
				for _, m := range all[:returning] {
					m.up()
				}
				for _, m := range all[:returning] {
					m.awaitReadyz(10 * time.Second)
				}
			})
		})
	}
}

func TestLosingEveryCopyIsReported(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.Partitions = 1 }) // syncs one range at a time
		n1.fillKeys(20_000)
		w.slowLinks()
		for _, m := range []*machine{n1, n2, n3} {
			m.restartEmpty() // without waiting for /readyz
		}
		w.filled(time.Minute, n1, n2, n3)
		time.Sleep(2 * time.Second)
		if left := n1.status().OwnKeys; left == 20_000 {
			t.Fatal("the rollout was too slow to lose anything")
		}
		if !strings.Contains(w.logs.String(), "DATA LOSS") {
			t.Fatal("no log reports the loss")
		}
	})
}

func TestANodeIsNotReadyBeforeItReachesAWriteQuorum(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n1.fillKeys(100)
		n1.stop()
		n2.stop()
		n3.stop()
		n1.up()
		time.Sleep(time.Minute)
		if why := n1.life.node.NotReady(); !strings.Contains(why, "only 1 of 3 members can be reached") {
			t.Fatalf("alone, n1 says %q", why)
		}
		n2.up()
		n1.awaitReadyz(time.Minute)
		n2.awaitReadyz(time.Minute)
	})
}

// The peers with lower IDs dial a node that returns, and may be anywhere in the pause between two attempts.
func TestARestartedNodeReadsTheWritesThatItHasMissed(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.net.SetLatency(func(string, string) time.Duration { return 20 * time.Millisecond })
		for m, other := range map[*machine]*machine{n1: n2, n2: n3, n3: n1} {
			for down := 2 * time.Second; down < 2600*time.Millisecond; down += 100 * time.Millisecond {
				m.stop()
				key := m.name + down.String()
				if err := other.client().Set(t.Context(), key, "new", 0).Err(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(down)
				if got, err := m.up().client().Get(t.Context(), key).Result(); got != "new" {
					t.Errorf("after %v, %s reads %q: %v", down, m.name, got, err)
				}
				w.together(20*time.Second, n1, n2, n3)
			}
		}
	})
}

// After a pod's restart, DNS may give its old address to one peer. A rollout must not stop the other one meanwhile.
func TestANodeWaitsForAPeerThatItReachesOnlyThroughAnother(t *testing.T) {
	for _, heals := range []bool{true, false} {
		inBubble(t, func(t *testing.T, w *world) {
			n1, n2, _ := w.three()
			n2.stop()
			w.net.CutBoth(n1.ip, n2.ip)
			n2.up()
			for range 300 {
				if n2.life.node.NotReady() == "" {
					t.Fatal("n2 is ready without a connection to n1")
				}
				time.Sleep(100 * time.Millisecond)
			}
			if why := n2.life.node.NotReady(); !strings.HasPrefix(why, "n1 is up, but not connected") {
				t.Errorf("n2 says: %s", why)
			}
			if heals {
				w.net.HealAll()
				n2.awaitReadyz(5 * time.Second)
			}
			n2.awaitReadyz(20 * time.Second)
		})
	}
}
