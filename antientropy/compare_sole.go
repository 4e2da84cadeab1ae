package antientropy

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// A replica with a corrupt row cannot be the source of a full sync, and a sole owner has no other owner to repair the
// row from. It therefore asks its learners: one that synced in time, or is a returning retired replica, holds the last
// copy. If none has the row, the row is lost. Giving it up makes the key usable again, and lets the partition gain more
// owners.

// OnCorruptRows records that a learner's sync from this node is blocked, because the rows of these keys are corrupt,
// or without keys, because the partition has holes.
func (m *Comparer) OnCorruptRows(p ring.Partition, keys []wire.KeyDigest) {
	if m.replicaOf(p) == nil {
		return
	}
	if len(keys) == 0 {
		if len(m.ring.OwnersOf(p)) == 1 {
			m.Refills.giveUp(int(p), func(ring.Partition) bool { return true })
		}
		return
	}
	keys = keys[:min(len(keys), m.cfg.MaxRepairs)]
	for _, id := range m.ring.NextOf(p) {
		if m.up[id] && m.lastCopyAt(p, id) && len(m.suspicions) < maxSuspicions {
			m.suspicions = append(m.suspicions, suspicion{partition: p, peer: id, keys: keys, learner: true})
		}
	}
}

// absences lists, by key, the learners that reported under the current ring map that they have no copy of a corrupt
// row.
type absences map[string][]ring.NodeID

// maxAbsences bounds absences. A forgotten entry is requested again.
const maxAbsences = 1 << 16

// nobodyHas records that a learner has no copy of a row, and reports whether all possible holders have said so.
func (h absences) nobodyHas(m *ring.Map, ref wire.Ref, learner ring.NodeID) bool {
	if m.LeftBy(ref.Partition, learner) { // no other node is asked: see lastCopyAt
		return true
	}
	if len(h) >= maxAbsences {
		clear(h)
	}
	key := string(ref.Key)
	if !slices.Contains(h[key], learner) {
		h[key] = append(h[key], learner)
	}
	if slices.ContainsFunc(m.NextOf(ref.Partition), func(id ring.NodeID) bool {
		return m.IsLearner(ref.Partition, id) && !m.Lost(id) && !slices.Contains(h[key], id)
	}) {
		return false
	}
	delete(h, key)
	return true
}
