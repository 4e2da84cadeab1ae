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

// Hints are containers kept for owners that could not be reached, under partition, slot and key, in a keyspace of their
// own: no rows, no keys, no part of a replica, which need not be here. They go through the log and into Pebble as rows
// do. The names of all are in memory, in order, and the values of those that only the log holds; the caller bounds
// their number (HintStats).
type hints struct {
	j *journal

	parts []*partHints // by partition, nil: none
	count int
	bytes int64
	dirty []*hint // whose value only the log holds
}

type partHints struct {
	list []*hint // by name; also those that stand for a deletion that Pebble does not have yet
	n    int     // without those
}

// hint is a row that is kept for its owners. Its value is nil when Pebble has it, or when it is deleted.
type hint struct {
	name    []byte
	value   []byte // sealed
	size    int    // of the value, bytes; 0: deleted
	segment uint32 // of the log that holds its last write; 0: Pebble has it
	listed  bool   // in dirty
}

func appendHint(b []byte, ref Ref) []byte {
	at := len(b)
	b = format.AppendRow(b, ref)
	b[at] = format.SpaceHint
	return b
}

// parseHint takes a hint's name apart. The key is a copy.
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

// set notes a value, of no bytes for a deletion, that is in a segment of the log, or with segment 0 in Pebble.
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

// PutHint stores a hint in the current tick, in the place of one of the same key if there is one; the zero Row
// deletes it. The partition need not have a replica here. Nothing of the arguments is kept.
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

// Hint returns the hint of a key, with those of the current tick; the zero Row: there is none. An error wraps
// ErrUnreadable. The memory is valid until Recycle.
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

// Hints calls fn with up to limit hints of a partition in order of slot and key, those after a position, or with first
// set from the beginning; done says that there are none behind them. An unreadable hint is logged and left out. The
// container is valid until Recycle and fn may keep the key. fn must not write.
func (x *hints) Hints(
	p ring.Partition, first bool, after wire.Ref, limit int, fn func(slot ring.Slot, key []byte, row causal.Row),
) (done bool) {
	ph := x.of(p)
	if ph == nil || x.j.sorted.Closed() {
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
		if limit--; limit < 0 {
			return false
		}
		fn(ref.Slot, ref.Key, row)
	}
	return true
}

// HintStats is the number of hints of all partitions, and the bytes of their names and values.
func (x *hints) HintStats() (count int, bytes int64) { return x.count, x.bytes }

// HintCount is the number of hints of a partition.
func (x *hints) HintCount(p ring.Partition) int {
	if ph := x.of(p); ph != nil {
		return ph.n
	}
	return 0
}

// HintParts are the partitions that have hints, in order.
func (x *hints) HintParts() []ring.Partition {
	var ps []ring.Partition
	for p, ph := range x.parts {
		if ph != nil && ph.n > 0 {
			ps = append(ps, ring.Partition(p))
		}
	}
	return ps
}

// spillHints is the hints that only the segments up to through hold.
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

// hintsSpilled notes that those hints are in Pebble.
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

// loadHints reads the names of those in Pebble. What cannot be read is left out, and said.
func (x *hints) loadHints() error {
	for from := []byte{format.SpaceHint}; ; {
		p, ok, err := x.nextHints(from)
		if sorted.IsCorrupt(err) {
			x.j.sorted.Damage.Count()
			x.j.log.Error("hints (writes kept for other nodes) are corrupt", "error", err)
			return nil
		}
		if err != nil || !ok {
			return err
		}
		end := format.After(format.AppendSpace(nil, format.SpaceHint, p))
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
		from = end
	}
}

// nextHints is the first partition from a name on that has hints in Pebble.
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
