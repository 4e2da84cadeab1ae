package rows

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Memory gives access to the rows of all partitions. It holds the recently used rows and all rows that the sorted store
// does not have yet, and reads the others from the sorted store.
type Memory struct {
	unspilled
	form

	sorted *sorted.Store
	now    func() int64 // unix ms
	most   int64        // bytes

	parts     []*Part // by partition, nil: none
	slabs     slabs
	cellBytes int64        // of all tables
	external  int64        // bytes of the budget that others use
	complete  bool         // every row is in memory
	barren    int          // slabs visited since a row left memory or a clean one appeared
	evicted   atomic.Int64 // rows that left memory
	dirtied   int64        // bytes; see TakeDirtied
	activity  activity

	fixedPasses []*Pass // those with a fixed index, the oldest first

	evictedAtTend int64 // evicted, as of the last call of Tend
	evictedBytes  int64

	Pages   *pages.Store
	Orders  Orders
	Toucher Toucher
	names   rowNames
	uses    useCounter
	last    lastFound
	arena   causal.Arena // for temporary rows
}

// Part is the rows of one partition in memory.
type Part struct {
	table
	p     ring.Partition
	order *Order // nil: nobody reads ranges
	empty int    // records of rows that are deleted or absent
}

// New returns an empty Memory with a budget of most bytes. Collections of at least largeLeast elements are stored as
// large ones, and rows of at least pagedLeast bytes as pages.
func New(sorted *sorted.Store, now func() int64, most int64, largeLeast, pagedLeast int) *Memory {
	m := &Memory{sorted: sorted, now: now, most: most, form: form{largeLeast}}
	m.Pages = pages.New(sorted, pagedLeast, most/leastCacheShare)
	m.Orders.sorting, m.slabs.large.pages, m.Toucher.slabs = orderPerTurn, m.Pages, &m.slabs
	return m
}

func (m *Memory) part(p ring.Partition) *Part {
	if int(p) < len(m.parts) {
		return m.parts[p]
	}
	return nil
}

// Part returns the rows of a partition, creating the Part if necessary.
func (m *Memory) Part(p ring.Partition) *Part {
	if n := int(p) + 1 - len(m.parts); n > 0 {
		m.parts = append(m.parts, make([]*Part, n)...)
	}
	if m.parts[p] == nil {
		m.parts[p] = &Part{p: p}
	}
	return m.parts[p]
}

// Len is how many rows of the partition are in memory.
func (r *Part) Len() int { return r.n }

// Present is Len without the records of rows that are deleted or known to be absent.
func (r *Part) Present() int { return r.n - r.empty }

// count adds a record to the count of empty ones, or subtracts it.
func (r *Part) count(rec Record, by int) {
	if !rec.Present() {
		r.empty += by
	}
}

// Complete reports whether every row is in memory.
func (m *Memory) Complete() bool { return m.complete }

// SetComplete says whether every row is in memory.
func (m *Memory) SetComplete(yes bool) { m.complete = yes }

// SetExternalBytes sets how many bytes of the budget others use.
func (m *Memory) SetExternalBytes(bytes int64) { m.external = bytes }

// SetBudget changes the budget. Rows above it leave memory in the following calls of Reclaim.
func (m *Memory) SetBudget(bytes int64) { m.most = bytes }

// EvictedBytes returns the memory of all rows and pages that have been evicted.
func (m *Memory) EvictedBytes() int64 { return m.evictedBytes + m.Pages.EvictedBytes() }

// Evicted returns the number of evicted rows. It is safe for concurrent use.
func (m *Memory) Evicted() int64 { return m.evicted.Load() }

// Name is the name of a row, valid until the next call.
func (m *Memory) Name(ref wire.Ref) []byte {
	return m.names.of(ref)
}

// Touch prefetches the rows of a batch, so that their cache misses overlap. It is an optional optimization before
// reading or writing many keys.
func (m *Memory) Touch(refs []wire.Ref) {
	m.names.reset()
	for i := range refs {
		if r := m.part(refs[i].Partition); r != nil && r.n > 0 {
			m.Toucher.Add(r, m.names.add(refs[i]))
		}
	}
	m.Toucher.Load()
}

// lastFound caches the last lookup, because a row that was read is usually written next. It is invalidated when any
// table changes, but not when a record moves, because its cell stays in place.
type lastFound struct {
	known bool
	name  []byte
	hash  uint32
	cell  int // -1: its table does not have it

	nowhere bool // nor does the sorted store
}

// look returns the hash of a name and the index of its cell, -1 when the row is not in memory.
func (m *Memory) look(r *Part, name []byte) (hash uint32, cell int) {
	l := &m.last
	if l.known && bytes.Equal(l.name, name) {
		return l.hash, l.cell
	}
	hash = hashOf(name)
	cell = r.find(&m.slabs, hash, name)
	*l = lastFound{true, append(l.name[:0], name...), hash, cell, false}
	return hash, cell
}

// Present reports whether there is a row; a nil record is none.
func (r Record) Present() bool { return r != nil && binary.LittleEndian.Uint32(r[4:]) > 0 }

// Find returns the record of a row from memory, loading it from Pebble if necessary. It returns nil for an unknown row.
func (m *Memory) Find(r *Part, name []byte) (Record, error) {
	hash, i := m.look(r, name)
	if i >= 0 {
		rec := m.slabs.at(r.cells[i].slab, r.cells[i].off)
		rec.use()
		return rec, nil
	}
	if m.complete || m.last.nowhere {
		return nil, nil
	}
	value, err := m.sorted.Load(name)
	if value == nil || err != nil {
		m.last.nowhere = err == nil
		return nil, err
	}
	c, err := m.Unpack(value)
	if err != nil {
		m.sorted.Corruption.Note(name)
		return nil, fmt.Errorf("engine: %w: %w", format.ErrUnreadable, err)
	}
	m.reclaim(reclaimPerRead)
	return m.admit(r, hash, name, value, c), nil
}

// ScratchDecode decodes a sealed value or a placeholder. The row is valid until the next call.
func (m *Memory) ScratchDecode(value []byte) (causal.Row, error) {
	m.arena.Reset()
	return m.slabs.large.decode(&m.arena, value)
}

// Unpack decodes a sealed value from the log or Pebble into its stored form. The caller may reuse the value's bytes.
// Unless the row is large, it is valid only until the next call.
func (m *Memory) Unpack(value []byte) (causal.Row, error) {
	if causal.IsLarge(value[format.SealSize:]) {
		return causal.DecodeRow(bytes.Clone(value[format.SealSize:]))
	}
	c, err := m.ScratchDecode(value)
	return c.ToLarge(m.largeLeast), err
}

// Decode decodes the value of a record. Without an arena, the caller may keep the row.
func (m *Memory) Decode(a *causal.Arena, value []byte) (causal.Row, error) {
	return m.slabs.large.decode(a, value)
}

// Size returns the length of a sealed value, or the equivalent for the collection behind a placeholder.
func (m *Memory) Size(value []byte) int { return m.slabs.large.size(value) }

// Peek returns the record of a row in memory, which may be a deletion, or nil if there is none.
func (m *Memory) Peek(r *Part, name []byte) Record {
	i := r.find(&m.slabs, hashOf(name), name)
	if i < 0 {
		return nil
	}
	return m.slabs.at(r.cells[i].slab, r.cells[i].off)
}

// admit puts a row from Pebble into memory. c is the result of Unpack.
func (m *Memory) admit(r *Part, hash uint32, name, value []byte, c causal.Row) Record {
	flags := contentFlags(c)
	if c.HasTrees() {
		value = m.slabs.large.add(c)
	}
	m.barren = 0
	id, off := m.slabs.add(name, value, 0, flags|flagUsed, m.uses.first())
	m.insert(r, Cell{hash, id, off})
	return m.slabs.at(id, off)
}

// insert adds a cell and keeps account of the tables' size.
func (m *Memory) insert(r *Part, c Cell) {
	m.last.known = false
	before := len(r.cells)
	r.insert(c)
	r.count(m.slabs.at(c.slab, c.off), 1)
	r.order.put(c)
	m.cellBytes += int64(len(r.cells)-before) * cellSize
}

// remove takes the row in cell i out of memory. Its record must still exist, and is not released.
func (m *Memory) remove(r *Part, i int) {
	m.last.known = false
	r.order.remove(r.cells[i])
	r.count(m.slabs.at(r.cells[i].slab, r.cells[i].off), -1)
	r.remove(i)
	if r.sparse() {
		before := len(r.cells)
		r.resize()
		m.cellBytes += int64(len(r.cells)-before) * cellSize
	}
}

// Offer puts a row from the sorted store into memory if the budget allows. c is the result of Unpack.
func (m *Memory) Offer(r *Part, name, value []byte, c causal.Row) {
	if m.overBudget() {
		m.complete = false
	} else {
		m.admit(r, hashOf(name), name, value, c)
	}
}

// Put puts a row of the current tick into memory, replacing any old record. value is its sealed value. From segment on,
// the log has everything that the sorted store lacks of the row; see Follow.
func (m *Memory) Put(r *Part, name []byte, row causal.Row, value []byte, segment uint32) {
	flags := contentFlags(row)
	if row.HasTrees() {
		value = m.slabs.large.add(detached(row))
	}
	m.write(r, name, value, flags, segment)
}

// PutPlain is Put for the sealed value of a plain row.
func (m *Memory) PutPlain(r *Part, name, value []byte) { m.write(r, name, value, flagPlain, m.segment) }

// Remove notes that a row is deleted in the current tick.
func (m *Memory) Remove(r *Part, name []byte) { m.write(r, name, nil, 0, m.segment) }

// write puts a value, which may be empty, into memory. From segment seg on, the log has everything that Pebble lacks of
// the row. It is the current segment or that of the old record.
func (m *Memory) write(r *Part, name, value []byte, flags byte, seg uint32) {
	hash, i := m.look(r, name)
	use, isNew, dirtied := m.uses.first(), m.complete, m.slabs.large.memoryOf(value)
	if i >= 0 {
		c := r.cells[i]
		old := m.slabs.at(c.slab, c.off)
		isNew = old.has(flagNew) && old.segment() > m.spilling
		if isNew && len(value) == 0 { // the sorted store has nothing to delete
			m.remove(r, i)
			m.slabs.release(c.slab, c.off)
			return
		}
		use = m.uses.rewritten(old)
		if old.segment() == seg {
			dirtied -= m.slabs.large.memoryOf(old.Value())
		}
	}
	// One row alone never causes a checkpoint, or a hot row larger than the budget would cause one per write.
	m.dirtied += min(dirtied, dirtyAllowed(m.most)/2)
	if isNew && len(value) > 0 && m.slabs.large.of(value) == nil {
		flags |= flagNew
	}
	id, off := m.slabs.add(name, value, seg, flags|flagUsed, use)
	if i < 0 {
		m.insert(r, Cell{hash, id, off})
	} else {
		c := &r.cells[i]
		old := m.slabs.at(c.slab, c.off).segment()
		r.count(m.slabs.at(c.slab, c.off), -1)
		r.count(m.slabs.at(id, off), 1)
		r.order.put(Cell{hash, id, off})
		m.slabs.release(c.slab, c.off)
		*c = Cell{hash, id, off}
		if old == seg {
			return // it is in the segment's list
		}
	}
	m.note(rowID{hash, r.p})
}

// Drop forgets all rows of a partition.
func (m *Memory) Drop(r *Part) {
	m.Orders.Drop(r)
	for _, c := range r.cells {
		if c.slab != 0 {
			m.slabs.release(c.slab, c.off)
		}
	}
	m.cellBytes -= int64(len(r.cells)) * cellSize
	r.table, r.empty = table{}, 0
	m.last.known = false
}

// Forget removes a row from memory, so that the sorted store's copy becomes the row.
func (m *Memory) Forget(r *Part, name []byte) {
	if i := r.find(&m.slabs, hashOf(name), name); i >= 0 {
		c := r.cells[i]
		m.remove(r, i)
		m.slabs.release(c.slab, c.off)
	}
	m.last.known = false
}

// Corrupt flips a bit of a row in memory, for tests of repair.
func (m *Memory) Corrupt(r *Part, name []byte) {
	rec := m.Peek(r, name)
	if rec == nil {
		return
	}
	if m.slabs.large.of(rec.Value()) != nil {
		rec.Value()[0] ^= 4 // flipping the index would refer to another collection
	} else {
		rec[len(rec)-1] ^= 4
	}
}
