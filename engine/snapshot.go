package engine

import (
	"fmt"
	"io"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

// Snapshot is a replica as it was at one moment. It is independent of the store's caller: any one goroutine may read it
// while the store goes on. Until Close, it pins the memory of the rows that it reads from memory, and the disk space of
// the others.
type Snapshot struct {
	replica causal.Replica // only Clock and Flushed
	memory  *rows.Snapshot
	disk    *sorted.Snapshot // nil: memory has every row

	from, to []byte        // the names that remain in disk
	pairs    []sorted.Pair // read ahead
	key      []byte        // scratch
	arena    causal.Arena  // scratch

	skipsCorruptRows bool // of disk; a corrupt block is still an error
}

// snapshotReadAhead is how many bytes a Snapshot reads from the sorted store at once.
const snapshotReadAhead = 256 << 10

// TakeSnapshot takes a snapshot of a replica, which must exist. It copies only the index of the rows in memory. If the
// budget has no room to pin them all, it reads those that the sorted store has from there.
func (s *Store) TakeSnapshot(p ring.Partition) (*Snapshot, error) {
	return s.takeSnapshot(p, s.rows.Complete() && (s.rows.FitsTwice() || !s.Holes.Intact(p)))
}

// takeSnapshot pins all rows in memory, or only those that the sorted store lacks.
func (s *Store) takeSnapshot(p ring.Partition, pinsAll bool) (*Snapshot, error) {
	if err := s.writable(); err != nil {
		return nil, err
	}
	r := s.replicas.of(p)
	x := &Snapshot{
		replica: causal.Replica{Clock: r.Clock.Clone(), Flushed: r.Flushed.Clone()},
		from:    format.AppendSlot(nil, format.SpaceData, p, 0), to: endOf(p),
	}
	hidden := s.sorted.Hidden.Has(p)
	if pinsAll || hidden {
		x.memory = s.rows.Snapshot(r.rows)
	} else {
		x.memory = s.rows.DirtySnapshot(r.rows)
	}
	if !hidden && !(pinsAll && s.rows.Complete()) {
		x.disk = new(s.sorted.Snapshot(rowSpans(p)...))
	}
	return x, nil
}

// rowSpans returns the names of a partition's rows and pages.
func rowSpans(p ring.Partition) (spans []sorted.Span) {
	for _, space := range []byte{format.SpaceData, format.SpacePage} {
		prefix := format.AppendSpace(nil, space, p)
		spans = append(spans, sorted.Span{From: prefix, To: format.After(prefix)})
	}
	return spans
}

// Clock returns the replica's clock at the moment of the snapshot.
func (x *Snapshot) Clock() *causal.Clock { return &x.replica.Clock }

// Next returns the next row in its stored form, in no particular order, or io.EOF after the last. The key and the row
// are valid until the next call. Any corruption is an error. Reading a paged row needs causal.Try.
func (x *Snapshot) Next() (key []byte, row causal.Row, err error) {
	x.arena.Reset()
	stored, row, err := x.nextStored()
	if err != nil {
		return nil, causal.Row{}, err
	}
	ref, ok := format.ParseRowInto(x.key[:0], stored.Name)
	x.key = ref.Key
	if !ok {
		return nil, causal.Row{}, fmt.Errorf("engine: %w: row with a malformed name", ErrUnreadable)
	}
	if err = causal.Try(func() { row = x.replica.View(row) }); err == nil {
		err = pages.Failure(row)
	}
	return x.key, row, err
}

func (x *Snapshot) nextStored() (stored sorted.Pair, row causal.Row, err error) {
	if rec := x.memory.Next(); rec != nil {
		if !x.memory.IsLarge(rec.Value()) { // in memory it has no checksum
			_, err = format.Unseal(rec.Name(), rec.Value())
		}
		if err == nil {
			row, err = x.memory.Decode(&x.arena, rec.Value())
		}
		return sorted.Pair{Name: rec.Name(), Value: rec.Value()}, row, err
	}
	pair, err := x.nextOnDisk()
	switch {
	case err != nil:
	case format.IsHead(pair.Value):
		row, err = pages.DecodeAt(x.disk.Read, pair.Value[format.SealSize:])
	default:
		row, err = x.arena.Decode(pair.Value[format.SealSize:])
	}
	return pair, row, err
}

// nextOnDisk returns the next row of the sorted store that memory had neither a newer state nor a deletion of.
func (x *Snapshot) nextOnDisk() (pair sorted.Pair, err error) {
	for x.disk != nil {
		if len(x.pairs) == 0 {
			read := x.disk.Pairs
			if x.skipsCorruptRows {
				read = x.disk.ReadablePairs
			}
			if x.pairs, err = read(x.from, x.to, snapshotReadAhead); err != nil {
				return pair, err
			}
			if len(x.pairs) == 0 {
				break
			}
			x.from = append(append(x.from[:0], x.pairs[len(x.pairs)-1].Name...), 0)
		}
		if pair, x.pairs = x.pairs[0], x.pairs[1:]; !x.memory.Has(pair.Name) {
			return pair, nil
		}
	}
	return sorted.Pair{}, io.EOF
}

// Close releases the snapshot.
func (x *Snapshot) Close() {
	if x.disk != nil {
		x.disk.Release()
	}
}
