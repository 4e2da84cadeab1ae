package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
)

func atLevel2(o *node.Options) { o.FeatureLevel = ring.Level2 }

func wantLevel(t *testing.T, level ring.Level, machines ...*machine) {
	t.Helper()
	for _, m := range machines {
		if got := m.status().FeatureLevel; got != int(level) {
			t.Fatalf("%s has feature level %d, want %d", m.opts.Name, got, level)
		}
	}
}

func (w *world) awaitLevel(level ring.Level, m *machine) {
	w.eventually(10*time.Second, "the feature level is raised", func() string {
		if got := m.status().FeatureLevel; got != int(level) {
			return fmt.Sprint("it is ", got)
		}
		return ""
	})
}

func TestANewClusterHasTheLatestLevelEvenWhileMembersAreDown(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		if epoch := n1.status().Epoch; epoch != 1 {
			t.Fatalf("the cluster is at epoch %d", epoch)
		}
		wantLevel(t, ring.LatestLevel, n1, n2, n3)
		n2.stop()
		n3.stop()
		n1.kill()
		atLevel2(&n1.opts)
		wantLevel(t, ring.LatestLevel, n1.up())
		w.together(10*time.Second, n1, n2.up(), n3.up())
	})
}

func TestTheLevelIsRaisedWhenAllMembersAreUpgradedAndConnected(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) {
			if o.Name == "n3" {
				atLevel2(o)
			}
		})
		time.Sleep(3 * time.Second)
		wantLevel(t, ring.Level2, n1, n2, n3)
		n3.stop()
		time.Sleep(3 * time.Second)
		wantLevel(t, ring.Level2, n1, n2)
		n3.opts.FeatureLevel = ring.Level3
		for _, m := range []*machine{n3.up(), n1, n2} {
			w.awaitLevel(ring.Level3, m)
		}
	})
}

func TestANodeBelowTheClustersLevelCannotJoin(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2 := w.machine("n1").up(), w.machine("n2", joining("n1"), atLevel2)
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.life.node.Failed():
			if !strings.Contains(err.Error(), "cannot join: the cluster stores data at feature level 3") {
				t.Fatal(err)
			}
		case <-time.After(10 * time.Second):
			t.Fatal("the node was not refused")
		}
		if members := n1.status().Members; members != 1 {
			t.Fatalf("the cluster has %d members", members)
		}
	})
}
