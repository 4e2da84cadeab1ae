package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Each replica counts the rows for which causal.Row.MayHaveConflict is true, so that a search for conflicts reads only
// the partitions that have some.

// CountConflicts returns how many keys of a database in a partition have a conflict. A key whose rivals have expired
// counts until they are garbage-collected.
func (s *Store) CountConflicts(p ring.Partition, db int) int64 {
	return conflictsOf(&s.replicas, p, db)
}

func conflictsOf(all *replicas, p ring.Partition, db int) int64 {
	if r := all.of(p); r != nil {
		return r.counts.conflicts[db]
	}
	return 0
}

// ListConflicts is Store.List for the keys that CountConflicts counts, and may include those of other databases. It
// reads nothing if the database has none.
func (s *Store) ListConflicts(p ring.Partition, db int, from ring.Cursor, limit, maxBytes int,
	fn func(at ring.Cursor, key []byte)) (next ring.Cursor, done bool, err error) {
	if s.CountConflicts(p, db) <= 0 {
		return from, true, nil
	}
	return s.reader.listRows(p, from, limit, maxBytes, func(r *replica, name, value []byte, err error) {
		if err == nil {
			var row causal.Row
			if row, err = s.rows.ScratchDecode(value); err == nil && !new(r.roughView(row)).MayHaveConflict() {
				return
			}
		}
		fn(format.CursorOf(name), keyOf(&s.base, name)) // another owner can tell about an unreadable row
	})
}

// PrefetchConflicts prepares ListConflicts.
func (l *Loader) PrefetchConflicts(w *Wait, p ring.Partition, db int, from ring.Cursor, limit, maxBytes int) {
	if conflictsOf(l.replicas, p, db) > 0 {
		l.PrefetchList(w, p, from, limit, maxBytes)
	}
}

// OnConflict makes Put call f for each row that may have a conflict, with the row that it replaces. f must not use the
// store, and its arguments are valid only during the call. Rows of a full sync are not reported.
func (s *Store) OnConflict(f func(p ring.Partition, key []byte, before, after causal.Row)) {
	s.onConflict = f
}

// reportConflict calls the function of OnConflict for a row that is about to be stored.
func (s *writer) reportConflict(r *replica, p ring.Partition, name []byte, row causal.Row) {
	if s.onConflict == nil || r.Syncing {
		return
	}
	var before causal.Row
	if old, err := s.rows.Find(r.rows, name); err == nil && old.Present() {
		before, _ = s.rows.Decode(nil, old.Value()) // all conflicts are new if that fails
	}
	ref, _ := format.ParseRow(name)
	s.onConflict(p, ref.Key, r.roughView(before), r.roughView(row))
}
