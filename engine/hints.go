package engine

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// hints stores rows on behalf of unreachable owners, by partition, slot and key. They have their own keyspace: they are
// not counted as rows or keys, and need no local replica. Like rows, they pass through the log into Pebble. Memory
// holds all their names, sorted, and the values that are not in Pebble yet. The caller bounds their number (HintStats).
type hints struct {
	j *journal

	parts []*partHints // by partition, nil: none
	count int
	bytes int64
	dirty []*hint // hints that are not in Pebble yet
}

type partHints struct {
	list []*hint // sorted by name; includes deletions that are not in Pebble yet
	n    int     // number of hints, excluding deletions
}

// hint is a row kept for its owners. Its value is nil once it is in Pebble, or if it is deleted.
type hint struct {
	name    []byte
	value   []byte // sealed
	size    int    // of the value, bytes; 0: deleted
	segment uint32 // log segment of its last write; 0: it is in Pebble
	listed  bool   // in dirty
}

func appendHint(b []byte, ref Ref) []byte {
	at := len(b)
	b = format.AppendRow(b, ref)
	b[at] = format.SpaceHint
	return b
}

// parseHint parses the name of a hint. The key is a copy.
func parseHint(name []byte) (ref Ref, ok bool) {
	if len(name) == 0 || name[0] != format.SpaceHint {
		return Ref{}, false
	}
	return format.ParseEscaped(make([]byte, 0, len(name)), name)
}

func (x *hints) of(p ring.Partition) *partHints {
	if int(p) < len(x.parts) {
		return x.parts[p]
	}
	return nil
}

func (x *hints) make(p ring.Partition) *partHints {
	if n := int(p) + 1 - len(x.parts); n > 0 {
		x.parts = append(x.parts, make([]*partHints, n)...)
	}
	if x.parts[p] == nil {
		x.parts[p] = &partHints{}
	}
	return x.parts[p]
}

func (ph *partHints) find(name []byte) (int, bool) {
	if ph == nil {
		return 0, false
	}
	return slices.BinarySearchFunc(ph.list, name, func(h *hint, name []byte) int { return bytes.Compare(h.name, name) })
}

// set records a hint's value (size 0 for a deletion) and the log segment that holds it (0 for Pebble).
func (x *hints) set(name, value []byte, size int, segment uint32) {
	ph := x.make(format.PartitionOf(name))
	i, found := ph.find(name)
	if !found {
		if size == 0 && segment == 0 {
			return
		}
		ph.list = slices.Insert(ph.list, i, &hint{name: bytes.Clone(name)})
	}
	h := ph.list[i]
	x.account(ph, h, -1)
	h.value, h.size, h.segment = bytes.Clone(value), size, segment
	x.account(ph, h, 1)
	if segment > 0 && !h.listed {
		h.listed = true
		x.dirty = append(x.dirty, h)
	}
}

func (x *hints) account(ph *partHints, h *hint, by int) {
	if h.size > 0 {
		x.count += by
		ph.n += by
		x.bytes += int64(by * (len(h.name) + h.size))
	}
}

// PutHint stores a hint in the current tick, replacing any hint for the same key. The zero Row deletes the hint. The
// partition needs no local replica. The arguments are not retained.
func (x *hints) PutHint(ref Ref, row causal.Row) {
	name := appendHint(x.j.scratch.name[:0], ref)
	x.j.scratch.name = name
	if i, found := x.of(ref.Partition).find(name); row.Empty() && (!found || x.of(ref.Partition).list[i].size == 0) {
		return
	}
	at := len(x.j.tick.b)
	b := format.AppendBlock(format.BeginEntry(x.j.tick.b, format.EntryHint), name)
	format.EndEntry(b, at)
	var value []byte
	if row.Empty() {
		x.j.tick.b = append(b, 0)
	} else {
		x.j.tick.b, value = format.AppendRowValue(b, name, row, format.UvarintSize(uint64(row.Size()+format.SealSize)))
	}
	x.set(name, value, len(value), x.j.rows.Segment())
	x.countHints()
	x.j.tick.work++
	x.j.pushLarge()
}

func (x *hints) countHints() {
	x.j.stats.hints.Store(int64(x.count))
	x.j.stats.hintBytes.Store(x.bytes)
}

// Hint returns the hint for a key, including changes in the current tick, or the zero Row if there is none. An error
// wraps ErrUnreadable. The row is valid until Recycle.
func (x *hints) Hint(ref Ref) (causal.Row, error) {
	x.j.scratch.name = appendHint(x.j.scratch.name[:0], ref)
	i, found := x.of(ref.Partition).find(x.j.scratch.name)
	if !found {
		return causal.Row{}, nil
	}
	return x.readHint(x.of(ref.Partition).list[i])
}

func (x *hints) readHint(h *hint) (causal.Row, error) {
	value := h.value
	if h.size == 0 {
		return causal.Row{}, nil
	}
	if value == nil {
		stored, err := x.j.sorted.Load(h.name)
		if err == nil && stored == nil {
			err = fmt.Errorf("engine: %w: its value is missing", ErrUnreadable)
		}
		if err != nil {
			return causal.Row{}, fmt.Errorf("hint of partition %d: %w", format.PartitionOf(h.name), err)
		}
		value = bytes.Clone(stored) // payloads alias it
	}
	row, err := x.j.arena.Decode(value[format.SealSize:])
	if err != nil {
		return causal.Row{}, fmt.Errorf("hint of partition %d: %w: %w",
			format.PartitionOf(h.name), ErrUnreadable, err)
	}
	return row, nil
}

// Hints calls fn with up to limit hints of a partition, ordered by slot and key. It starts after the given position, or
// at the beginning if first is set, and reports whether it reached the end. An unreadable hint is logged and skipped.
// The row is valid until Recycle. fn may keep the key, and must not write.
func (x *hints) Hints(
	p ring.Partition, first bool, after wire.Ref, limit int, fn func(slot ring.Slot, key []byte, row causal.Row),
) (done bool) {
	ph := x.of(p)
	if ph == nil || x.j.closed {
		return true
	}
	i := 0
	if !first {
		var found bool
		if i, found = ph.find(appendHint(nil, Ref{Partition: p, Slot: after.Slot, Key: after.Key})); found {
			i++
		}
	}
	for ; i < len(ph.list); i++ {
		h := ph.list[i]
		if h.size == 0 {
			continue
		}
		row, err := x.readHint(h)
		ref, ok := parseHint(h.name)
		if err != nil || !ok {
			x.j.log.Error("skipping an unreadable hint (a write kept for another node)", "partition", p, "error", err)
			continue
		}
		limit--
		if limit < 0 {
			return false
		}
		fn(ref.Slot, ref.Key, row)
	}
	return true
}

// HintStats returns the number of hints in all partitions, and the total size of their names and values.
func (x *hints) HintStats() (count int, bytes int64) { return x.count, x.bytes }

// HintCount returns the number of hints in a partition.
func (x *hints) HintCount(p ring.Partition) int {
	if ph := x.of(p); ph != nil {
		return ph.n
	}
	return 0
}

// HintParts returns the partitions that have hints, in order.
func (x *hints) HintParts() []ring.Partition {
	var ps []ring.Partition
	for p, ph := range x.parts {
		if ph != nil && ph.n > 0 {
			ps = append(ps, ring.Partition(p))
		}
	}
	return ps
}

// spillHints returns the hints whose last write is in a segment up to through.
func (x *hints) spillHints(through uint32) (out []spilledHint) {
	for _, h := range x.dirty {
		if h.segment <= through {
			out = append(out, spilledHint{h, h.value})
		}
	}
	return out
}

// spilledHint is a hint as a checkpoint found it.
type spilledHint struct {
	hint  *hint
	value []byte
}

// hintsSpilled records that a checkpoint has written these hints to Pebble.
func (x *hints) hintsSpilled(spilled []spilledHint, through uint32) {
	gone := map[ring.Partition]bool{}
	for _, sp := range spilled {
		h := sp.hint
		if h.segment > through { // written again since
			continue
		}
		h.segment, h.value, h.listed = 0, nil, false
		if h.size == 0 {
			gone[format.PartitionOf(h.name)] = true
		}
	}
	x.dirty = slices.DeleteFunc(x.dirty, func(h *hint) bool { return !h.listed })
	for p := range gone {
		ph := x.of(p)
		ph.list = slices.DeleteFunc(ph.list, func(h *hint) bool { return h.size == 0 && h.segment == 0 })
		if len(ph.list) == 0 {
			x.parts[p] = nil
		}
	}
}

// loadHints reads the names of the store's hints in Pebble. It logs and skips unreadable ones.
func (x *hints) loadHints() error {
	for from := []byte{format.SpaceHint}; ; {
		p, ok, err := x.nextHints(from)
		if sorted.IsCorrupt(err) {
			x.j.sorted.Corruption.Count()
			x.j.log.Error("hints (writes kept for other nodes) are corrupt", "error", err)
			return nil
		}
		if err != nil || !ok {
			return err
		}
		end := format.After(format.AppendSpace(nil, format.SpaceHint, p))
		from = end
		if !x.j.owns(p) {
			continue
		}
		if err := x.j.sorted.Scan(format.AppendSlot(nil, format.SpaceHint, p, 0), end,
			func(name, value []byte, err error) bool {
				if err != nil {
					x.j.log.Error("a hint (a write kept for another node) is corrupt", "partition", p, "error", err)
					return true
				}
				x.set(name, nil, len(value), 0)
				return true
			}); err != nil {
			x.j.log.Error("hints (writes kept for other nodes) are corrupt", "partition", p, "error", err)
		}
	}
}

// nextHints returns the first partition at or after a name that has hints in Pebble.
func (x *hints) nextHints(from []byte) (p ring.Partition, ok bool, err error) {
	it, err := x.j.sorted.Iter(from, []byte{format.SpaceHint + 1})
	if err != nil {
		return 0, false, err
	}
	if ok = it.First() && len(it.Key()) >= 3; ok {
		p = ring.Partition(binary.BigEndian.Uint16(it.Key()[1:]))
	}
	err = it.Error()
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	return p, ok, err
}
