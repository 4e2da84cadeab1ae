package antientropy

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// No replica is filled from one with a damaged row, and a partition's only owner has nobody to compare with. So it asks
// its guests: one that was filled in time, or had a place before and was called back, holds the last copy. Where none
// has the row it is lost. To give it up makes its key usable again, and lets the other keys have more owners.

// Holes takes in that a guest cannot be filled from this node, whose rows of these keys are damaged.
func (m *Comparer) Holes(p ring.Partition, keys []wire.KeyDigest) {
	if m.replicaOf(p) == nil {
		return
	}
	keys = keys[:min(len(keys), m.cfg.MaxRepairs)]
	for _, id := range m.ring.NextOf(p) {
		if m.up[id] && m.lastCopyAt(p, id) && len(m.suspicions) < maxSuspicions {
			m.suspicions = append(m.suspicions, suspicion{partition: p, peer: id, keys: keys, guest: true})
		}
	}
}

// holes are, by key, the guests that have said by the present map that they have nothing of a damaged row.
type holes map[string][]ring.NodeID

// holesMost bounds holes. What is forgotten is asked again.
const holesMost = 1 << 16

// nobodyHas takes in that a guest has nothing of a row, and reports whether all have said so that may have anything.
func (h holes) nobodyHas(m *ring.Map, ref wire.Ref, guest ring.NodeID) bool {
	if m.LeftBy(ref.Partition, guest) { // nobody else is asked: see lastCopyAt
		return true
	}
	if len(h) >= holesMost {
		clear(h)
	}
	key := string(ref.Key)
	if !slices.Contains(h[key], guest) {
		h[key] = append(h[key], guest)
	}
	if slices.ContainsFunc(m.NextOf(ref.Partition), func(id ring.NodeID) bool {
		return m.Coming(ref.Partition, id) && !m.Lost(id) && !slices.Contains(h[key], id)
	}) {
		return false
	}
	delete(h, key)
	return true
}
