package rows

import (
	"bytes"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// dirtyRows are the rows that a segment was the first to be written in since they were clean or last in another.
type dirtyRows struct {
	segment uint32
	rows    []rowID
}

// rowID finds a row in memory, or a few others with the same hash.
type rowID struct {
	hash uint32
	p    ring.Partition
}

// unspilled knows which rows the log has and the sorted store lacks.
type unspilled struct {
	segment uint32      // of the log that is written
	dirty   []dirtyRows // per live segment
	spilled uint32      // segments up to it are in the sorted store
}

// Segment is the one of the log that is written.
func (x *unspilled) Segment() uint32 { return x.segment }

// BeginSegment says that the log goes on in a new segment.
func (x *unspilled) BeginSegment(num uint32) {
	x.segment = num
	x.dirty = append(x.dirty, dirtyRows{segment: num})
}

// SpilledTo is the segment up to which the sorted store has all rows.
func (x *unspilled) SpilledTo() uint32 { return x.spilled }

// Clean reports whether the sorted store has a record as it is.
func (x *unspilled) Clean(rec Record) bool { return rec.segment() <= x.spilled }

// note notes a row that was written for the first time in the present segment.
func (x *unspilled) note(id rowID) {
	d := &x.dirty[len(x.dirty)-1]
	d.rows = append(d.rows, id)
}

// Spill is the rows whose last write lies in segments that are to be given back. The single caller gathers them, a few
// at a time: slices of slabs, no copies. Then they may be read beside it.
type Spill struct {
	lists    []dirtyRows
	list, at int // how far gathering has come
	rows     []Record
	large    map[string]causal.Row // those that rows stand for, as they were when they were gathered
}

// Spill begins with the segments up to one.
func (x *unspilled) Spill(through uint32) Spill {
	out := Spill{large: map[string]causal.Row{}}
	for _, d := range x.dirty {
		if d.segment <= through {
			out.lists = append(out.lists, d)
		}
	}
	return out
}

// Gather collects up to limit rows; done says that all are.
func (m *Memory) Gather(x *Spill, limit int) (done bool) {
	for ; x.list < len(x.lists); x.list, x.at = x.list+1, 0 {
		l := &x.lists[x.list]
		for ; x.at < len(l.rows); x.at++ {
			if limit--; limit < 0 {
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

// gatherAhead is how many rows have their waits for memory overlap: see Touch.
const gatherAhead = 32

func (m *Memory) touchHomes(ids []rowID) {
	var sink uint32
	for _, id := range ids {
		if t := &m.parts[id.p].table; t.n > 0 {
			sink += t.cells[id.hash>>t.shift].slab
		}
	}
	m.slabs.sink = sink
}

func (m *Memory) gatherRow(x *Spill, segment uint32, id rowID) {
	t := &m.part(id.p).table
	if t.n == 0 {
		return
	}
	mask := len(t.cells) - 1
	for i := int(id.hash >> t.shift); t.cells[i].slab != 0; i = (i + 1) & mask {
		// Most rows were written again since, which their slab tells without a wait for the record's memory.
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

// Len is how many rows were gathered.
func (x *Spill) Len() int { return len(x.rows) }

// Show calls fn with the names and sealed values of what was gathered, in order. A value of no bytes is a deletion.
func (x *Spill) Show(fn func(name, value []byte)) {
	slices.SortFunc(x.rows, func(a, b Record) int { return bytes.Compare(a.Name(), b.Name()) })
	var last []byte
	for _, rec := range x.rows {
		name := rec.Name()
		if bytes.Equal(name, last) { // two rows of one hash are gathered twice
			continue
		}
		value := rec.Value()
		if large, ok := x.large[string(name)]; ok {
			value = format.Sealed(name, large)
		}
		fn(name, value)
		last = name
	}
}

// Spilled says that the sorted store has all rows of the segments up to one.
func (m *Memory) Spilled(through uint32) {
	m.spilled, m.barren = through, 0
	for len(m.dirty) > 0 && m.dirty[0].segment <= through {
		m.dirty = m.dirty[1:]
	}
}
