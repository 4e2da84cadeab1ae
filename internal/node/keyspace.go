package node

import (
	"math"

	"shoal/internal/snapshot/online"
	"shoal/internal/stats"
	"shoal/internal/wire"
	"shoal/ring"
)

// countDatabase counts the keys that a database has in an engine partition.
func countDatabase(s *store, p ring.Partition, db int, now int64) stats.DatabaseStatus {
	keys, expiring, ttl := s.CountDatabase(p, db, now)
	return stats.DatabaseStatus{
		Keys: keys, Expiring: expiring, AverageTTL: ttl / max(1, expiring),
		FieldTTLs: s.CountFieldTTLs(p, db),
	}
}

// wholeKeyspace returns the size of every database, for INFO on a node that presents itself as a single Redis. It asks
// the coordinators and leaders. For a database that does not answer, it returns what this node holds.
func wholeKeyspace(b *backend) (all [ring.Databases]stats.DatabaseStatus) {
	var counts []wire.Op
	sharded := false // database 0
	b.exec.locked(func() {
		m := b.exec.member.Map()
		if m == nil || b.exec.service.closed {
			return
		}
		all, sharded = b.exec.heldKeyspace(m), !m.RaftDatabases().Has(0)
		for db, x := range m.Modes() {
			led := x.Mode == ring.Strong && b.exec.member.Strong.Leader(db) != 0 // INFO must not wait for an election
			if led || x.Mode == ring.Merging && db > 0 {
				counts = append(counts, wire.Op{Code: wire.OpCountDatabase, Slot: ring.SlotOfDatabase(db)})
			}
		}
	})
	results := make([]wire.Result, len(counts))
	b.Exec(counts, results)
	for i, r := range results {
		if keys, expiring, ttl := r.DatabaseSize(); r.Status == wire.OK {
			d := &all[ring.DatabaseAt(counts[i].Slot)]
			d.Keys, d.Expiring, d.AverageTTL = keys, expiring, ttl/max(1, expiring)
		}
	}
	if !sharded {
		return all
	}
	if keys, r := b.DBSize(0); r.Status == wire.OK { // the node's replicas are a sample of the rest
		d := &all[0]
		scaled := func(n int64) int64 { return int64(math.Round(float64(n) / float64(max(1, d.Keys)) * float64(keys))) }
		d.Expiring, d.FieldTTLs, d.Keys = scaled(d.Expiring), scaled(d.FieldTTLs), keys
	}
	return all
}

// heldKeyspace counts the keys of the node's replicas by database. The lock is held.
func (x *executor) heldKeyspace(m *ring.Map) (held [ring.Databases]stats.DatabaseStatus) {
	now, strong := x.clock.wall(), online.KeptStrong(m)
	for db := range held {
		if strong.Has(db) {
			if rows, live := x.member.Strong.Rows(db); live {
				held[db] = countDatabase(x.store, rows, db, now)
			}
		} else if db > 0 {
			held[db] = countDatabase(x.store, m.Home(db), db, now)
		} else {
			held[0] = countSharded(x.store, mergingPartitions(m, x.store.Partitions()), now)
		}
	}
	return held
}

// countSharded counts the keys that a merging database 0 has in some partitions.
func countSharded(s *store, partitions []ring.Partition, now int64) (d stats.DatabaseStatus) {
	totalTTL := int64(0)
	for _, p := range partitions {
		keys, expiring, ttl := s.CountDatabase(p, 0, now)
		d.Keys, d.Expiring, totalTTL = d.Keys+keys, d.Expiring+expiring, totalTTL+ttl
		d.FieldTTLs += s.CountFieldTTLs(p, 0)
	}
	d.AverageTTL = totalTTL / max(1, d.Expiring)
	return d
}
