package node

import (
	"math"

	"shoal/internal/stats"
	"shoal/internal/wire"
	"shoal/ring"
)

// wholeKeyspace returns the size of every database, for INFO on a node that presents itself as a single Redis. It asks
// the coordinators and leaders. For a database that does not answer, it returns what this node holds.
func wholeKeyspace(b *backend) [ring.Databases]stats.DatabaseStatus {
	all, countable, ok := b.executors.HeldKeyspace()
	if !ok {
		return all
	}
	var counts []wire.Op
	for _, db := range countable.List() {
		counts = append(counts, wire.Op{Code: wire.OpCountDatabase, Slot: ring.SlotOfDatabase(db)})
	}
	results := make([]wire.Result, len(counts))
	b.Exec(counts, results)
	for i, r := range results {
		if keys, expiring, ttl := r.DatabaseSize(); r.Status == wire.OK {
			d := &all[ring.DatabaseAt(counts[i].Slot)]
			d.Keys, d.Expiring, d.AverageTTL = keys, expiring, ttl/max(1, expiring)
		}
	}
	if b.Ring().RaftDatabases().Has(0) {
		return all
	}
	if keys, r := b.DBSize(0); r.Status == wire.OK { // the node's replicas are a sample of the rest
		d := &all[0]
		scaled := func(n int64) int64 { return int64(math.Round(float64(n) / float64(max(1, d.Keys)) * float64(keys))) }
		d.Expiring, d.FieldTTLs, d.Keys = scaled(d.Expiring), scaled(d.FieldTTLs), keys
	}
	return all
}
