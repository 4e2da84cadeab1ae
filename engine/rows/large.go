package rows

import (
	"encoding/binary"
	"slices"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/internal/causal"
)

// largeRows holds the large collections in memory. Each is an object outside the slabs: a row with Elements, which
// shares all leaves with its predecessor except those that a write touched. The slab has a placeholder record whose
// value is the object's index. Tables, orders, spill lists and reclamation therefore treat it like any other row, and
// no operation costs in proportion to the collection's size.
//
// Where possible, a write logs only a delta. The record's segment is then that of the oldest write that Pebble lacks:
// from there on the log has every delta, but perhaps no full state. A checkpoint therefore writes the row's current
// state, which is newer than its mark. Replaying a delta that the row already includes changes nothing.
//
// A large string that was changed in place (causal.Text) is held in the same way. Unless it is paged, Pebble has it as
// a flat row.
//
// Indexes are reused but objects never are, so a copy of the list is a snapshot.
type largeRows struct {
	list     []*largeRow
	free     []uint32
	memory   int64 // bytes
	released int64 // bytes of all that were ever dropped
	stand    [format.SealSize]byte
	pages    *pages.Store // decodes heads
}

type largeRow struct {
	row    causal.Row    // never changed
	vector [1]causal.Dot // inline storage for the usual vector of one dot
	taken  bool          // a checkpoint has gathered it, and it was not written since
}

// MinLarge is the number of elements from which a collection is stored as a large one. It reverts below half that
// number. A write to a smaller collection sends and logs all of it, which from about 15 elements costs more than
// updating a tree. See also causal.LargeBytes.
const MinLarge = 24

// placeholderTag is the first byte of a placeholder for a large collection, where other values have their seal format.
// It never reaches the disk.
const placeholderTag = 0xFF

// add stores a row and returns the value of its placeholder record, which is valid until the next call.
func (x *largeRows) add(row causal.Row) []byte {
	n := uint32(len(x.list))
	if last := len(x.free) - 1; last >= 0 {
		n, x.free = x.free[last], x.free[:last]
	} else {
		x.list = append(x.list, nil)
	}
	l := &largeRow{row: row}
	l.row.Vector = slices.Clip(append(l.vector[:0], row.Vector...))
	x.list[n] = l
	x.memory += treeMemory(row)
	x.stand[0] = placeholderTag
	binary.BigEndian.PutUint32(x.stand[1:], n)
	return x.stand[:]
}

// treeMemory returns the bytes of memory that a large collection or string takes.
func treeMemory(row causal.Row) int64 {
	if row.Text != nil {
		return int64(row.Text.Memory())
	}
	return int64(row.Elements.Memory())
}

// of returns the large collection that a placeholder refers to, or nil for any other value.
func (x *largeRows) of(value []byte) *largeRow {
	if len(value) != format.SealSize || value[0] != placeholderTag {
		return nil
	}
	return x.list[binary.BigEndian.Uint32(value[1:])]
}

// drop releases the large collection that a value refers to, if any.
func (x *largeRows) drop(value []byte) {
	if l := x.of(value); l != nil {
		n := binary.BigEndian.Uint32(value[1:])
		bytes := treeMemory(l.row)
		x.memory, x.released = x.memory-bytes, x.released+bytes
		x.list[n], x.free = nil, append(x.free, n)
	}
}

// replace puts a row with the same content behind a placeholder.
func (x *largeRows) replace(value []byte, row causal.Row) {
	old := x.of(value)
	x.drop(value)
	x.of(x.add(row)).taken = old.taken // add takes the index that drop has just freed
}

// still returns a snapshot of the rows, for resolving placeholders later.
func (x *largeRows) still() largeRows { return largeRows{list: slices.Clone(x.list), pages: x.pages} }

func (x *largeRows) empty() bool { return len(x.list) == len(x.free) }

// share adds the row that a value refers to in another list of the same length, if any.
func (x *largeRows) share(from *largeRows, value []byte) {
	if l := from.of(value); l != nil {
		x.list[binary.BigEndian.Uint32(value[1:])] = l
	}
}

// decode returns the row for a value from the slabs or from Pebble. Without an arena, the caller may keep it.
func (x *largeRows) decode(a *causal.Arena, value []byte) (causal.Row, error) {
	if l := x.of(value); l != nil {
		return l.row, nil
	}
	if format.IsHead(value) {
		return x.pages.Decode(value[format.SealSize:])
	}
	return a.Decode(value[format.SealSize:])
}

// size returns the length of a sealed value, or the equivalent for the collection behind a placeholder or a head.
func (x *largeRows) size(value []byte) int {
	if x.of(value) != nil || format.IsHead(value) {
		if row, err := x.decode(nil, value); err == nil {
			return StoredSize(row, value) + format.SealSize
		}
	}
	return len(value)
}

// StoredSize returns the bytes that a row counts for, given its sealed value.
func StoredSize(row causal.Row, value []byte) int {
	switch {
	case row.Elements != nil:
		return row.Elements.Size()
	case row.Text != nil: // it may be loaded as a flat row, which must count for the same
		return row.TextRowSize()
	}
	return len(value) - format.SealSize
}

// form decides the stored form of rows: a collection of largeLeast elements or causal.LargeBytes is large.
type form struct{ largeLeast int }

// StoredForm converts a row to its stored form. A row whose pages cannot be read stays as it is.
func (m form) StoredForm(row causal.Row) causal.Row {
	_ = causal.Try(func() { row = row.ToLarge(m.largeLeast).ToSmall(m.largeLeast) })
	return row
}

// MayBeLarge is a cheap check that is false for almost all rows that StoredForm would leave unchanged.
func (m form) MayBeLarge(row *causal.Row) bool {
	return row.HasTrees() || row.MayBeLarge(m.largeLeast)
}

// Follow returns what to log for a StoredForm row that is about to be written (a delta or the full state), and the
// segment from which the log then has everything that Pebble lacks of the row.
func (m *Memory) Follow(r *Part, name []byte, row causal.Row) (logged causal.Row, segment uint32) {
	ok := false
	if rec, err := m.Find(r, name); err == nil && rec.Present() {
		_ = causal.Try(func() { logged, ok = m.deltaTo(rec, row) }) // after a failure, FullState meets it again
		segment = m.FirstWrite(rec)
	}
	if !ok {
		return FullState(row), m.segment
	}
	return logged, segment
}

// deltaTo returns the delta from the row of a record to another, if the log may have that instead of the full state.
func (m *Memory) deltaTo(rec Record, row causal.Row) (_ causal.Row, ok bool) {
	// A checkpoint may have gathered a dirty record of a flat row, and nothing shows whether it has.
	if m.slabs.large.of(rec.Value()) == nil && (row.Text == nil || !m.Clean(rec)) {
		return row, false
	}
	old, err := m.Decode(nil, rec.Value())
	if err != nil {
		return row, false
	}
	return row.DeltaTo(old)
}

// FirstWrite returns the segment of the row's oldest write that the sorted store lacks, assuming that a delta is
// written now. If the record is that of a flat row, it must be clean, or no checkpoint may be in progress.
func (m *Memory) FirstWrite(rec Record) uint32 {
	old, segment := m.slabs.large.of(rec.Value()), rec.segment()
	if (old == nil || !old.taken) && segment > m.spilled {
		return segment
	}
	return m.segment
}

// detached prepares a large collection for storage. The result has no delta and shares no mutable or reusable memory
// except its vector, which add copies.
func detached(row causal.Row) causal.Row {
	row = row.Settled()
	row.Versions = slices.Clone(row.Versions)
	for i := range row.Versions {
		v := &row.Versions[i]
		v.Payload = slices.Clone(v.Payload)
	}
	return row
}
