package antientropy

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A sync answer lists the dots that the requester lacks, each with the data needed to process it: the key's row or, for
// a large collection, the delta written with the dot if the log has it. A row carries only the dots that are still in
// it, so the dots of removed elements would resend the row in every follow-up answer. The requester therefore lists the
// large rows that earlier answers delivered: see taken.

// sent records what an answer contains for one key.
type sent struct {
	unreadable bool
	row        bool          // the answer contains the full row
	covered    causal.Vector // vector of the last delta in the answer
	taken      causal.Vector // vector of the row that the requester got from an earlier answer
}

// buildAnswer adds log entries and rows to answer, and reports whether it is complete, and which rows it could not
// read. limit is in bytes. For room, see Inflow.Room.
func (m *Syncer) buildAnswer(msg, answer *wire.Message, limit, room int) (_ bool, corrupt []wire.KeyDigest) {
	complete, names, rows := true, 0, 0 // names and rows count bytes
	seen := map[string]*sent{}          // by key
	for i := range msg.Rows {
		seen[string(msg.Rows[i].Key)] = &sent{taken: msg.Rows[i].Row.Vector}
	}
	err := m.store.Log(msg.Partition, msg.Clock, func(e wire.LogEntry) bool {
		x := seen[string(e.Key)]
		bytes := names + rows
		if x != nil && x.has(e.Dot) { // the entry adds only its key
			bytes = names
		}
		n := len(answer.Entries)
		if (n >= m.cfg.MaxEntries || bytes >= limit) && (n >= room || bytes >= MaxInflowBytes) {
			complete = false
			return false
		}
		if e.Dropped == nil {
			if x == nil {
				x = new(sent)
				seen[string(e.Key)] = x
			}
			known := x.unreadable
			if row, some := x.more(m.store, m.cfg.HeavyFrom, msg, &e); some {
				answer.Rows = append(answer.Rows, wire.KeyRow{Slot: e.Slot, Key: e.Key, Row: row})
				rows += row.Size()
			}
			if x.unreadable { // the requester must not mark the dots of a row that it did not get
				m.Stats.Unreadable++
				if !known && len(corrupt) < m.cfg.MaxEntries {
					corrupt = append(corrupt, wire.KeyDigest{Slot: e.Slot, Key: slices.Clone(e.Key)})
				}
				complete = false
				return true
			}
		}
		answer.Entries = append(answer.Entries, e)
		names += len(e.Key) + 16
		return true
	})
	if err != nil {
		m.Stats.Unreadable++
		return false, corrupt
	}
	return complete, corrupt
}

func (x *sent) has(d causal.Dot) bool { return x.row || x.covered.Covers(d) || x.taken.Covers(d) }

// more returns the row or delta that the answer needs for another log entry of the key, if any.
func (x *sent) more(
	store Store, heavy causal.HeavyFrom, request *wire.Message, e *wire.LogEntry,
) (_ causal.Row, some bool) {
	switch {
	case x.unreadable || x.has(e.Dot):
		return causal.Row{}, false
	case e.Change.Delta != nil && !request.Has(wire.FlagRows):
		x.covered = e.Change.Vector
		return e.Change, true
	}
	row, err := heavy.Read(store.Look(e.In(request.Partition)))
	x.row, x.unreadable = err == nil, err != nil
	return row, x.row && !row.Empty()
}

// taken lists the largest rows that a replica has merged from incomplete answers under its current actor ID.
type taken []takenRow

type takenRow struct {
	wire.KeyRow // without versions
	size        int
}

// These bound taken, which is sent with every request. With more large keys than this, the log is soon compacted.
const (
	maxTaken    = 256
	maxTakenKey = 1 << 10 // bytes per key
)

// note adds an answer's rows of at least least bytes, except those in left, which were not merged.
func (t *taken) note(rows []wire.KeyRow, left map[string]bool, least int) {
	for i := range rows {
		r := &rows[i]
		size := r.Row.Size()
		if r.Row.Delta == nil && size >= least && len(r.Key) <= maxTakenKey && !left[string(r.Key)] {
			*t = slices.DeleteFunc(*t, func(x takenRow) bool { return string(x.Key) == string(r.Key) })
			vector := causal.Row{Vector: slices.Clone(r.Row.Vector)}
			*t = append(*t, takenRow{wire.KeyRow{Slot: r.Slot, Key: slices.Clone(r.Key), Row: vector}, size})
		}
	}
	if len(*t) > maxTaken {
		slices.SortStableFunc(*t, func(a, b takenRow) int { return cmp.Compare(b.size, a.size) })
		*t = slices.Delete(*t, maxTaken, len(*t))
	}
}

func (t taken) rows() (list []wire.KeyRow) {
	for i := range t {
		list = append(list, t[i].KeyRow)
	}
	return list
}
