package engine

import (
	"bytes"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Walk shows the rows of a partition once each, in no order, a few at a time, with ticks between. Rows in memory are
// shown as they were when the walk began; a row that was in the sorted store alone then, and was changed since, may be
// shown as it is now. It holds no resource that must be given back, but keeps memory alive until it is dropped.
//
// It verifies every checksum it meets, those in memory too. A row in memory that is damaged leaves memory: from then on
// the row is what the sorted store has, and is shown as that or with its Err.
type Walk struct {
	s     *writer
	p     ring.Partition
	deep  bool
	still *rows.Still // of memory, as it was at the beginning
	from  []byte      // where in the sorted store to go on, nil: it has not begun
	done  bool
	key   []byte       // scratch
	arena causal.Arena // scratch

	asKept bool // containers are shown in the form in which they are kept, and else as one list
}

// walkBytes ends a step of a walk early, bytes of rows.
const walkBytes = 1 << 20

// Walk begins a walk. A deep one also reads what the sorted store holds of rows that are in memory; one of those that
// is damaged is written again from memory.
func (s *writer) Walk(p ring.Partition, deep bool) *Walk {
	w := &Walk{s: s, p: p, deep: deep}
	r := s.replicas.of(p)
	if r == nil {
		w.done = true
		return w
	}
	w.still = s.rows.Still(r.rows)
	return w
}

// Next calls fn for up to limit rows and reports whether there are no more. The row's container is valid during the
// call only; its key is too. An unreadable row has its Err and an empty container. Block errors of the sorted store
// skip rows: what was skipped is not shown.
func (w *Walk) Next(limit int, fn func(Row)) (done bool) {
	if w.done || w.s.writable() != nil || w.s.replicas.of(w.p) == nil {
		w.done = true
		return true
	}
	r, size := w.s.replicas.of(w.p), 0
	for limit > 0 && size < walkBytes {
		rec, at := w.still.Next()
		if rec == nil {
			break
		}
		limit--
		size += len(rec) - len(rec.Value()) + w.still.Size(rec.Value())
		if w.still.IsLarge(rec.Value()) { // in memory it has no checksum
			w.show(r, rec.Name(), rec.Value(), nil, fn)
			continue
		}
		if _, err := format.Unseal(rec.Name(), rec.Value()); err != nil {
			w.s.dropDamaged(r, at, rec)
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
	w.done = w.sorted(r, limit, fn)
	return w.done
}

// sorted goes on in the sorted store, with limit rows.
func (w *Walk) sorted(r *replica, limit int, fn func(Row)) (done bool) {
	if w.from == nil {
		w.from = format.AppendSlot(nil, format.SpaceData, w.p, 0)
	}
	done = true
	size := 0
	var rewrite [][]byte
	err := w.s.sorted.Scan(w.from, format.After(format.AppendSpace(nil, format.SpaceData, w.p)),
		func(name, value []byte, err error) bool {
			if limit <= 0 || size >= walkBytes {
				w.from, done = bytes.Clone(name), false
				return false
			}
			limit--
			size += len(name) + len(value)
			if w.still.Has(name) { // shown already
				if err != nil && w.deep {
					rewrite = append(rewrite, bytes.Clone(name))
				}
				return true
			}
			w.show(r, name, value, err, fn)
			return true
		})
	if err != nil {
		w.s.log.Error("data blocks are corrupt; the partition scan skips them", "partition", w.p, "error", err)
	}
	for _, name := range rewrite {
		w.s.rewrite(r, w.p, name)
	}
	return done
}

func (w *Walk) show(r *replica, name, value []byte, err error, fn func(Row)) {
	row := Row{Slot: format.SlotOfRow(name)}
	ref, ok := format.ParseRowInto(w.key[:0], name)
	if !ok {
		return
	}
	row.Key, w.key = ref.Key, ref.Key
	if row.Err = err; err == nil {
		var c causal.Row
		w.arena.Reset()
		if c, row.Err = w.still.Decode(&w.arena, value); row.Err == nil {
			if row.Container = r.View(c); !w.asKept {
				row.Container = row.Container.Flat()
			}
		}
	}
	fn(row)
}

// dropDamaged takes a row out of memory whose bytes there changed by themselves, if it is still there. What is in the
// sorted store, the same row or an older one or none, is the row from now on.
func (s *writer) dropDamaged(r *replica, c rows.Cell, rec rows.Record) {
	s.sorted.Damage.Count()
	s.sorted.Damage.Note(rec.Name())
	there := s.rows.Discard(r.rows, c, rec)
	s.log.Error("a row in memory is corrupt", "partition", format.PartitionOf(rec.Name()),
		"slot", format.SlotOfRow(rec.Name()), "current", there)
	if !there {
		return
	}
	r.dead.forget()
	if s.rows.Clean(rec) {
		return
	}
	if bad, err := s.rows.ScratchDecode(rec.Value()); err == nil {
		r.counts.remove(r.summarize(rec.Name(), bad, len(rec.Container())), &s.stats)
	}
	was, now := len(rec.Value()), 0
	if older, err := s.sorted.Load(rec.Name()); err == nil && older != nil {
		now = len(older)
		if row, err := s.rows.Unpack(older); err == nil {
			now = rows.StoredSize(row, older) + format.SealSize
			r.counts.add(r.summarize(rec.Name(), row, now-format.SealSize), &s.stats)
		}
	}
	s.resize(r, len(rec.Name()), was, now)
}

// rewrite writes a row of memory again, because its copy in the sorted store is damaged.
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
