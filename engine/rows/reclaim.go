package rows

import "shoal/engine/format"

// Reclamation copies the live records of one slab at a time to a current slab and frees the old one. It chooses, in
// this order:
//
//   - A slab with many deletions that a checkpoint has made unnecessary.
//   - The slab with the most garbage, if there is more than tolerated.
//   - The next slab in CLOCK order, if memory is over budget. It then evicts instead of copying any row that is
//     unchanged in Pebble and was not used since the previous pass.
//
// Under load, a quarter of the live bytes may be garbage. Random overwrites then cost fewer than two copies each. A
// small data set may have more, up to garbageFloor, so that its slabs are almost dead when their turn comes. While
// hardly anything is written, Tend reduces the garbage to a thirty-second.

const (
	reclaimPerWork = 3 // records looked at per row written
	reclaimPerRead = 6
	copyPerRecord  = 1024     // bytes whose copying counts as looking at one more record
	wasteShare     = 6        // under load, a slab is compacted only if more than 1/wasteShare of it is garbage
	garbageFloor   = 32 << 20 // bytes, and at most an eighth of the budget

	// Rows that are larger than those they displace outrun that pace. So each call looks at one more record per
	// behindPerRecord bytes by which reclamation is more than behindSlack behind, up to behindRecords.
	behindSlack     = 2 * slabBytes
	behindPerRecord = 32
	behindRecords   = 16 << 10

	quietFor    = 500       // ms
	quietBytes  = 128 << 10 // written in that time
	tidyRecords = 8 << 10   // per call: less than a millisecond
	tidyShare   = 32        // live bytes per byte of garbage that remains

	moveAhead = 16 // records whose cells are prefetched together; see Touch
)

// Used returns the bytes of the budget in use, including those reported by SetExternalBytes.
func (m *Memory) Used() int64 {
	return m.slabs.held + m.slabs.large.memory + m.Pages.CachedBytes() + m.cellBytes + m.Orders.bytes() +
		m.unspilled.bytes() + m.external
}

// Tend must be called periodically. It reads the clock, lets orders be built and expire, limits what passes pin, and
// compacts the slabs a little if hardly anything is being written. It reports whether more compaction remains.
func (m *Memory) Tend() (more bool) {
	now := m.now()
	m.uses.setTime(now)
	m.Orders.tend(now)
	m.tendPasses(now)
	pageBudget{m}.tend()
	return reclaimer{m}.tidy(m.activity.quiet(now, m.slabs.added))
}

// TakeDirtied returns the share of the allowed dirty memory that writes to large rows have taken since it last returned
// any. The size of the log bounds other dirty rows, but a small delta keeps a whole large row from being evicted. That
// matters only when memory is short, so until then the result is 0.
func (m *Memory) TakeDirtied() (share float64) {
	if m.dirtied = max(0, min(m.dirtied, m.slabs.large.memory)); m.dirtied == 0 || m.Used() < m.most-m.most/8 {
		return 0
	}
	share, m.dirtied = float64(m.dirtied)/float64(dirtyAllowed(m.most)), 0
	return share
}

// memoryOf returns the memory of the large row that a value refers to, or 0 for any other value.
func (x *largeRows) memoryOf(value []byte) int64 {
	if l := x.of(value); l != nil {
		return treeMemory(l.row)
	}
	return 0
}

// dirtyAllowed returns how many bytes of large rows may be dirty under a budget.
func dirtyAllowed(budget int64) int64 { return max(budget/2, 4<<20) }

// Reclaim reclaims memory in proportion to work, the number of rows and dots written.
func (m *Memory) Reclaim(work int) { m.reclaim(reclaimPerWork * work) }

func (m *Memory) overBudget() bool { return m.Used() > m.most }

// reclaim examines about limit records, if memory needs reclaiming.
func (m *Memory) reclaim(limit int) {
	x := reclaimer{m}
	pageBudget{m}.divide()
	m.slabs.noteSpilled(m.spilled)
	if behind := max(m.Used()-m.most, m.slabs.garbage-x.tolerated()) - behindSlack; behind > 0 {
		limit += int(min(behind/behindPerRecord, behindRecords))
	}
	for limit > 0 && (m.slabs.emptying != 0 || m.slabs.begin(x.pick())) {
		limit = x.empty(limit)
	}
}

// activity tells whether writes have paused.
type activity struct {
	since  int64 // unix ms
	added  int64 // slabs.added at that time
	paused bool
}

// quiet reports whether less than quietBytes was added per quietFor, for at least that long.
func (a *activity) quiet(now, added int64) bool {
	switch {
	case added-a.added > quietBytes || now < a.since || a.since == 0:
		a.since, a.added, a.paused = now, added, false
	case now-a.since >= quietFor:
		a.since, a.added, a.paused = now, added, true
	}
	return a.paused
}

// reclaimer is a view of a Memory for one step of reclamation.
type reclaimer struct{ m *Memory }

// tolerated returns the bytes of garbage that may remain under load.
func (x reclaimer) tolerated() int64 {
	return max(x.m.slabs.live/4, min(garbageFloor, x.m.most/8), 4*slabBytes)
}

// tidy compacts a few slabs if writes have paused, and reports whether it should be called again soon.
func (x reclaimer) tidy(quiet bool) (more bool) {
	s := &x.m.slabs
	if !quiet {
		return false
	}
	for limit := tidyRecords; limit > 0; limit = x.empty(limit) {
		if s.emptying != 0 {
			continue
		}
		if s.garbage <= max(s.live/tidyShare, 4*slabBytes) || !s.begin(s.mostWasteful(tidyShare, x.m.spilling), false) {
			return false
		}
	}
	return true
}

// pick returns the slab to empty next, or 0 if there is no need, and whether rows are to be evicted from it.
func (x reclaimer) pick() (id uint32, evicting bool) {
	m, s := x.m, &x.m.slabs
	if id := s.nextObsolete(); id != 0 {
		return id, false
	}
	if s.garbage > max(x.tolerated(), s.fruitless) {
		if id := s.mostWasteful(wasteShare, m.spilling); id != 0 {
			return id, false
		}
		s.fruitless = s.garbage + slabBytes
	}
	if !m.overBudget() {
		return 0, false
	}
	// The first pass may only clear the flags of used rows.
	for m.barren < 2*len(s.all) {
		m.barren++
		s.hand++
		if int(s.hand) >= len(s.all) {
			s.hand = 1
		}
		// Large collections may dominate memory, and their placeholders may all be in the current slabs.
		b := &s.all[s.hand]
		if b.buf != nil && b.oldest <= m.spilled && (!s.filling(s.hand) || s.large.memory > s.held) {
			return s.hand, true
		}
	}
	return 0, false
}

// empty continues emptying the chosen slab and returns what is left of limit.
func (x reclaimer) empty(limit int) int {
	s := &x.m.slabs
	for limit > 0 && s.emptied < len(s.all[s.emptying].buf) {
		var moves [moveAhead]move
		n := 0
		for ; n < moveAhead && limit > 0 && s.emptied < len(s.all[s.emptying].buf); limit-- {
			rec := s.at(s.emptying, uint32(s.emptied))
			if !rec.has(flagGarbage) {
				name := rec.Name()
				moves[n] = move{x.m.part(format.PartitionOf(name)), Cell{hashOf(name), s.emptying, uint32(s.emptied)}}
				n, limit = n+1, limit-len(rec)/copyPerRecord
			}
			s.emptied += len(rec)
		}
		for _, v := range moves[:n] {
			if v.part != nil && v.part.n > 0 {
				s.sink += v.part.cells[v.part.home(v.from.hash)].slab
			}
		}
		evicts := s.evicting && x.m.overBudget()
		for _, v := range moves[:n] {
			x.move(v, evicts)
		}
	}
	if s.emptied >= len(s.all[s.emptying].buf) {
		s.drop(s.emptying)
		s.emptying = 0
	}
	return limit
}

// move is a live record of the slab that is being emptied.
type move struct {
	part *Part // nil if its name is corrupt
	from Cell
}

// move copies a record to a current slab, unless the row may leave memory.
func (x reclaimer) move(v move, evicts bool) {
	m, r := x.m, v.part
	if r == nil {
		return
	}
	i := r.findAt(v.from.hash, v.from.slab, v.from.off)
	if i < 0 {
		return
	}
	rec := m.slabs.at(v.from.slab, v.from.off)
	m.slabs.unlive(v.from.slab, len(rec))
	gone := !rec.Present() // once its deletion is in Pebble
	if m.Clean(rec) && (gone || evicts && !rec.has(flagUsed)) {
		if !gone {
			m.complete = false
			m.evicted.Add(1)
			m.evictedBytes += int64(len(rec)) + m.slabs.large.memoryOf(rec.Value())
		}
		m.barren = 0
		m.slabs.large.drop(rec.Value())
		m.remove(r, i)
		return
	}
	flags := rec[12]
	if evicts {
		flags &^= flagUsed
	}
	r.cells[i].slab, r.cells[i].off = m.slabs.copy(rec, flags)
	r.order.put(r.cells[i])
}
