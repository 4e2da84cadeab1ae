package handoff

import (
	"slices"

	"shoal/ring"
)

// noteLoss records a full sync that has ended without finding an intact copy: every other owner was lost, or was in a
// full sync itself. A replica that is in a full sync only because it fell behind has kept its data, and is told apart
// by its GC watermark, which a replica that began empty does not have.
func (m *FullSyncer) noteLoss(f *fill) {
	if !f.intact && len(m.store.Replica(f.partition).Watermark) == 0 && !slices.Contains(m.lost, f.partition) {
		m.lost = append(m.lost, f.partition)
	}
}

// TakeLost hands out, each once, the partitions of which every copy was lost. They go on with whatever the unfinished
// copies held. The first owner to finish its full sync finds the loss; the others may not.
func (m *FullSyncer) TakeLost() []ring.Partition {
	lost := m.lost
	m.lost = nil
	return lost
}
