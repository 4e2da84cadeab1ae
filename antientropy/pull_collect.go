package antientropy

import (
	"shoal/causal"
	"shoal/wire"
)

// An answer to a pull lists the dots that the puller lacks, and has for each what makes it true that the puller has
// processed it: the key's row, or of a large collection the difference that was written with the dot. Where the log has
// no difference the row would do, but it brings only the dots that are still in it: for those of removed elements it
// would travel again with each answer. So such dots are listed with a reminder (causal.Container.Reminder). A puller
// whose row has seen them needs no more, and any other asks for the rows, once.

// sent is what an answer has of a key.
type sent struct {
	unreadable bool
	row        bool          // the answer has the row as it is
	covered    causal.Vector // by the last of its differences
	reminder   *causal.Delta // nil: it has none
}

// collect fills the answer with log entries and rows and reports whether nothing was left out.
func (m *Puller) collect(it, answer *wire.Item) bool {
	whole, names, rows := true, 0, 0 // bytes
	seen := map[string]*sent{}       // by key
	err := m.store.Log(it.Partition, it.Clock, func(e wire.LogEntry) bool {
		x := seen[string(e.Key)]
		bytes := names + rows
		if x != nil && x.row { // it brings no more than its name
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
			if row, some := x.more(m, it, &e); some {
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

// more is what the answer to a pull needs for one more entry of the key.
func (x *sent) more(m *Puller, pull *wire.Item, e *wire.LogEntry) (_ causal.Container, some bool) {
	brief := !pull.Has(wire.FlagRows)
	switch {
	case x.row || x.unreadable || x.covered.Covers(e.Dot):
		return causal.Container{}, false
	case brief && e.Change.Delta != nil:
		x.covered = e.Change.Vector
		return e.Change, true
	case x.reminder != nil:
		x.reminder.From = x.reminder.From.With(e.Dot)
		return causal.Container{}, false
	}
	row, err := m.store.Look(e.In(pull.Partition))
	if x.unreadable = err != nil; x.unreadable {
		return row, false
	}
	if brief && row.Large() && row.Size() > m.cfg.MaxBytes/m.cfg.MaxEntries { // more than an entry's share
		row = row.Reminder(causal.Vector{e.Dot})
		x.reminder = row.Delta
		return row, true
	}
	x.row = true
	return row.Flat(), !row.Empty()
}
