package rows

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"

	"shoal/engine/format"
)

// table is a hash table of one partition's rows in memory, with open addressing and linear probing. It may have any
// size, and home cells are in the order of the hashes. Hashes are stored, so resizing reads no rows. One table per
// partition keeps resizes short and lets a scan visit only its own partition.
type table struct {
	cells []Cell
	n     int
}

// Cell locates a record: its slab, its offset and the hash of its name.
type Cell struct{ hash, slab, off uint32 } // slab 0: empty

const (
	leastCells  = 8
	shrinkAbove = 64 // cells
	cellSize    = 12 // bytes
)

// hashSeed is an odd random number per process, so that clients cannot choose keys that collide.
var hashSeed = maphash.Comparable(maphash.MakeSeed(), 0) | 1

// hashOf hashes a row's name. The name already contains the slot and a hash of the key, so multiplying them by the seed
// is enough.
func hashOf(name []byte) uint32 {
	return uint32(binary.BigEndian.Uint64(name[format.KeyAt-8:]) * hashSeed >> 32)
}

// home returns the index of the cell at which the search for a hash starts.
func (t *table) home(hash uint32) int { return int(uint64(hash) * uint64(len(t.cells)) >> 32) }

// next returns the index of the cell that is probed after cell i.
func (t *table) next(i int) int {
	i++
	if i == len(t.cells) {
		return 0
	}
	return i
}

// distance returns the number of probes from one cell to another.
func (t *table) distance(from, to int) int {
	if to < from {
		to += len(t.cells)
	}
	return to - from
}

// find returns the index of the row's cell, -1 when the table does not have it.
func (t *table) find(m *slabs, hash uint32, name []byte) int {
	if t.n == 0 {
		return -1
	}
	for i := t.home(hash); ; i = t.next(i) {
		c := &t.cells[i]
		if c.slab == 0 {
			return -1
		}
		if c.hash == hash && bytes.Equal(m.at(c.slab, c.off).Name(), name) {
			return i
		}
	}
}

// findAt returns the index of the cell that points at a record, -1 when none does: then the record is garbage.
func (t *table) findAt(hash, slab, off uint32) int {
	if t.n == 0 {
		return -1
	}
	for i := t.home(hash); ; i = t.next(i) {
		c := &t.cells[i]
		if c.slab == 0 {
			return -1
		}
		if c.slab == slab && c.off == off {
			return i
		}
	}
}

// insert adds a row that the table does not have.
func (t *table) insert(c Cell) {
	if (t.n+1)*5 > len(t.cells)*4 {
		t.resize()
	}
	t.place(c)
	t.n++
}

func (t *table) place(c Cell) {
	i := t.home(c.hash)
	for t.cells[i].slab != 0 {
		i = t.next(i)
	}
	t.cells[i] = c
}

// sparse reports whether the table should shrink.
func (t *table) sparse() bool { return len(t.cells) > shrinkAbove && t.n < len(t.cells)/4 }

// resize moves the rows into a table that they fill to three fifths, and so to at most four fifths until it grows
// again. A row then takes 15 to 20 bytes of it; doubling would make that up to 30.
func (t *table) resize() {
	old := t.cells
	t.cells = slices.Grow([]Cell(nil), max(leastCells, (t.n+1)*5/3))
	t.cells = t.cells[:cap(t.cells)] // the allocator has rounded up
	for _, c := range old {
		if c.slab != 0 {
			t.place(c)
		}
	}
}

// remove empties a cell and shifts back the cells that it had displaced.
func (t *table) remove(i int) {
	t.n--
	for j := t.next(i); t.cells[j].slab != 0; j = t.next(j) {
		if t.distance(t.home(t.cells[j].hash), j) >= t.distance(i, j) {
			t.cells[i] = t.cells[j]
			i = j
		}
	}
	t.cells[i] = Cell{}
}
