package antientropy

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The importer may still renew a key that has expired here. So in a database under import, the Collector removes only
// what was deleted, as it does with a skewed clock. Rows that wait for a time are presented again when the import ends.

// waitsInImport is waits for a row of a database under import.
func (m *Collector) waitsInImport(
	now int64, p ring.Partition, t *partitionGC, rep *causal.Replica, row causal.Row, stable causal.Frontier,
) (dot causal.Dot, until int64, over causal.Vector) {
	if row.GarbageAt() == 0 && !row.HasEviction() {
		if dot, until, over = m.waits(now, wire.Ref{Partition: p}, t, rep, row, stable, 0); until == 0 {
			return dot, 0, over
		}
	}
	return dot, never, nil
}

// recheckAll makes the store present all dead rows again.
func (m *Collector) recheckAll() {
	for p := range m.partitions {
		if m.store.Replica(ring.Partition(p)) != nil {
			m.store.Recheck(ring.Partition(p))
		}
	}
}
