package engine

import (
	"bytes"
	"errors"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Walk visits each row of a partition once, in no particular order, a few at a time, with ticks in between. A row
// appears as it was when the walk began, or in a later state. For rows in memory it is the former, while the budget has
// room for that: see rows.Pass. A Walk need not be closed.
//
// It verifies every checksum, including those in memory. A corrupt row in memory is evicted. The sorted store's copy
// then becomes the row, and the walk reports that copy or an Err.
type Walk struct {
	s     *writer
	p     ring.Partition
	deep  bool
	pass  *rows.Pass // over memory
	from  []byte     // next name in the sorted store; nil: not started
	ahead readAhead
	done  bool
	key   []byte       // scratch
	arena causal.Arena // scratch

	check  pages.Check // of a deep walk
	listed bool        // only check is left
	asKept bool        // pass rows in their stored form instead of flattened
}

// walkBytes limits the total size of the rows in one step of a walk.
const walkBytes = 1 << 20

// Walk starts a walk. A deep walk also reads the sorted store's copies of rows that are in memory, and rewrites corrupt
// copies from memory. It verifies the stored pages of paged rows too: a corrupt one makes its row unreadable.
func (s *writer) Walk(p ring.Partition, deep bool) *Walk {
	w := &Walk{s: s, p: p, deep: deep}
	r := s.replicas.of(p)
	if r == nil {
		w.done = true
		return w
	}
	w.pass = s.rows.Pass(r.rows)
	return w
}

// AsStored makes the walk pass large collections in their stored form, and returns it.
func (w *Walk) AsStored() *Walk {
	w.asKept = true
	return w
}

// Next calls fn for up to limit rows and reports whether the walk is complete. A row and its key are valid only during
// the call. An unreadable row has its Err and an empty State. Rows in unreadable blocks of the sorted store are
// skipped. With a Loader, a call may pass nothing, because it waits for the disk in the background.
func (w *Walk) Next(limit int, fn func(Row)) (done bool) {
	if w.done || w.s.writable() != nil || w.s.replicas.of(w.p) == nil {
		w.done = true
		return true
	}
	if !w.check.Next(walkBytes) || w.listed {
		w.done = w.listed && w.check.Next(0)
		return w.done
	}
	r, size := w.s.replicas.of(w.p), 0
	w.pass.Resume(r.rows)
	for limit > 0 && size < walkBytes {
		rec, at := w.pass.Next()
		if rec == nil {
			break
		}
		limit--
		size += len(rec) - len(rec.Value()) + w.pass.Size(rec.Value())
		if w.pass.IsLarge(rec.Value()) { // in memory it has no checksum
			w.show(r, rec.Name(), rec.Value(), nil, fn)
			continue
		}
		if _, err := format.Unseal(rec.Name(), rec.Value()); err != nil {
			w.s.dropCorrupt(r, at, rec)
			w.show(r, rec.Name(), nil, err, fn)
			continue
		}
		w.show(r, rec.Name(), rec.Value(), nil, fn)
	}
	if limit <= 0 || size >= walkBytes {
		return false
	}
	if w.done = w.s.rows.Complete() && !w.deep; w.done {
		return true
	}
	w.listed = w.sorted(r, limit, fn)
	w.done = w.listed && w.check.Next(0)
	return w.done
}

// sorted continues the walk in the sorted store, for up to limit rows.
func (w *Walk) sorted(r *replica, limit int, fn func(Row)) (done bool) {
	if w.from == nil {
		w.from = format.AppendSlot(nil, format.SpaceData, w.p, 0)
	}
	end := endOf(w.p)
	to := w.s.loader.readableTo(&w.ahead, w.from, end)
	if to == nil {
		return false
	}
	from, size := w.from, 0
	w.from = to
	var rewrite [][]byte
	err := w.s.sorted.Scan(from, to,
		func(name, value []byte, err error) bool {
			if limit <= 0 || size >= walkBytes {
				w.from = bytes.Clone(name)
				return false
			}
			limit--
			size += len(name) + w.pass.Size(value)
			if w.deep && err == nil && format.IsHead(value) {
				head, _ := w.pass.Decode(nil, value) // show reports a malformed one
				w.check.Add(head)
			}
			if w.pass.Has(name) { // shown already
				if err != nil && w.deep {
					rewrite = append(rewrite, bytes.Clone(name))
				}
				return true
			}
			w.show(r, name, value, err, fn)
			return true
		})
	if err != nil && !errors.Is(err, causal.ErrHole) {
		w.s.log.Error("data blocks are corrupt; the partition scan skips them", "partition", w.p, "error", err)
	}
	for _, name := range rewrite {
		w.s.rewrite(r, w.p, name)
	}
	return bytes.Equal(w.from, end)
}

func (w *Walk) show(r *replica, name, value []byte, err error, fn func(Row)) {
	row := Row{Slot: format.SlotOfRow(name)}
	ref, ok := format.ParseRowInto(w.key[:0], name)
	if !ok {
		return
	}
	row.Key, w.key = ref.Key, ref.Key
	row.Err = err
	if err == nil {
		var c causal.Row
		w.arena.Reset()
		if c, row.Err = w.pass.Decode(&w.arena, value); row.Err == nil {
			row.State, row.Err = r.view(c)
			if !w.asKept {
				row.State, row.Err = flatten(row.State, row.Err)
			}
		}
	}
	fn(row)
}

// dropCorrupt evicts a row whose bytes in memory are corrupt, if it is still there. The sorted store's copy, which may
// be the same, older or absent, becomes the row.
func (s *writer) dropCorrupt(r *replica, c rows.Cell, rec rows.Record) {
	s.sorted.Corruption.Count()
	s.sorted.Corruption.Note(rec.Name())
	there := s.rows.Discard(r.rows, c, rec)
	s.log.Error("a row in memory is corrupt", "partition", format.PartitionOf(rec.Name()),
		"slot", format.SlotOfRow(rec.Name()), "current", there)
	if !there {
		return
	}
	s.loader.rowsDropped()
	r.dead.forget()
	if !s.rows.Clean(rec) {
		r.counts.doubt()
	}
}

// rewrite writes a row again from memory, because its copy in the sorted store is corrupt.
func (s *writer) rewrite(r *replica, p ring.Partition, name []byte) {
	rec := s.rows.Peek(r.rows, name)
	if !rec.Present() || !s.rows.Clean(rec) { // it will be written anyway
		return
	}
	if c, err := s.rows.Decode(nil, rec.Value()); err == nil {
		s.log.Warn("repairing a corrupt row on disk from its copy in memory", "partition", p)
		s.put(r, p, name, c, nil)
		s.pushLarge()
	}
}
