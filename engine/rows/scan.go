package rows

import (
	"bytes"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
)

// Scan calls fn, in order, with the rows whose names are in [from, to), until fn returns false. It sees a snapshot
// taken at the start, so fn may write. Rows are in their stored form, and the caller may keep them. An unreadable row
// is passed with its error. A returned error means that blocks could not be read, so rows may be missing. Scan examines
// all of the partition's rows in memory.
func (m *Memory) Scan(r *Part, from, to []byte, fn func(name []byte, row causal.Row, err error) bool) error {
	memory, large := m.between(r, from, to), m.slabs.large.still()
	show := func(name, value []byte, err error) bool {
		var row causal.Row
		if err == nil {
			if row, err = large.decode(nil, value); err != nil {
				err = fmt.Errorf("engine: %w: %w", format.ErrUnreadable, err)
			}
			row = row.ToLarge(m.largeLeast)
		}
		return fn(name, row, err)
	}
	if m.complete {
		for _, rec := range memory {
			if rec.Present() && !show(rec.Name(), rec.Value(), nil) {
				return nil
			}
		}
		return nil
	}
	return m.merge(memory, from, to, show)
}

// between returns, in order, the records in memory whose names are in [from, to), including deletions.
func (m *Memory) between(r *Part, from, to []byte) []Record {
	var out []Record
	for _, c := range r.cells {
		if c.slab == 0 {
			continue
		}
		rec := m.slabs.at(c.slab, c.off)
		if name := rec.Name(); bytes.Compare(name, from) >= 0 && bytes.Compare(name, to) < 0 {
			out = append(out, rec)
		}
	}
	slices.SortFunc(out, func(a, b Record) int { return bytes.Compare(a.Name(), b.Name()) })
	return out
}

// merge iterates over memory and Pebble together. A row in memory overrides the one in Pebble.
func (m *Memory) merge(memory []Record, from, to []byte, show func(name, value []byte, err error) bool) error {
	going := true
	upTo := func(name []byte) (same bool) { // name nil: to the end
		for going && len(memory) > 0 {
			c := -1
			if name != nil {
				c = bytes.Compare(memory[0].Name(), name)
			}
			if c > 0 {
				return false
			}
			if memory[0].Present() {
				going = show(memory[0].Name(), memory[0].Value(), nil)
			}
			memory = memory[1:]
			if c == 0 {
				return true
			}
		}
		return false
	}
	err := m.sorted.Scan(from, to, func(name, value []byte, err error) bool {
		if !upTo(name) && going {
			going = show(name, bytes.Clone(value), err)
		}
		return going
	})
	upTo(nil)
	return err
}

// From calls fn with a partition's records, starting at a random cell, until fn returns false or looks cells were
// examined.
func (m *Memory) From(r *Part, random uint64, looks int, fn func(rec Record) bool) {
	if r.n == 0 {
		return
	}
	at := int(random % uint64(len(r.cells)))
	for looks = min(looks, len(r.cells)); looks > 0; {
		cells := r.cells[at:min(at+min(looks, sampleAhead), len(r.cells))]
		m.slabs.touch(cells)
		for _, c := range cells {
			if c.slab != 0 && !fn(m.slabs.at(c.slab, c.off)) {
				return
			}
		}
		at, looks = (at+len(cells))%len(r.cells), looks-len(cells)
	}
}

// sampleAhead is how many cells From prefetches together. Its caller usually stops after a few rows.
const sampleAhead = 16

// walkAhead is how many rows are prefetched together.
const walkAhead = 32

// touch prefetches the rows of a few cells, so that their cache misses overlap.
func (m *slabs) touch(cells []Cell) {
	sink := m.sink
	for _, c := range cells {
		if c.slab != 0 {
			sink += uint32(m.all[c.slab].buf[c.off])
		}
	}
	m.sink = sink
}
