package sim

// checkLosses judges the partitions of which this node reports that every copy was lost. The report pages an operator,
// so it is wrong while another owner holds an intact replica with acknowledged data.
func (n *node) checkLosses() {
	for _, p := range n.FullSyncer.TakeLost() {
		for _, other := range n.w.nodes {
			if other == n || n.Map().Position(p, other.id) < 0 || n.Map().Lost(other.id) {
				continue
			}
			if rep := other.disk.Replica(p); rep != nil && !rep.Partial() && !rep.Clock.IsZero() &&
				!n.disk.Replica(p).Clock.Covers(&rep.Clock) {
				n.w.fail("node %d reports partition %d as lost, but node %d holds it", n.index, p, other.index)
			}
		}
	}
}
