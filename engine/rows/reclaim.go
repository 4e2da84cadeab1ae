package rows

import "shoal/engine/format"

// Reclaiming copies the live records of one slab after the other to the slab being filled and gives the old ones up:
// when too much of what the slabs hold is garbage, and when memory is over its budget. In the second case a row that
// is in Pebble as it is, and was not used since the hand last passed, is not copied: it leaves memory.
//
// How much is too much follows from what memory costs. While half of the budget is free, the slabs may hold four times
// what is live: a slab has then lost nearly all of its rows when its turn comes, or all of them, and copying costs next
// to nothing. Above that they may hold twice what is live. So the slabs hold at most
//
//	max(reclaimFloor, min(4 * live, half of the budget), 2 * live)
//
// and what one tick adds, since reclaiming goes on at the pace of writing; rows that were never written again hold no
// garbage at all.

const (
	reclaimPerWork = 3 // records looked at per row written
	reclaimPerRead = 6
	reclaimFloor   = 4 << 20 // bytes below which garbage does not matter
)

// Used is what memory takes, and others beside it, bytes.
func (m *Memory) Used() int64 {
	return m.slabs.held + m.slabs.large.memory + m.cellBytes + m.Orders.bytes() + m.beside
}

// Tend is for now and then: it looks at the clock, and lets orders be made, and go.
func (m *Memory) Tend() {
	m.uses.now = m.now()
	m.Orders.tend(m.uses.now)
}

// Reclaim does what is due for so much work: rows and dots that were written.
func (m *Memory) Reclaim(work int) { m.reclaim(reclaimPerWork * work) }

func (m *Memory) overBudget() bool { return m.Used() > m.most }

// reclaim looks at up to limit records if there is reason to.
func (m *Memory) reclaim(limit int) {
	for limit > 0 {
		if m.slabs.emptying == 0 && !m.pickSlab() {
			return
		}
		limit = m.emptySlab(limit)
	}
}

// wasteful reports whether so much of the slabs is garbage that it must go.
func (m *Memory) wasteful() bool {
	x := &m.slabs
	if x.held < reclaimFloor {
		return false
	}
	if m.Used() < m.most/2 {
		return x.live <= x.held/4
	}
	return x.live <= x.held/2
}

// pickSlab chooses the next slab to empty: the next of the clock over budget, else the one with the most garbage.
func (m *Memory) pickSlab() bool {
	x := &m.slabs
	if over := m.overBudget(); over && m.barren < len(x.all) {
		// records that stand for most of what there is may all be in the slab that is being filled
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
	if !m.wasteful() {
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

// emptySlab goes on with the slab and returns what is left of limit.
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
	if rec.has(flagGarbage) { // seen without a look at its table, which would be a cache miss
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
		r.order.remove(r.cells[i])
		r.remove(i)
		m.last.known = false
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
