package membership

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

func atLevel3(o *node.Options) { o.FeatureLevel = ring.Level3 }

func wantLevel(t *testing.T, level ring.Level, machines ...*Machine) {
	t.Helper()
	for _, m := range machines {
		if got := m.Status().FeatureLevel; got != int(level) {
			t.Fatalf("%s has feature level %d, want %d", m.Opts.Name, got, level)
		}
	}
}

func TestANewClusterHasTheLatestLevelEvenWhileMembersAreDown(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		wantLevel(t, ring.LatestLevel, n1, n2, n3)
		if strings.Contains(w.Logs.String(), "all members support a higher feature level") {
			t.Fatal("the cluster began at a lower level")
		}
		n2.Stop()
		n3.Stop()
		n1.Kill()
		atLevel3(&n1.Opts)
		wantLevel(t, ring.LatestLevel, n1.Up())
		w.Together(10*time.Second, n1, n2.Up(), n3.Up())
	})
}

func TestTheLevelIsRaisedWhenAllMembersAreUpgradedAndConnected(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(OneThread, func(o *node.Options) {
			if o.Name == "n3" {
				AtLevel2(o)
			}
		})
		time.Sleep(3 * time.Second)
		wantLevel(t, ring.Level2, n1, n2, n3)
		n3.Stop()
		time.Sleep(3 * time.Second)
		wantLevel(t, ring.Level2, n1, n2)
		n3.Opts.FeatureLevel = ring.Level3
		for _, m := range []*Machine{n3.Up(), n1, n2} {
			w.AwaitLevel(ring.Level3, m)
		}
	})
}

func TestOneMemberHoldsTheClusterAtLevel3(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode, OneThread, func(o *node.Options) {
			if o.Name == "n3" {
				atLevel3(o)
			}
		})
		w.AwaitReadiness(n1, n2, n3)
		Want(t, n1.Client(), "OK", "SET", "k", "v")
		time.Sleep(3 * time.Second)
		wantLevel(t, ring.Level3, n1, n2, n3)
		n3.Stop()
		n3.Opts.FeatureLevel = ring.LatestLevel
		for _, m := range []*Machine{n3.Up(), n1, n2} {
			w.AwaitLevel(ring.LatestLevel, m)
		}
		w.AwaitReadiness(n1, n2, n3)
		Want(t, n3.Client(), "v", "GET", "k")
	})
}

func TestTheLevelRisesFrom2ToTheLatest(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", AtLevel2).Up()
		wantLevel(t, ring.Level2, n1)
		n1.Stop()
		n1.Opts.FeatureLevel = ring.LatestLevel
		w.AwaitLevel(ring.LatestLevel, n1.Up())
	})
}

func TestANodeBelowTheClustersLevelCannotJoin(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2 := w.Machine("n1", mode).Up(), w.Machine("n2", Joining("n1"), atLevel3)
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.Life.Node.Failed():
			if !strings.Contains(err.Error(), "cannot join: the cluster stores data at feature level 4") {
				t.Fatal(err)
			}
		case <-time.After(10 * time.Second):
			t.Fatal("the node was not refused")
		}
		if members := n1.Status().Members; members != 1 {
			t.Fatalf("the cluster has %d members", members)
		}
	})
}
