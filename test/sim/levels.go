package sim

import "shoal/ring"

// levelPlan says which feature level a world has.
type levelPlan uint8

const (
	levelOn          levelPlan = iota // founded at the latest level
	levelOff                          // node 0 is never upgraded, so the cluster stays at level 2
	levelRaised                       // bootstrapped at level 2; nodes are upgraded under load, and then raise it
	levelStaysAt3                     // as levelOff, at level 3
	levelRaisedFrom3                  // as levelRaised, from level 3
)

// shapeLevel draws the plan. An upgrade is a restart, so it needs a world in which nodes may be killed at any time.
func (c *Config) shapeLevel(r *random) {
	restarts := c.faults && c.kills && !c.sequence
	switch x := r.below(100); {
	case x < 15:
		c.level = levelOff
	case x < 30 && restarts:
		c.level = levelRaised
	case x < 45 && restarts:
		c.level = levelRaisedFrom3
	case x >= 88:
		c.level = levelStaysAt3
	}
}

// initialLevel returns the level of the first ring map. A check may rely on what that level adds.
func (c *Config) initialLevel() ring.Level {
	switch c.level {
	case levelOff, levelRaised:
		return ring.Level2
	case levelStaysAt3, levelRaisedFrom3:
		return ring.Level3
	}
	return ring.LatestLevel
}

// firstLevel returns the level that a node supports at first. In an older cluster, every third node is not upgraded.
func (c *Config) firstLevel(node int) ring.Level {
	if node%3 == 0 {
		return c.initialLevel()
	}
	return ring.LatestLevel
}

// upgradeOne restarts a node with the latest level, if the plan asks for it, and reports whether it did.
func (w *World) upgradeOne() bool {
	if w.cfg.level != levelRaised && w.cfg.level != levelRaisedFrom3 || w.loadEnds == 0 {
		return false
	}
	for _, n := range w.nodes {
		if n.up && n.level < ring.LatestLevel && w.rand.percent(50) {
			w.upgrade(n)
			return true
		}
	}
	return false
}

func (w *World) upgrade(n *node) {
	w.trace("UPGRADE node %d", n.index)
	w.stop(n, nil)
	n.level = ring.LatestLevel
}

// raiseLevel proposes the next feature level when the member asks for it.
func (n *node) raiseLevel(now int64) {
	if next := n.NextLevel(now); next != nil {
		n.w.propose(n, next, "raise the feature level")
	}
}

// checkLevel proves that a map has no level that one of its members lacks.
func (w *World) checkLevel(m *ring.Map) {
	for _, n := range w.nodes {
		if x, ok := m.Member(n.id); ok && x.State != ring.Lost && n.disk.ring != nil && n.level < m.Level() {
			w.fail("level: map %d has level %d, which node %d does not support", m.Epoch, m.Level(), n.index)
		}
	}
}
