package rows

import "shoal/internal/causal"

// Snapshot is a fixed view of a partition's rows in memory. Records are immutable, so it does not copy them. It pins
// their memory while it is referenced.
type Snapshot struct {
	m     *Memory
	frame slabs
	table table
	next  Position
	slice []Cell // the one before next
	at    int    // in slice
}

// Snapshot takes a snapshot of a partition.
func (m *Memory) Snapshot(r *Part) *Snapshot {
	x := &Snapshot{m: m, table: table{cells: append([]Cell(nil), r.cells...), n: r.n}}
	x.frame.all, x.frame.large = append(x.frame.all, m.slabs.all...), m.slabs.large.still()
	return x
}

// Next returns the next record and its location, or a nil record at the end.
func (x *Snapshot) Next() (rec Record, at Cell) {
	for {
		if rec, at := x.nextOfSlice(); rec != nil || !x.nextSlice() {
			return rec, at
		}
		x.touch()
	}
}

// NextUnlocked is Next for a goroutine that runs beside the Memory's owner. It must not read the record's flags.
func (x *Snapshot) NextUnlocked() Record {
	for {
		if rec, _ := x.nextOfSlice(); rec != nil || !x.nextSlice() {
			return rec
		}
	}
}

// nextOfSlice returns the next present record of the current slice, or nil if it has no more.
func (x *Snapshot) nextOfSlice() (Record, Cell) {
	for x.at < len(x.slice) {
		c := x.slice[x.at]
		x.at++
		if rec := x.frame.at(c.slab, c.off); rec.Present() {
			return rec, c
		}
	}
	return nil, Cell{}
}

// nextSlice moves on to the next slice, and reports whether there was one.
func (x *Snapshot) nextSlice() bool {
	if x.next.Done() {
		return false
	}
	x.slice, x.next = x.table.slice(x.slice[:0], x.next, walkAhead)
	x.at = 0
	return true
}

// touch prefetches the rows of the current slice, so that their cache misses overlap.
func (x *Snapshot) touch() {
	sink := x.m.slabs.sink
	for _, c := range x.slice {
		b := x.frame.all[c.slab].buf[c.off:]
		sink += uint32(b[0]) + uint32(b[min(64, len(b)-1)]) + uint32(b[min(128, len(b)-1)])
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
