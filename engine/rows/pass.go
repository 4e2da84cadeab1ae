package rows

import "slices"

// Pass visits a partition's rows in memory once each, in steps. It begins on a fixed index, and shows the rows as they
// were then. If that pins more memory than the budget can spare, it continues on the current rows.
type Pass struct {
	index
	m    *Memory
	seen nameSet

	at, next Position // of the slice, and of the one after it
	slice    []Cell   // valid until the step ends
	read     int      // cells of slice

	fixed *pin // nil: index is the current one
}

// pin describes what the fixed index of a pass keeps from being freed.
type pin struct {
	table    int64 // bytes
	used     int64 // Memory.Used when the pass began
	released int64 // Memory.released then
	stepped  int64 // Options.Now of the last step, ms
}

const (
	pinnedShare = 16     // passes may pin 1/pinnedShare of the budget, or the part that is free
	pinKept     = 10_000 // ms after the last step
)

// Pass begins a pass. It need not be finished.
func (m *Memory) Pass(r *Part) *Pass {
	x := &Pass{m: m, seen: newNameSet(r.n)}
	if table := int64(len(r.cells)) * cellSize; table <= m.mayPin() {
		x.index = m.fixedIndex(r)
		x.fixed = &pin{table: table, used: m.Used(), released: m.released(), stepped: m.now()}
		m.fixedPasses = append(m.fixedPasses, x)
	}
	return x
}

// Resume begins a step. r is the partition's current Part. Until the step ends, only Discard may change the Memory.
func (x *Pass) Resume(r *Part) {
	if x.fixed != nil {
		x.fixed.stepped = x.m.now()
		return
	}
	x.index = index{&r.table, &x.m.slabs}
	x.slice, x.read, x.next = x.slice[:0], 0, x.at // the records may have moved
}

// Next returns the next record of a row that exists and its location, or a nil record at the end.
func (x *Pass) Next() (Record, Cell) {
	for {
		for x.read < len(x.slice) {
			c := x.slice[x.read]
			x.read++
			if rec := x.slabs.at(c.slab, c.off); x.seen.add(rec.Name()) && rec.Present() {
				return rec, c
			}
		}
		x.at = x.next
		if x.at.Done() {
			x.unfix()
			x.index = index{slabs: &x.m.slabs}
			return nil, Cell{}
		}
		x.slice, x.next = x.table.slice(x.slice[:0], x.at, walkAhead)
		x.read = 0
		x.slabs.touch(x.slice)
	}
}

// Has reports whether the pass has met a row or its deletion.
func (x *Pass) Has(name []byte) bool { return x.seen.has(name) }

// unfix releases the fixed index, if there is one.
func (x *Pass) unfix() {
	if x.fixed != nil {
		x.index, x.fixed = index{}, nil
		x.m.fixedPasses = slices.DeleteFunc(x.m.fixedPasses, func(other *Pass) bool { return other == x })
	}
}

// mayPin returns the bytes that all passes together may pin.
func (m *Memory) mayPin() int64 { return max(m.most-m.Used(), m.most/pinnedShare) }

// released returns the bytes of all slabs and large rows that were ever freed.
func (m *Memory) released() int64 { return m.slabs.released + m.slabs.large.released }

// tendPasses releases the fixed indexes that are idle or pin too much, the oldest first.
func (m *Memory) tendPasses(now int64) {
	var tables, used int64 // of this pass and the newer ones
	for i := len(m.fixedPasses) - 1; i >= 0; i-- {
		x := m.fixedPasses[i]
		p := x.fixed
		pinned := tables + p.table + min(used+p.used, m.released()-p.released)
		if pinned > m.mayPin() || now-p.stepped > pinKept || now < p.stepped {
			x.unfix()
			continue
		}
		tables, used = tables+p.table, used+p.used
	}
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
