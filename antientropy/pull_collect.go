package antientropy

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// An answer to a pull lists the dots that the puller lacks, and has for each what makes it true that the puller has
// processed it: the key's row, or of a large collection the difference that was written with the dot, if the log has
// that. A row brings only the dots that are still in it, so for those of removed elements it would travel again with
// each further answer. A puller therefore says which large rows the answers before have brought: see taken.

// sent is what an answer has of a key.
type sent struct {
	unreadable bool
	row        bool          // the answer has the row as it is
	covered    causal.Vector // by the last of its differences
	taken      causal.Vector // by what the puller has of an earlier answer
}

// collect fills the answer with log entries and rows and reports whether nothing was left out.
func (m *Syncer) collect(it, answer *wire.Item) bool {
	whole, names, rows := true, 0, 0 // bytes
	seen := map[string]*sent{}       // by key
	for i := range it.Rows {
		seen[string(it.Rows[i].Key)] = &sent{taken: it.Rows[i].Row.Vector}
	}
	err := m.store.Log(it.Partition, it.Clock, func(e wire.LogEntry) bool {
		x := seen[string(e.Key)]
		bytes := names + rows
		if x != nil && x.has(e.Dot) { // it brings no more than its name
			bytes = names
		}
		if len(answer.Entries) >= m.cfg.MaxEntries || bytes >= m.cfg.MaxBytes {
			whole = false
			return false
		}
		if e.Dropped == nil {
			if x == nil {
				x = new(sent)
				seen[string(e.Key)] = x
			}
			if row, some := x.more(m.store, it, &e); some {
				answer.Rows = append(answer.Rows, wire.KeyRow{Slot: e.Slot, Key: e.Key, Row: row})
				rows += row.Size()
			}
			if x.unreadable { // its dots must not be marked as processed: nobody could read the row
				m.Stats.Unreadable++
				whole = false
				return true
			}
		}
		answer.Entries = append(answer.Entries, e)
		names += len(e.Key) + 16
		return true
	})
	if err != nil {
		m.Stats.Unreadable++
		return false
	}
	return whole
}

func (x *sent) has(d causal.Dot) bool { return x.row || x.covered.Covers(d) || x.taken.Covers(d) }

// more is what the answer to a pull needs for one more entry of the key.
func (x *sent) more(store Store, pull *wire.Item, e *wire.LogEntry) (_ causal.Row, some bool) {
	switch {
	case x.unreadable || x.has(e.Dot):
		return causal.Row{}, false
	case e.Change.Delta != nil && !pull.Has(wire.FlagRows):
		x.covered = e.Change.Vector
		return e.Change, true
	}
	row, err := store.Row(e.In(pull.Partition))
	x.row, x.unreadable = err == nil, err != nil
	return row, x.row && !row.Empty()
}

// taken are the largest rows that a replica has merged, in its present life, of answers that left something out.
type taken []takenRow

type takenRow struct {
	wire.KeyRow // without versions
	size        int
}

// Bounds of taken, which goes with each pull. Among more large keys than these the log is soon compacted.
const (
	takenMost = 256
	takenKey  = 1 << 10 // bytes of a key
)

// note adds the rows of an answer that are of so many bytes or more, but for those that were left.
func (t *taken) note(rows []wire.KeyRow, left map[string]bool, least int) {
	for i := range rows {
		r := &rows[i]
		size := r.Row.Size()
		if r.Row.Delta == nil && size >= least && len(r.Key) <= takenKey && !left[string(r.Key)] {
			*t = slices.DeleteFunc(*t, func(x takenRow) bool { return string(x.Key) == string(r.Key) })
			vector := causal.Row{Vector: slices.Clone(r.Row.Vector)}
			*t = append(*t, takenRow{wire.KeyRow{Slot: r.Slot, Key: slices.Clone(r.Key), Row: vector}, size})
		}
	}
	if len(*t) > takenMost {
		slices.SortStableFunc(*t, func(a, b takenRow) int { return cmp.Compare(b.size, a.size) })
		*t = slices.Delete(*t, takenMost, len(*t))
	}
}

func (t taken) rows() (list []wire.KeyRow) {
	for i := range t {
		list = append(list, t[i].KeyRow)
	}
	return list
}
