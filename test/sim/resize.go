package sim

import "shoal/ring"

// In some worlds with ring changes the operator also changes N, mostly between 3 and 5. The nodes have the default
// quorums, which follow.

// resizeSeeds is added to a seed, of the default clients or of a workload, to give its world such an operator.
const resizeSeeds = 2 * preferenceSeeds

func hasResizes(seed uint64) bool { return variantOf(seed) == 2 }

// resizeDraws bounds the search for a world with ring changes, which some workloads never have.
const resizeDraws = 200

// drawResizing draws configurations until it finds one in which N can change.
func drawResizing(shape func(*random) Config, r *random) (c Config) {
	for range resizeDraws {
		if c = shape(r); c.moves > 0 && c.n == 3 && c.r == 2 && c.w == 2 {
			c.resizes, c.latest, c.members = true, true, max(c.members, 5)
			c.start = max(c.start, r.between(3, 5))
			break
		}
	}
	return c
}

// quorums returns the nodes' settings of R and W. c.r and c.w stay those of the first N.
func (c *Config) quorums() (r, w ring.Quorum) {
	if c.resizes && !bug(QuorumsStayBehindN) {
		return ring.Majority, ring.Majority
	}
	return ring.Quorum(c.r), ring.Quorum(c.w)
}

// resize runs RING REPLICAS, and reports whether it has done so.
func (w *World) resize(at *node) bool {
	if !w.cfg.resizes || !w.rand.percent(40) {
		return false
	}
	m, n := at.disk.ring, []int{2, 3, 3, 3, 4, 5, 5, 5}[w.rand.below(8)]
	if n == m.N || n > m.N && n > staying(m) {
		return false
	}
	w.stats.resizes++
	return w.command(at, "REPLICAS", func(away func(ring.NodeID) bool) (*ring.Map, error) {
		return m.PlanReplicas(n, away)
	})
}
