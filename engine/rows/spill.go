package rows

import (
	"cmp"
	"slices"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/internal/causal"
	"shoal/ring"
)

// dirtyRows lists the rows whose record was assigned to a segment. A row is listed once, however often it is rewritten
// in that segment.
type dirtyRows struct {
	segment uint32
	rows    []rowID
}

// rowID identifies a row in memory, along with any others that have the same hash.
type rowID struct {
	hash uint32
	p    ring.Partition
}

const rowIDSize = 8 // bytes

// unspilled tracks the rows that are in the log but not yet in the sorted store.
type unspilled struct {
	segment uint32      // current log segment
	dirty   []dirtyRows // per live segment
	spilled uint32      // segments up to it are in the sorted store

	spilling uint32 // a checkpoint has begun on the segments up to it
}

// Segment returns the current log segment.
func (x *unspilled) Segment() uint32 { return x.segment }

// BeginSegment records that the log has rotated to a new segment.
func (x *unspilled) BeginSegment(num uint32) {
	x.segment = num
	x.dirty = append(x.dirty, dirtyRows{segment: num})
}

// SpilledTo is the segment up to which the sorted store has all rows.
func (x *unspilled) SpilledTo() uint32 { return x.spilled }

// Clean reports whether the sorted store has the record's current value.
func (x *unspilled) Clean(rec Record) bool { return rec.segment() <= x.spilled }

// bytes returns the memory that the lists take.
func (x *unspilled) bytes() (n int64) {
	for i := range x.dirty {
		n += int64(cap(x.dirty[i].rows)) * rowIDSize
	}
	return n
}

// note records a row's first write in the current segment.
func (x *unspilled) note(id rowID) {
	d := &x.dirty[len(x.dirty)-1]
	d.rows = append(d.rows, id)
}

// Spill holds the rows whose last write is in the segments that a checkpoint will recycle. The store's caller gathers
// them a few at a time, as slices of slabs rather than copies. Another goroutine may then read them.
type Spill struct {
	lists    []dirtyRows
	list, at int // how far gathering has come
	rows     []Record
	large    map[string]causal.Row // large collections behind placeholders, as of when they were gathered
	pages    *pages.Update         // see AddPages
}

// Spill starts a Spill of the segments up to through.
func (x *unspilled) Spill(through uint32) Spill {
	x.spilling = max(x.spilling, through)
	out := Spill{large: map[string]causal.Row{}}
	for _, d := range x.dirty {
		if d.segment <= through {
			out.lists = append(out.lists, d)
		}
	}
	return out
}

// Gather collects up to limit rows and reports whether all have been collected.
func (m *Memory) Gather(x *Spill, limit int) (done bool) {
	for ; x.list < len(x.lists); x.list, x.at = x.list+1, 0 {
		l := &x.lists[x.list]
		for ; x.at < len(l.rows); x.at++ {
			limit--
			if limit < 0 {
				return false
			}
			if x.at%gatherAhead == 0 {
				m.touchHomes(l.rows[x.at:min(x.at+gatherAhead, len(l.rows))])
			}
			m.gatherRow(x, l.segment, l.rows[x.at])
		}
		l.rows = nil
	}
	return true
}

// gatherAhead is how many rows are prefetched together; see Touch.
const gatherAhead = 32

func (m *Memory) touchHomes(ids []rowID) {
	var sink uint32
	for _, id := range ids {
		if t := &m.parts[id.p].table; t.n > 0 {
			sink += t.cells[t.home(id.hash)].slab
		}
	}
	m.slabs.sink = sink
}

func (m *Memory) gatherRow(x *Spill, segment uint32, id rowID) {
	t := &m.part(id.p).table
	if t.n == 0 {
		return
	}
	for i := t.home(id.hash); t.cells[i].slab != 0; i = t.next(i) {
		// Most rows were rewritten since. The slab reveals that without a cache miss on the record.
		if c := t.cells[i]; c.hash == id.hash && m.slabs.all[c.slab].oldest <= segment {
			if rec := m.slabs.at(c.slab, c.off); rec.segment() == segment {
				x.rows = append(x.rows, rec)
				if l := m.slabs.large.of(rec.Value()); l != nil {
					l.taken = true
					x.large[string(rec.Name())] = l.row
				}
			}
		}
	}
}

// DropReplaced removes the gathered rows that have been deleted, or logged again in full, after the segment through.
// The checkpoint then depends on the log up to now. A row that is still large stays, because its later writes
// may be deltas on the gathered state.
func (m *Memory) DropReplaced(x *Spill, through uint32) {
	x.rows = slices.DeleteFunc(x.rows, func(gathered Record) bool {
		name := gathered.Name()
		rec := m.Peek(m.part(format.PartitionOf(name)), name)
		if rec == nil || rec.segment() <= through {
			return false
		}
		if _, large := x.large[string(name)]; large && rec.Present() && m.slabs.large.of(rec.Value()) != nil {
			return false
		}
		delete(x.large, string(name))
		return true
	})
}

// Len is how many rows were gathered.
func (x *Spill) Len() int { return len(x.rows) }

// Each calls fn with the names and sealed values of what was gathered, in order, after AddPages and the update's Write.
// A value of no bytes is a deletion.
func (x *Spill) Each(fn func(name, value []byte)) {
	for _, rec := range x.rows {
		name, value := rec.Name(), rec.Value()
		if large, ok := x.large[string(name)]; ok {
			if value, ok = x.pages.Head(name); !ok {
				value = format.Sealed(name, large)
			}
		}
		fn(name, value)
	}
}

// Spilled records that the sorted store has all rows of the segments up to through.
func (m *Memory) Spilled(through uint32) {
	m.spilled, m.barren = through, 0
	for len(m.dirty) > 0 && m.dirty[0].segment <= through {
		m.dirty = slices.Delete(m.dirty, 0, 1)
	}
}

// Vectors calls fn for each partition with gathered rows, after AddPages, with the join of their vectors. An error
// means that a row cannot be decoded.
func (x *Spill) Vectors(fn func(p ring.Partition, all causal.Vector, err error)) {
	var arena causal.Arena
	var all causal.Vector
	var failed error
	for i, rec := range x.rows {
		row, large := x.large[string(rec.Name())]
		if !large && rec.Present() {
			var err error
			arena.Reset()
			row, err = arena.Decode(rec.Value()[format.SealSize:])
			failed = cmp.Or(failed, err)
		}
		if !all.CoversAll(row.Vector) {
			all = slices.Clone(all.Join(row.Vector)) // the join may be the row's own vector
		}
		if p := format.PartitionOf(rec.Name()); i+1 == len(x.rows) || format.PartitionOf(x.rows[i+1].Name()) != p {
			fn(p, all, failed)
			all, failed = nil, nil
		}
	}
}
