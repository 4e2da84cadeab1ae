package rows

import "shoal/internal/causal"

// Snapshot is a fixed view of a partition's rows in memory. Records are immutable, so it does not copy them. It pins
// their memory while it is referenced.
type Snapshot struct {
	m      *Memory
	frame  slabs
	table  table
	at     int
	stride uint64 // of NextUnlocked
}

// Snapshot takes a snapshot of a partition.
func (m *Memory) Snapshot(r *Part) *Snapshot {
	x := &Snapshot{m: m, table: table{cells: append([]Cell(nil), r.cells...), n: r.n}}
	x.frame.all, x.frame.large = append(x.frame.all, m.slabs.all...), m.slabs.large.still()
	x.stride = strideOver(len(r.cells))
	return x
}

// strideOver returns a step that reaches each of size cells once, and spreads any number of steps evenly: the golden
// section of size, or the next number that has no divisor in common with it.
func strideOver(size int) uint64 {
	for stride := uint64(size)*618_034/1_000_000 + 1; ; stride++ {
		a, b := stride, uint64(size)
		for b != 0 {
			a, b = b, a%b
		}
		if a == 1 {
			return stride
		}
	}
}

// Next returns the next record and its location, or a nil record at the end.
func (x *Snapshot) Next() (rec Record, at Cell) {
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

// NextUnlocked is Next for a goroutine that runs beside the Memory's owner. It must not read the record's flags.
//
// It jumps through the table, because the caller may write the rows to another partition. In the order of their hashes
// they would crowd into one end of that partition's growing table, and take quadratic time.
func (x *Snapshot) NextUnlocked() Record {
	for size := len(x.table.cells); x.at < size; {
		c := x.table.cells[uint64(x.at)*x.stride%uint64(size)]
		x.at++
		if c.slab == 0 {
			continue
		}
		if rec := x.frame.at(c.slab, c.off); rec.Present() {
			return rec
		}
	}
	return nil
}

// touch prefetches the next rows, so that their cache misses overlap.
func (x *Snapshot) touch() {
	sink := x.m.slabs.sink
	for _, c := range x.table.cells[x.at:min(len(x.table.cells), x.at+walkAhead)] {
		if b := x.frame.all[c.slab].buf; c.slab != 0 {
			b = b[c.off:]
			sink += uint32(b[0]) + uint32(b[min(64, len(b)-1)]) + uint32(b[min(128, len(b)-1)])
		}
	}
	x.m.slabs.sink = sink
}

// Has reports whether the snapshot has a row or its deletion.
func (x *Snapshot) Has(name []byte) bool { return x.table.find(&x.frame, hashOf(name), name) >= 0 }

// Size is Memory.Size for a value from the snapshot.
func (x *Snapshot) Size(value []byte) int { return x.frame.large.size(value) }

// IsLarge reports whether a value is a placeholder for a large collection, which has no seal.
func (x *Snapshot) IsLarge(value []byte) bool { return x.frame.large.of(value) != nil }

// Decode is Memory.Decode for a value from the snapshot or the sorted store.
func (x *Snapshot) Decode(a *causal.Arena, value []byte) (causal.Row, error) {
	return x.frame.large.decode(a, value)
}

// Discard removes a corrupt record from memory and reports whether it was still there. The sorted store's copy becomes
// the row.
func (m *Memory) Discard(r *Part, at Cell, rec Record) (there bool) {
	i := r.findAt(at.hash, at.slab, at.off)
	if i < 0 {
		return false
	}
	m.complete, m.last.known = false, false
	m.Orders.Drop(r) // the name itself may be corrupt
	rec[12] |= flagGarbage
	r.remove(i)
	m.slabs.unlive(at.slab, len(rec))
	return true
}
