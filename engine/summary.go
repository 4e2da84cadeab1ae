package engine

import (
	"math"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// summary is what the counters know of a row as it counts, without the versions that a flush dropped.
type summary struct {
	// versions that are not tombstones; counts belong to the value that they stand beside, elements are one
	values     int
	tombstones int   // versions that are
	due        int64 // there may be no candidate that is due earlier: see deadRows
	until      int64 // unix ms at which the last value expires; 0: no value, forever: one does not expire
	bytes      int64 // of the row with its name, if it holds a value: see Data
	database   int   // of the key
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
		if v.Kind == causal.KindTombstone {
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
		if v.Expiry == 0 {
			s.until = forever
		}
		s.until = max(s.until, v.Expiry)
	}
	s.values = max(s.values, counts) + elements
	return s
}

// summarize summarizes a row that is stored under a name and counts so many bytes: see rows.StoredSize.
func (r *replica) summarize(name []byte, row causal.Row, stored int) summary {
	if row.Elements == nil && r.Flushed.IsZero() && rows.IsPlain(row) {
		return plain(name, stored)
	}
	view := r.View(row)
	s := summarize(view)
	s.database, _ = ring.DatabaseOf(name[format.KeyAt:])
	if s.values > 0 {
		if !same(view, row) {
			stored = len(view.Append(nil))
		}
		s.bytes = int64(len(name) + stored)
	}
	return s
}

// plain is what the counters know of a row that is one value for ever, as most are.
func plain(name []byte, stored int) summary {
	database, _ := ring.DatabaseOf(name[format.KeyAt:])
	return summary{values: 1, until: forever, due: forever, bytes: int64(len(name) + stored), database: database}
}

// same reports whether a row as it counts is all of the stored one.
func same(view, row causal.Row) bool {
	return view.Elements == row.Elements && len(view.Versions) == len(row.Versions)
}
