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

func atLevel3(o *node.Options) { o.FeatureLevel = ring.Level3 }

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

// inBothModes runs a test on a merging and on a standalone cluster.
func inBothModes(t *testing.T, test func(t *testing.T, w *world, mode func(*node.Options))) {
	t.Run("merging", func(t *testing.T) {
		inBubble(t, func(t *testing.T, w *world) { test(t, w, func(*node.Options) {}) })
	})
	t.Run("standalone", func(t *testing.T) {
		inBubble(t, func(t *testing.T, w *world) { test(t, w, standalone) })
	})
}

func TestANewClusterHasTheLatestLevelEvenWhileMembersAreDown(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2, n3 := w.three(mode)
		wantLevel(t, ring.LatestLevel, n1, n2, n3)
		if strings.Contains(w.logs.String(), "all members support a higher feature level") {
			t.Fatal("the cluster began at a lower level")
		}
		n2.stop()
		n3.stop()
		n1.kill()
		atLevel3(&n1.opts)
		wantLevel(t, ring.LatestLevel, n1.up())
		w.together(10*time.Second, n1, n2.up(), n3.up())
	})
}

func TestTheLevelIsRaisedWhenAllMembersAreUpgradedAndConnected(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(oneThread, func(o *node.Options) {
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

func TestOneMemberHoldsTheClusterAtLevel3(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2, n3 := w.three(mode, oneThread, func(o *node.Options) {
			if o.Name == "n3" {
				atLevel3(o)
			}
		})
		w.awaitReadiness(n1, n2, n3)
		want(t, n1.client(), "OK", "SET", "k", "v")
		time.Sleep(3 * time.Second)
		wantLevel(t, ring.Level3, n1, n2, n3)
		n3.stop()
		n3.opts.FeatureLevel = ring.LatestLevel
		for _, m := range []*machine{n3.up(), n1, n2} {
			w.awaitLevel(ring.LatestLevel, m)
		}
		w.awaitReadiness(n1, n2, n3)
		want(t, n3.client(), "v", "GET", "k")
	})
}

func TestTheLevelRisesFrom2ToTheLatest(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", atLevel2).up()
		wantLevel(t, ring.Level2, n1)
		n1.stop()
		n1.opts.FeatureLevel = ring.LatestLevel
		w.awaitLevel(ring.LatestLevel, n1.up())
	})
}

func TestANodeBelowTheClustersLevelCannotJoin(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2 := w.machine("n1", mode).up(), w.machine("n2", joining("n1"), atLevel3)
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.life.node.Failed():
			if !strings.Contains(err.Error(), "cannot join: the cluster stores data at feature level 4") {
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
