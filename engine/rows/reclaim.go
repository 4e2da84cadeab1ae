package rows

import "shoal/engine/format"

// Reclamation copies the live records of one slab at a time to the current slab and frees the old one. It runs when the
// slabs hold too much garbage, or when memory is over budget. In the second case, it evicts instead of copying any row
// that is unchanged in Pebble and was not used since the previous pass.
//
// The tolerated garbage depends on memory pressure. While half of the budget is free, the slabs may hold four times the
// live data: a slab then has few or no live rows left when its turn comes, so copying is almost free. Beyond that they
// may hold twice the live data. So the slabs hold at most
//
//	max(reclaimFloor, min(4 * live, half of the budget), 2 * live)
//
// plus what one tick adds, because reclamation keeps pace with writes. Rows that are never rewritten produce no
// garbage.

const (
	reclaimPerWork = 3 // records looked at per row written
	reclaimPerRead = 6
	reclaimFloor   = 4 << 20 // bytes below which garbage does not matter
)

// Used returns the bytes of the budget in use, including those reported by SetExternalBytes.
func (m *Memory) Used() int64 {
	return m.slabs.held + m.slabs.large.memory + m.cellBytes + m.Orders.bytes() + m.external
}

// Tend must be called periodically. It reads the clock, and lets orders be built and expire.
func (m *Memory) Tend() {
	m.uses.now = m.now()
	m.Orders.tend(m.uses.now)
}

// Reclaim reclaims memory in proportion to work, the number of rows and dots written.
func (m *Memory) Reclaim(work int) { m.reclaim(reclaimPerWork * work) }

func (m *Memory) overBudget() bool { return m.Used() > m.most }

// reclaim examines up to limit records, if memory needs reclaiming.
func (m *Memory) reclaim(limit int) {
	for limit > 0 {
		if m.slabs.emptying == 0 && !m.pickSlab() {
			return
		}
		limit = m.emptySlab(limit)
	}
}

// wasteful reports whether the slabs hold too much garbage.
func (x *slabs) wasteful(roomy bool) bool {
	if x.held < reclaimFloor {
		return false
	}
	if roomy {
		return x.live <= x.held/4
	}
	return x.live <= x.held/2
}

// pickSlab chooses the next slab to empty: when over budget, the next in CLOCK order, otherwise the one with the most
// garbage.
func (m *Memory) pickSlab() bool {
	x := &m.slabs
	if over := m.overBudget(); over && m.barren < len(x.all) {
		// Large collections dominate memory, and their placeholders may all be in the current slab.
		if x.large.memory > x.held {
			x.head = 0
		}
		for range x.all {
			if x.hand++; int(x.hand) >= len(x.all) {
				x.hand = 1
			}
			if x.hand != x.head && int(x.hand) < len(x.all) && x.all[x.hand].buf != nil {
				x.emptying, x.emptied = x.hand, 0
				m.barren++
				return true
			}
		}
		return false
	}
	if !x.wasteful(m.Used() < m.most/2) {
		return false
	}
	best, most := uint32(0), slabBytes/4
	for id := range x.all {
		b := &x.all[id]
		if garbage := len(b.buf) - b.live; garbage > most && uint32(id) != x.head {
			best, most = uint32(id), garbage
		}
	}
	x.emptying, x.emptied = best, 0
	return best != 0
}

// emptySlab continues emptying the chosen slab and returns what is left of limit.
func (m *Memory) emptySlab(limit int) int {
	x := &m.slabs
	for ; limit > 0; limit-- {
		if x.emptied >= len(x.all[x.emptying].buf) {
			x.drop(x.emptying)
			x.emptying = 0
			return limit
		}
		id, off := x.emptying, uint32(x.emptied)
		rec := x.at(id, off)
		x.emptied += len(rec)
		m.moveRecord(rec, id, off)
	}
	return limit
}

func (m *Memory) moveRecord(rec Record, id, off uint32) {
	if rec.has(flagGarbage) { // avoids a table lookup, which would be a cache miss
		return
	}
	name := rec.Name()
	hash := hashOf(name)
	r := m.part(format.PartitionOf(name))
	if r == nil {
		return
	}
	i := r.findAt(hash, id, off)
	if i < 0 {
		return // garbage
	}
	clean := rec.segment() <= m.spilled
	gone := clean && !rec.Present() // its deletion is in Pebble
	if gone || clean && m.overBudget() && !rec.has(flagUsed) {
		if !gone {
			m.complete = false
			m.evicted.Add(1)
			m.barren = 0
		}
		m.slabs.large.drop(rec.Value())
		m.remove(r, i)
		m.slabs.unlive(id, len(rec))
		return
	}
	flags := rec[12] &^ flagUsed
	if !m.overBudget() {
		flags = rec[12]
	}
	newID, newOff := m.slabs.add(name, rec.Value(), rec.segment(), flags, rec.uses())
	r.cells[i] = Cell{hash, newID, newOff}
	r.order.put(r.cells[i])
	m.slabs.unlive(id, len(rec))
}
