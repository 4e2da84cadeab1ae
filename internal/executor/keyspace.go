package executor

import (
	"shoal/internal/snapshot/online"
	"shoal/internal/stats"
	"shoal/ring"
)

// HeldKeyspace counts the keys of the node's replicas by database. countable holds the databases that a
// wire.OpCountDatabase would count without waiting for an election. ok is false if the node has no ring map, or is
// stopping.
func (s *Set) HeldKeyspace() (held [ring.Databases]stats.DatabaseStatus, countable ring.DatabaseSet, ok bool) {
	ok = true
	for _, x := range s.all {
		x.locked(func() {
			if ok = ok && x.member.Map() != nil && !x.service.closed; ok {
				countable |= x.addHeldKeyspace(&held)
			}
		})
	}
	return held, countable, ok
}

// addHeldKeyspace is HeldKeyspace for one executor. The lock is held.
func (x *Executor) addHeldKeyspace(held *[ring.Databases]stats.DatabaseStatus) (countable ring.DatabaseSet) {
	m, now := x.member.Map(), x.clock.Wall()
	strong := online.KeptStrong(m)
	if !strong.Has(0) {
		held[0] = held[0].Plus(countSharded(x.store, x.member.MergingPartitions(x.store.Partitions()), now))
	}
	for db, d := range m.Modes() {
		if !x.span.HasDatabase(db) {
			continue
		}
		led := d.Mode == ring.Strong && x.member.Strong.Leader(db) != 0
		if led || d.Mode == ring.Merging && db > 0 {
			countable |= ring.OneDatabase(db)
		}
		if strong.Has(db) {
			if rows, live := x.member.Strong.Rows(db); live {
				held[db] = countDatabase(x.store, rows, db, now)
			}
		} else if db > 0 {
			held[db] = countDatabase(x.store, m.Home(db), db, now)
		}
	}
	return countable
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
