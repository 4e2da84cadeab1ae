package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The Collector does not remove a dead collection: see causal.Row.MisleadsSuccessor. It asks the partition's
// coordinator for a write that replaces it, and the tombstone of that write is collected like any other.

// endPatience is how long after the end of a collection an owner that does not coordinate asks for that write too, in
// units of Every. The coordinator may not have the row. If it is only behind, it must first report the expiry.
const endPatience = 120

// endCollection requests that write, if a row that could be collected whole needs it. It then returns when to examine
// the row again (Unix ms), and otherwise 0.
func (m *Collector) endCollection(ref wire.Ref, row causal.Row, expired int64) (until int64) {
	if m.ring.Level() < ring.Level4 || !row.MisleadsSuccessor() || !row.Uncollectable(expired).Empty() {
		return 0
	}
	ended := endOf(row, expired)
	leads := m.Leads != nil && m.Leads(ref.Partition)
	overdue := expired >= ended+endPatience*m.cfg.Every
	if (leads || overdue) && len(m.reclaims) < maxOwed*m.cfg.Rows {
		m.reclaims = append(m.reclaims, wire.Op{
			Code: types.EndCollection, Key: slices.Clone(ref.Key), Args: types.EndCollectionArgs(row.Vector),
			NoTouch: true,
		})
	}
	return m.retryAt(ended, expired)
}

// endOf returns when a dead collection expired or was last written (Unix ms), at most expired.
func endOf(row causal.Row, expired int64) int64 {
	at := lastExpiredElement(row, expired)
	for i := range row.Versions {
		at = max(at, int64(row.Versions[i].HLC>>16))
	}
	return min(at, expired)
}
