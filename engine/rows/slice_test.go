package rows

import "testing"

// longestRun returns the most occupied cells in a row, which bounds the probes of a search.
func (t *table) longestRun() (longest int) {
	run := 0
	for _, c := range t.cells {
		run++
		if c.slab == 0 {
			run = 0
		}
		longest = max(longest, run)
	}
	return longest
}

// Sweeps and garbage collection delete rows in the order in which they find them, and a switch of modes inserts them
// into another partition in that order. Neither may crowd a table, whose searches would then take quadratic time.
func TestFollowingAWalkDoesNotCrowdATable(t *testing.T) {
	const keys, longestAllowed = 200_000, 2000
	walks := map[string]func(*bench, func(Record)){
		"slices": func(b *bench, visit func(Record)) {
			for at := (Position{}); !at.Done(); {
				var some []Record
				some, at = b.Slice(b.part, at, 100)
				for _, rec := range some {
					visit(rec)
				}
			}
		},
		"pass": func(b *bench, visit func(Record)) {
			x := b.Pass(b.part)
			x.Resume(b.part)
			for rec, _ := x.Next(); rec != nil; rec, _ = x.Next() {
				visit(rec)
			}
		},
		"snapshot": func(b *bench, visit func(Record)) {
			x := b.Snapshot(b.part)
			for rec := x.Next(); rec != nil; rec = x.Next() {
				visit(rec)
			}
		},
	}
	for name, walk := range walks {
		t.Run(name, func(t *testing.T) {
			b := newBench(1 << 30)
			for key := range uint32(keys) {
				b.set(key, 1)
			}
			var copied table
			walk(b, func(rec Record) {
				copied.insert(Cell{hashOf(rec.Name()), 1, uint32(copied.n)})
				b.Forget(b.part, rec.Name())
				if copied.n%1000 > 0 {
					return
				}
				if from, to := b.part.longestRun(), copied.longestRun(); max(from, to) > longestAllowed {
					t.Fatalf("after %d rows, the longest run has %d cells in the source and %d in the copy",
						copied.n, from, to)
				}
			})
			if copied.n != keys || b.part.Len() != 0 {
				t.Errorf("the walk visited %d rows and left %d", copied.n, b.part.Len())
			}
		})
	}
}
