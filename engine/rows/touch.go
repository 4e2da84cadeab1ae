package rows

// Toucher reads a batch of rows into the processor's cache, so that their cache misses overlap.
type Toucher struct {
	slabs *slabs
	list  []touch
}

// Add puts a row into the batch. Load must follow before the partition changes.
func (x *Toucher) Add(r *Part, name []byte) {
	if r.n > 0 {
		hash := hashOf(name)
		x.list = append(x.list, touch{table: &r.table, at: r.home(hash), hash: hash})
	}
}

// Load reads the rows and empties the batch. Cache misses overlap only if there is little computation and no
// mispredicted branch between them. Hence three passes: load the cells, locate the rows, load them.
func (x *Toucher) Load() {
	list, sink := x.list, uint32(0)
	for i := range list {
		sink += list[i].table.cells[list[i].at].slab
	}
	for i := range list {
		t := &list[i]
		for range touchCells {
			c := t.table.cells[t.at]
			if c.slab == 0 {
				break
			}
			if c.hash == t.hash {
				t.record = x.slabs.all[c.slab].buf[c.off:]
				break
			}
			t.at = t.table.next(t.at)
		}
	}
	for i := range list {
		if b, last := list[i].record, len(list[i].record)-1; last >= 0 {
			sink += uint32(b[0] + b[min(64, last)] + b[min(128, last)] + b[min(192, last)]) // one byte per cache line
		}
	}
	clear(list)
	x.list = list[:0]
	x.slabs.sink = sink
}

// touch is where a row's cell may be.
type touch struct {
	table  *table
	at     int
	hash   uint32
	record []byte // and what follows it in its slab; nil: not found
}

// touchCells is how many cells Load probes from a row's home position.
const touchCells = 32
