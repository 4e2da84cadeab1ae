package rows

import (
	"slices"

	"shoal/internal/causal"
)

// index finds a partition's records.
type index struct {
	table *table
	slabs *slabs
}

// fixedIndex returns an index of a partition's rows as they are now. Records are immutable, so it does not copy them.
// It pins the memory of all partitions while it is referenced.
func (m *Memory) fixedIndex(r *Part) index {
	return index{
		&table{cells: slices.Clone(r.cells), n: r.n},
		&slabs{all: slices.Clone(m.slabs.all), large: m.slabs.large.still()},
	}
}

// dirtyIndex is fixedIndex without the slabs whose records are all in the sorted store.
func (m *Memory) dirtyIndex(r *Part) index {
	kept := &slabs{all: make([]slab, len(m.slabs.all))}
	kept.large = largeRows{list: make([]*largeRow, len(m.slabs.large.list)), pages: m.Pages}
	isDirty := func(c Cell) bool { return c.slab != 0 && m.slabs.all[c.slab].newest > m.spilled }
	rows := 0
	for _, c := range r.cells {
		if isDirty(c) {
			rows++
		}
	}
	t := &table{cells: make([]Cell, max(leastCells, rows*4/3+1)), n: rows}
	for _, c := range r.cells {
		if !isDirty(c) {
			continue
		}
		t.place(c)
		kept.all[c.slab] = m.slabs.all[c.slab]
		if !m.slabs.large.empty() { // saves reading the record
			kept.large.share(&m.slabs.large, m.slabs.at(c.slab, c.off).Value())
		}
	}
	return index{t, kept}
}

// Snapshot is a fixed view of a partition's rows in memory. It pins their memory while it is referenced. Any one
// goroutine may read it beside the Memory's owner, but must not read the records' flags.
type Snapshot struct {
	index
	next  Position
	slice []Cell // the one before next
	at    int    // in slice
}

// Snapshot takes a snapshot of all rows of a partition that are in memory.
func (m *Memory) Snapshot(r *Part) *Snapshot { return &Snapshot{index: m.fixedIndex(r)} }

// DirtySnapshot takes a snapshot that may omit the rows that the sorted store has. It pins only as much as the log
// allows to be dirty.
func (m *Memory) DirtySnapshot(r *Part) *Snapshot { return &Snapshot{index: m.dirtyIndex(r)} }

// FitsTwice reports whether the budget would hold even if a snapshot pinned all that is in memory now.
func (m *Memory) FitsTwice() bool { return m.Used() <= m.most/2 }

// Next returns the next record of a row that exists, or nil at the end.
func (x *Snapshot) Next() Record {
	for {
		for x.at < len(x.slice) {
			c := x.slice[x.at]
			x.at++
			if rec := x.slabs.at(c.slab, c.off); rec.Present() {
				return rec
			}
		}
		if x.next.Done() {
			return nil
		}
		x.slice, x.next = x.table.slice(x.slice[:0], x.next, walkAhead)
		x.at = 0
	}
}

// Has reports whether the snapshot has a row or its deletion.
func (x *Snapshot) Has(name []byte) bool { return x.table.find(x.slabs, hashOf(name), name) >= 0 }

// Size is Memory.Size for a value from the index or the sorted store.
func (x index) Size(value []byte) int { return x.slabs.large.size(value) }

// IsLarge reports whether a value is a placeholder for a large collection, which has no seal.
func (x index) IsLarge(value []byte) bool { return x.slabs.large.of(value) != nil }

// Decode is Memory.Decode for a value from the index or the sorted store.
func (x index) Decode(a *causal.Arena, value []byte) (causal.Row, error) {
	return x.slabs.large.decode(a, value)
}
