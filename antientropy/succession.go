package antientropy

import (
	"slices"

	"shoal/ring"
)

// Succession tracks which nodes may still act as the first owner, under an older ring map, of the partitions whose
// first owner is this node. A peer is ruled out when it answers a sync completely: it got the newer map before the
// request, and its answer brought what it had written until then.
type Succession struct {
	first  []bool          // by partition
	rivals [][]ring.NodeID // by partition
}

// SoleFirst reports whether this node is a partition's first owner and has no rival. That stays so for as long as it is
// the first owner, because a successor waits for its answer in turn.
func (s *Succession) SoleFirst(p ring.Partition) bool {
	return int(p) < len(s.first) && s.first[p] && len(s.rivals[p]) == 0
}

// install switches to the ring map r. When this node starts or becomes a first owner, all other owners and former
// owners are its rivals, unless r is the cluster's first map.
func (s *Succession) install(r *ring.Map, self ring.NodeID) {
	if s.first == nil {
		s.first, s.rivals = make([]bool, r.Q), make([][]ring.NodeID, r.Q)
	}
	for i := range r.Q {
		p := ring.Partition(i)
		first := r.Position(p, self) == 0
		rival := func(id ring.NodeID) bool {
			return first && id != self && !r.Lost(id) && (r.Position(p, id) >= 0 || r.WasOwner(p, id))
		}
		if first && !s.first[p] && r.Epoch > 1 {
			for _, x := range r.Members {
				s.rivals[p] = append(s.rivals[p], x.ID)
			}
		}
		s.first[p] = first
		s.rivals[p] = slices.DeleteFunc(s.rivals[p], func(id ring.NodeID) bool { return !rival(id) })
	}
}

func (s *Succession) isRival(p ring.Partition, peer ring.NodeID) bool {
	return int(p) < len(s.rivals) && slices.Contains(s.rivals[p], peer)
}

func (s *Succession) ruleOut(p ring.Partition, peer ring.NodeID) {
	s.rivals[p] = slices.DeleteFunc(s.rivals[p], func(id ring.NodeID) bool { return id == peer })
}
