package executor

import (
	"shoal/internal/snapshot/online"
	"shoal/internal/stats"
	"shoal/ring"
)

// HeldKeyspace counts the keys of the node's replicas by database. countable holds the databases that a
// wire.OpCountDatabase would count without waiting for an election. ok is false if the node has no ring map, or is
// stopping.
func (x *Executor) HeldKeyspace() (held [ring.Databases]stats.DatabaseStatus, countable ring.DatabaseSet, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	m := x.member.Map()
	if m == nil || x.service.closed {
		return held, 0, false
	}
	for db, d := range m.Modes() {
		led := d.Mode == ring.Strong && x.member.Strong.Leader(db) != 0
		if led || d.Mode == ring.Merging && db > 0 {
			countable |= ring.OneDatabase(db)
		}
	}
	return x.heldKeyspace(m), countable, true
}

// heldKeyspace counts the keys of the node's replicas by database. The lock is held.
func (x *Executor) heldKeyspace(m *ring.Map) (held [ring.Databases]stats.DatabaseStatus) {
	now, strong := x.clock.Wall(), online.KeptStrong(m)
	for db := range held {
		if strong.Has(db) {
			if rows, live := x.member.Strong.Rows(db); live {
				held[db] = countDatabase(x.store, rows, db, now)
			}
		} else if db > 0 {
			held[db] = countDatabase(x.store, m.Home(db), db, now)
		} else {
			held[0] = countSharded(x.store, x.member.MergingPartitions(x.store.Partitions()), now)
		}
	}
	return held
}

// countDatabase counts the keys that a database has in an engine partition.
func countDatabase(s *store, p ring.Partition, db int, now int64) stats.DatabaseStatus {
	keys, expiring, ttl := s.CountDatabase(p, db, now)
	return stats.DatabaseStatus{
		Keys: keys, Expiring: expiring, AverageTTL: ttl / max(1, expiring),
		FieldTTLs: s.CountFieldTTLs(p, db),
	}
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
