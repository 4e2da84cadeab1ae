package strongsim

import (
	"slices"

	"shoal/ring"
)

// resizeSeeds is added to a seed to give its run an operator who changes N.
const resizeSeeds = 2 * preferenceSeeds

func hasResizes(seed uint64) bool { return seed/preferenceSeeds == 2 }

// addResizes makes about a third of the faults changes of N, in a run with several faults at a time.
func (c *config) addResizes() {
	if c.oneAtATime || len(c.faults) == 0 {
		return
	}
	c.resizes, c.replicas, c.nodes = true, 3, 5
	f := fault{name: "change of N", inject: (*world).resize}
	c.faults = append(c.faults, slices.Repeat([]fault{f}, 1+len(c.faults)/2)...)
}

// quorum returns R and W of the merging partitions.
func (c *config) quorum() ring.Quorum {
	if c.resizes {
		return ring.DefaultQuorum
	}
	return quorum
}

func (w *world) resize(*node) {
	if n := pick(w.random, 1, 2, 3, 3, 4, 5, 5); n != w.ring().N {
		w.coverage["changes of N"]++
		w.decide(must(w.ring().PlanReplicas(n, nil)), "replicas")
	}
}
