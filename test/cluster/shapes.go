package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
)

func MergingAndStrong(t *testing.T, f func(t *testing.T, w *World, strong bool)) {
	for _, mode := range []string{"merging", "strong"} {
		t.Run(mode, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) { f(t, w, mode == "strong") })
		})
	}
}

// Five bootstraps a cluster of five nodes with three replicas of each key.
func (w *World) Five(changes ...Change) []*Machine {
	w.T.Helper()
	machines := []*Machine{w.Machine("n1", changes...).Up()}
	for i := 2; i <= 5; i++ {
		machines = append(machines, w.Machine(fmt.Sprint("n", i), append(changes, Joining("n1"))...).Up())
	}
	w.Together(30*time.Second, machines...)
	return machines
}

func AtLevel2(o *node.Options) { o.FeatureLevel = ring.Level2 }

// InBothModes runs a test on a merging and on a standalone cluster.
func InBothModes(t *testing.T, test func(t *testing.T, w *World, mode func(*node.Options))) {
	t.Run("merging", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) { test(t, w, func(*node.Options) {}) })
	})
	t.Run("standalone", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) { test(t, w, Standalone) })
	})
}

func (w *World) CutOff(m *Machine, others ...*Machine) {
	for _, other := range others {
		w.Net.CutBoth(m.IP, other.IP)
	}
}

// ThreeOfMode starts a cluster whose database 0 is merging or strong.
func (w *World) ThreeOfMode(strong bool) []*Machine {
	if strong {
		return w.ThreeStandalone()
	}
	n1, n2, n3 := w.Three()
	return []*Machine{n1, n2, n3}
}

func Without(all []*Machine, some ...*Machine) []*Machine {
	return slices.DeleteFunc(slices.Clone(all), func(m *Machine) bool { return slices.Contains(some, m) })
}

func Staged(o *node.Options) { o.Staged = true }
