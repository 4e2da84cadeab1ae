package rows

import (
	"encoding/binary"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
)

// A large collection in memory is not in a slab but an object beside them: a container with Elements, which shares with
// the one before it all pages but those that a write touched. In the slab a record stands for it, whose value is a
// number. So tables, orders, lists of what to spill and reclaiming treat it as any other row, and nothing costs what
// the collection holds.
//
// The log has a difference for each write, where one will do, and the record's segment is then that of the oldest write
// that Pebble lacks: behind it, the log has all of the differences, but may have the whole nowhere. So a checkpoint
// that takes the row takes it as it is at that moment, newer than the checkpoint's mark. A difference that such a row
// has already changes nothing when Open replays it.
//
// The numbers of what is gone are used again, the objects never: a copy of the list is a still picture.
type largeRows struct {
	list   []*largeRow
	free   []uint32
	memory int64 // bytes
	stand  [format.SealSize]byte
}

type largeRow struct {
	row    causal.Row    // never changed
	vector [1]causal.Dot // room for the usual one
	taken  bool          // a checkpoint has it, and this is not written again since
}

// LargeLeast is how many elements a collection has that is kept so; one that has less than half of it is not any more.
// A write to a smaller one sends and logs all of it, which from about 15 elements on costs more than to change a tree.
const LargeLeast = 24

// standIn is the first byte of a value that stands for a large collection, where others have sealFormat. It is never on
// the disk.
const standIn = 0xFF

// add keeps a container and returns the value of the record that stands for it, which is good until the next one.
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
	x.memory += int64(row.Elements.Memory())
	x.stand[0] = standIn
	binary.BigEndian.PutUint32(x.stand[1:], n)
	return x.stand[:]
}

// of is what a value stands for, nil when it is a row itself, or none.
func (x *largeRows) of(value []byte) *largeRow {
	if len(value) != format.SealSize || value[0] != standIn {
		return nil
	}
	return x.list[binary.BigEndian.Uint32(value[1:])]
}

// drop lets go of what a value stands for, if it does.
func (x *largeRows) drop(value []byte) {
	if l := x.of(value); l != nil {
		n := binary.BigEndian.Uint32(value[1:])
		x.memory -= int64(l.row.Elements.Memory())
		x.list[n], x.free = nil, append(x.free, n)
	}
}

// still is a picture of the rows for who looks at records later.
func (x *largeRows) still() largeRows { return largeRows{list: slices.Clone(x.list)} }

// decode returns the container of a value of the slabs or of Pebble. Without an arena it is the caller's to keep.
func (x *largeRows) decode(a *causal.Arena, value []byte) (causal.Row, error) {
	if l := x.of(value); l != nil {
		return l.row, nil
	}
	return a.Decode(value[format.SealSize:])
}

// size is the length of a sealed value, or what counts as that for the row that it stands for.
func (x *largeRows) size(value []byte) int {
	if l := x.of(value); l != nil {
		return StoredSize(l.row, value) + format.SealSize
	}
	return len(value)
}

// StoredSize is how many bytes count for a row whose sealed value this is.
func StoredSize(row causal.Row, value []byte) int {
	if row.Elements != nil {
		return row.Elements.Size()
	}
	return len(value) - format.SealSize
}

// form is the form in which rows are kept: a collection of at least so many elements as a large one.
type form struct{ largeLeast int }

// Formed is a row in the form in which it is kept.
func (m form) Formed(row causal.Row) causal.Row {
	return row.Grown(m.largeLeast).Shrunk(m.largeLeast)
}

// MayBeLarge is false for nearly all rows, which Formed would leave as they are.
func (m form) MayBeLarge(row *causal.Row) bool {
	return row.Elements != nil || len(row.Versions) >= m.largeLeast
}

// Follow returns what the log needs to have of a row that was Formed and is about to be written, and the segment behind
// which it then has all that Pebble lacks of the row.
func (m *Memory) Follow(r *Part, name []byte, row causal.Row) (logged causal.Row, segment uint32) {
	rec, err := m.Find(r, name)
	if err != nil || !rec.Present() {
		return row, m.segment
	}
	old := m.slabs.large.of(rec.Value())
	if old == nil {
		return row, m.segment
	}
	difference, ok := row.DeltaTo(old.row)
	if !ok {
		return row, m.segment
	}
	return difference, m.FirstWrite(rec)
}

// FirstWrite is the segment of the oldest write of a row that the sorted store lacks, when a difference is written to
// it now; of a row that is no large collection it is the present one.
func (m *Memory) FirstWrite(rec Record) uint32 {
	old, segment := m.slabs.large.of(rec.Value()), rec.segment()
	if old != nil && !old.taken && segment > m.spilled {
		return segment
	}
	return m.segment
}

// detached is a large collection as it is kept: without its difference, and with nothing that others may change or use
// again but its vector, which add copies.
func detached(row causal.Row) causal.Row {
	row = row.Settled()
	row.Versions = slices.Clone(row.Versions)
	for i := range row.Versions {
		v := &row.Versions[i]
		v.Payload = slices.Clone(v.Payload)
	}
	return row
}
