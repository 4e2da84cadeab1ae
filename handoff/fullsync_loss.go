package handoff

import (
	"slices"

	"shoal/ring"
)

// noteLoss records a full sync that has ended without finding an intact copy: every other owner was lost, or was in a
// full sync itself. A replica that is in a full sync only because it fell behind has kept its data. It is recognized by
// its GC watermark, which a replica that started empty does not have.
func (m *FullSyncer) noteLoss(f *fullSync) {
	if !f.intact && len(m.store.Replica(f.partition).Watermark) == 0 && !slices.Contains(m.lost, f.partition) {
		m.lost = append(m.lost, f.partition)
	}
}

// TakeLost returns and clears the partitions of which every copy was lost. They continue with whatever the unfinished
// copies held. The first owner to finish its full sync detects the loss; the others may not.
func (m *FullSyncer) TakeLost() []ring.Partition {
	lost := m.lost
	m.lost = nil
	return lost
}
