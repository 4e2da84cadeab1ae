package engine

import (
	"cmp"
	"math"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// summary is what a row contributes to the counters, excluding flushed versions.
type summary struct {
	// Versions that are not tombstones. Counts belong to their sibling value, and all elements count as one.
	values     int
	tombstones int   // versions that are tombstones
	due        int64 // the row may have no candidate that is due earlier; see deadRows
	until      int64 // unix ms at which the last value expires; 0: no value, forever: one does not expire
	emptyAt    int64 // unix ms before until at which the last field of its only value, a hash, expires; 0: none
	bytes      int64 // of the row with its name, if it holds a value: see Data
	database   int   // of the key
	fieldTTLs  bool  // it is a hash with a field that has a TTL
	inert      bool  // it has a value, and never anything to garbage-collect
	conflict   bool  // see causal.Row.MayHaveConflict
}

const forever = math.MaxInt64

func summarize(view causal.Row) summary {
	var s summary
	counts, elements := 0, 0
	if e := view.Elements; e != nil {
		elements = 1
		if s.until = e.Expiry(); s.until == 0 {
			s.until = forever
		}
	}
	for i := range view.Versions {
		v := &view.Versions[i]
		if v.Kind == causal.KindTombstone || v.IsShed() {
			s.tombstones++
			continue
		}
		switch {
		case v.Kind == causal.KindCount:
			counts = 1
		case v.Kind.Element():
			elements = 1
		default:
			s.values++
		}
		at := view.ExpiryOf(v)
		if at == 0 {
			at = forever
		}
		s.until = max(s.until, at)
	}
	s.values = max(s.values, counts) + elements
	fields := view.Deadlines()
	s.fieldTTLs = fields.First != 0
	if s.values == 1 && fields.Last < s.until {
		s.emptyAt = fields.Last
	}
	s.conflict = view.MayHaveConflict()
	return s
}

// dataUntil returns when the row's bytes leave Data.
func (s summary) dataUntil() int64 { return cmp.Or(s.emptyAt, s.until) }

// summarize summarizes a stored row, not its view, given its name and stored size (rows.StoredSize).
func (r *replica) summarize(name []byte, row causal.Row, stored int) summary {
	if row.Elements == nil && r.Flushed.IsZero() && rows.IsPlain(row) {
		return plain(name, stored)
	}
	view := r.roughView(row)
	if onlyFlattened(view, row) {
		view = row
	}
	s := summarize(view)
	s.database, _ = ring.DatabaseOf(name[format.KeyAt:])
	if s.values > 0 {
		if !same(view, row) {
			stored = len(view.Append(nil))
		}
		s.bytes = int64(len(name) + stored)
		s.inert = s.until == forever && view.GarbageAt() == forever
	}
	return s
}

// plain returns the summary of the most common row: one value without a TTL.
func plain(name []byte, stored int) summary {
	database, _ := ring.DatabaseOf(name[format.KeyAt:])
	bytes := int64(len(name) + stored)
	return summary{values: 1, until: forever, due: forever, bytes: bytes, database: database, inert: true}
}

// same reports whether the view of a row equals the stored row, that is, whether nothing of it was flushed.
func same(view, row causal.Row) bool {
	return view.Elements == row.Elements && len(view.Versions) == len(row.Versions)
}

// onlyFlattened reports whether a view has every version of a large collection, in a list. Whether View has to flatten
// a collection to find that out depends on its history, which a summary must not.
func onlyFlattened(view, row causal.Row) bool {
	return row.Elements != nil && view.Elements == nil &&
		len(view.Versions) == len(row.Versions)+row.Elements.Versions()
}
