package coord

import (
	"shoal/internal/types"
	"shoal/ring"
)

// FirstLaneIf makes the first owner generate stream IDs in lane 0 only in partitions for which soleFirst is true. After
// a ring change, its predecessor may not know yet that it was replaced.
func (e *Evaluator) FirstLaneIf(soleFirst func(ring.Partition) bool) { e.soleFirst = soleFirst }

// lane is the lane in which this node generates a partition's stream IDs. There is one ring map per epoch, so an epoch
// and a replica position identify one node, even among nodes that have different maps or are in different sites.
func (e *Evaluator) lane(p ring.Partition) types.Lane {
	position := e.sites.whole.Position(p, e.cfg.Self)
	if position == 0 && (e.soleFirst == nil || e.soleFirst(p)) {
		return 0
	}
	return types.SpareLane(e.ring.Epoch*uint64(e.ring.MostOwners()) + uint64(position))
}
