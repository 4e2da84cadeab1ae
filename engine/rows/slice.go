package rows

import "math/bits"

// Position is how far a pass over a partition's table has come. The zero value is the start.
//
// A pass divides the hashes into equal blocks, and visits them in the order of their reversed bits, so that the blocks
// visited so far are always spread evenly. Callers delete rows as they visit them, or insert them into another table.
// In the order of the hashes, either would leave all rows of a table at one end, where searches take linear time.
type Position struct {
	covered uint64 // hashes that have been visited
	width   int    // a block has 1<<width hashes; chosen by the first slice
}

const (
	allHashes  = 1 << 32
	blockCells = 16 // at least, and fewer than twice as many, when a pass begins
)

// Done reports whether the pass has ended.
func (p Position) Done() bool { return p.covered == allHashes }

// slice appends the rows of up to n home cells to out, and returns the position of the next slice. The table may change
// between calls: a row that exists throughout is in exactly one of the slices.
func (t *table) slice(out []Cell, at Position, n int) ([]Cell, Position) {
	if t.n == 0 || at.Done() {
		return out, Position{covered: allHashes}
	}
	if at.covered == 0 {
		at.width = 32 - bits.Len(uint(len(t.cells)/(2*blockCells)))
	}
	block := uint64(bits.Reverse32(uint32(at.covered >> at.width)))
	from := block + at.covered%(1<<at.width)
	to := min(block+1<<at.width, t.leastHashAt(t.home(uint32(from))+n))
	at.covered += to - from
	return t.appendRange(out, from, to), at
}

// leastHashAt returns the lowest hash whose home is not before a cell.
func (t *table) leastHashAt(cell int) uint64 {
	size := uint64(len(t.cells))
	return (min(uint64(cell), size)<<32 + size - 1) / size
}

// appendRange appends the rows whose hashes are in [from, to), which must not be empty.
func (t *table) appendRange(out []Cell, from, to uint64) []Cell {
	first := t.home(uint32(from))
	homes := t.home(uint32(to-1)) + 1 - first
	for i, seen := first, 0; seen < homes || seen < len(t.cells) && t.cells[i].slab != 0; i, seen = t.next(i), seen+1 {
		if c := t.cells[i]; c.slab != 0 && uint64(c.hash) >= from && uint64(c.hash) < to {
			out = append(out, c)
		}
	}
	return out
}

// Slice returns about n records of a partition, starting at a position, and the next position. The partition may change
// between calls: a row that exists throughout is in one of the slices.
func (m *Memory) Slice(r *Part, from Position, n int) (out []Record, next Position) {
	cells, next := r.slice(nil, from, min(n, walkAhead))
	m.slabs.touch(cells)
	for _, c := range cells {
		out = append(out, m.slabs.at(c.slab, c.off))
	}
	return out, next
}
