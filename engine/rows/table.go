package rows

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"

	"shoal/engine/format"
)

// table is a hash table of one partition's rows in memory, with open addressing and linear probing. The upper bits of
// the hash give the home cell. Hashes are stored, so growing reads no rows. One table per partition keeps resizes short
// and lets a scan visit only its own partition.
type table struct {
	cells []Cell
	n     int
	shift uint8 // 32 - log2(len(cells))
}

// Cell locates a record: its slab, its offset and the hash of its name.
type Cell struct{ hash, slab, off uint32 } // slab 0: empty

const (
	leastCells = 8
	cellSize   = 12 // bytes
)

// hashSeed is an odd random number per process, so that clients cannot choose keys that collide.
var hashSeed = maphash.Comparable(maphash.MakeSeed(), 0) | 1

// hashOf hashes a row's name. The name already contains the slot and a hash of the key, so multiplying them by the seed
// is enough.
func hashOf(name []byte) uint32 {
	return uint32(binary.BigEndian.Uint64(name[format.KeyAt-8:]) * hashSeed >> 32)
}

// find returns the index of the row's cell, -1 when the table does not have it.
func (t *table) find(m *slabs, hash uint32, name []byte) int {
	if t.n == 0 {
		return -1
	}
	mask := len(t.cells) - 1
	for i := int(hash >> t.shift); ; i = (i + 1) & mask {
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
	mask := len(t.cells) - 1
	for i := int(hash >> t.shift); ; i = (i + 1) & mask {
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
		t.grow()
	}
	t.place(c)
	t.n++
}

func (t *table) place(c Cell) {
	mask := len(t.cells) - 1
	i := int(c.hash >> t.shift)
	for t.cells[i].slab != 0 {
		i = (i + 1) & mask
	}
	t.cells[i] = c
}

func (t *table) grow() {
	old := t.cells
	size := max(leastCells, 2*len(old))
	t.cells = make([]Cell, size)
	t.shift = 32
	for ; size > 1; size >>= 1 {
		t.shift--
	}
	for _, c := range old {
		if c.slab != 0 {
			t.place(c)
		}
	}
}

// allHashes is above every hash.
const allHashes = 1 << 32

// slice returns about n cells, starting at hash from, and the hash at which the next slice starts. The table may change
// between calls: a row that exists throughout is in one of the slices.
func (t *table) slice(from uint64, n int) (out []Cell, next uint64) {
	if t.n == 0 {
		return nil, allHashes
	}
	mask, first := len(t.cells)-1, int(from>>t.shift)
	last := min(first+n, len(t.cells)) // homes in [first, last)
	for i := first; i < last || i <= first+mask && t.cells[i&mask].slab != 0; i++ {
		c := t.cells[i&mask]
		if home := int(c.hash >> t.shift); c.slab != 0 && home >= first && home < last {
			out = append(out, c)
		}
	}
	return out, uint64(last) << t.shift
}

// remove empties a cell and shifts back the cells that it had displaced.
func (t *table) remove(i int) {
	t.n--
	mask := len(t.cells) - 1
	for j := (i + 1) & mask; t.cells[j].slab != 0; j = (j + 1) & mask {
		home := int(t.cells[j].hash >> t.shift)
		if (j-home)&mask >= (j-i)&mask {
			t.cells[i] = t.cells[j]
			i = j
		}
	}
	t.cells[i] = Cell{}
}
