package rows

import "shoal/internal/causal"

// Still is a still picture of the rows of a partition in memory: records do not change, so that it has no copies. It
// keeps memory alive until it is dropped.
type Still struct {
	m     *Memory
	frame slabs
	table table
	at    int
}

// Still takes the picture.
func (m *Memory) Still(r *Part) *Still {
	x := &Still{m: m, table: table{cells: append([]Cell(nil), r.cells...), n: r.n, shift: r.shift}}
	x.frame.all, x.frame.large = append(x.frame.all, m.slabs.all...), m.slabs.large.still()
	return x
}

// Next is the next row, with the place where it was; a nil record: there are no more.
func (x *Still) Next() (rec Record, at Cell) {
	for ; x.at < len(x.table.cells); x.at++ {
		if x.at%walkAhead == 0 {
			x.touch()
		}
		c := x.table.cells[x.at]
		if c.slab == 0 {
			continue
		}
		if rec := x.frame.at(c.slab, c.off); rec.Present() {
			x.at++
			return rec, c
		}
	}
	return nil, Cell{}
}

// touch brings the next rows towards the processor together, so that the waits for memory overlap.
func (x *Still) touch() {
	sink := x.m.slabs.sink
	for _, c := range x.table.cells[x.at:min(len(x.table.cells), x.at+walkAhead)] {
		if b := x.frame.all[c.slab].buf; c.slab != 0 {
			b = b[c.off:]
			sink += uint32(b[0]) + uint32(b[min(64, len(b)-1)]) + uint32(b[min(128, len(b)-1)])
		}
	}
	x.m.slabs.sink = sink
}

// Has reports whether the picture has a row, or its deletion.
func (x *Still) Has(name []byte) bool { return x.table.find(&x.frame, hashOf(name), name) >= 0 }

// Size is memory.Size for a value of the picture.
func (x *Still) Size(value []byte) int { return x.frame.large.size(value) }

// IsLarge reports whether a value stands for a large collection, which has no seal.
func (x *Still) IsLarge(value []byte) bool { return x.frame.large.of(value) != nil }

// Decode is memory.Decode for a value of the picture, or of the sorted store.
func (x *Still) Decode(a *causal.Arena, value []byte) (causal.Row, error) {
	return x.frame.large.decode(a, value)
}

// Discard takes a record out of memory whose bytes there changed by themselves, if it is still there: what the sorted
// store has is the row from now on.
func (m *Memory) Discard(r *Part, at Cell, rec Record) (there bool) {
	i := r.findAt(at.hash, at.slab, at.off)
	if i < 0 {
		return false
	}
	m.complete, m.last.known = false, false
	m.Orders.Drop(r) // its name may be what is damaged
	rec[12] |= flagGarbage
	r.remove(i)
	m.slabs.unlive(at.slab, len(rec))
	return true
}
