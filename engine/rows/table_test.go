package rows

import (
	"math/rand/v2"
	"testing"
)

// A row takes at most 25 bytes of a table at every size, allowing for the allocator's rounding.
func TestTablesStayDense(t *testing.T) {
	var x table
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range uint32(50_000) {
		x.insert(Cell{rng.Uint32(), 1, i})
		if x.n > 100 && len(x.cells)*cellSize > 25*(x.n+1) {
			t.Fatalf("%d cells for %d rows", len(x.cells), x.n)
		}
	}
}

func TestSlicesHaveEachRowOnceWhileTheTableChanges(t *testing.T) {
	for seed := range uint64(50) {
		var x table
		rng := rand.New(rand.NewPCG(seed, 1))
		stay := []Cell{{0, 1, 0}, {allHashes - 1, 1, 1}, {allHashes - 1, 1, 2}}
		for i := range rng.Uint32N(300) {
			stay = append(stay, Cell{rng.Uint32(), 1, 3 + i})
		}
		for _, c := range stay {
			x.insert(c)
		}
		seen := map[Cell]int{}
		var passing []Cell
		for from := (Position{}); !from.Done(); {
			var some []Cell
			some, from = x.slice(nil, from, 1+rng.IntN(40))
			for _, c := range some {
				seen[c]++
			}
			for _, c := range passing {
				x.remove(x.findAt(c.hash, c.slab, c.off))
				if x.sparse() {
					x.resize()
				}
			}
			passing = passing[:0]
			for i := range rng.Uint32N(2) * rng.Uint32N(1000) {
				passing = append(passing, Cell{rng.Uint32(), 2, i})
				x.insert(passing[i])
			}
		}
		for _, c := range stay {
			if seen[c] != 1 {
				t.Fatalf("seed %d: %v was in %d slices", seed, c, seen[c])
			}
		}
	}
}
