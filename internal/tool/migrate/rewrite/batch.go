package rewrite

import (
	"slices"
	"strconv"
)

// A Batch is full at either limit. All writes to one of databases 1 to 15 are one operation, during which its
// coordinator serves no other client.
const (
	maxBatchArgs  = 8192
	maxBatchBytes = 4 << 20
)

// Batch collects writes that may be applied together. The zero value is empty.
type Batch struct {
	Layout Layout

	groups      []group // in the order of their first writes
	index       map[Place]int
	args, bytes int
}

type group struct {
	place  Place
	writes []Write
	ends   []int64 // for each write, the offset at which its command ends
	end    int64
}

// Unit is what remains to be applied in one place. It must be executed atomically.
type Unit struct {
	Place
	Writes   []Write
	Was, End int64    // the mark before and after
	SetMark  [][]byte // the last command of the unit; it returns the previous mark
}

// Add appends the writes of the command that ends at the given offset. Offsets must not decrease.
func (b *Batch) Add(end int64, writes ...Write) {
	for _, w := range writes {
		g := b.advance(b.Layout.PlaceOf(w.DB, w.Key), end)
		g.writes, g.ends = append(g.writes, w), append(g.ends, end)
		b.args += len(w.Args)
		for _, arg := range w.Args {
			b.bytes += len(arg)
		}
	}
}

// Advance moves the mark of a place to end, even if nothing is written there.
func (b *Batch) Advance(p Place, end int64) { b.advance(p, end) }

func (b *Batch) advance(p Place, end int64) *group {
	at, found := b.index[p]
	if !found {
		if b.index == nil {
			b.index = map[Place]int{}
		}
		at, b.index[p] = len(b.groups), len(b.groups)
		b.groups = append(b.groups, group{place: p})
	}
	b.groups[at].end = end
	return &b.groups[at]
}

// Full reports whether the batch should be applied before more is added.
func (b *Batch) Full() bool { return b.args >= maxBatchArgs || b.bytes >= maxBatchBytes }

// Places returns the places whose marks Units needs.
func (b *Batch) Places() []Place {
	places := make([]Place, len(b.groups))
	for i := range b.groups {
		places[i] = b.groups[i].place
	}
	return places
}

// Units returns the writes that the marks do not cover. The units are independent of each other.
func (b *Batch) Units(names Names, marks map[Place]int64) (units []Unit) {
	for _, g := range b.groups {
		was := marks[g.place]
		if was >= g.end {
			continue
		}
		first, _ := slices.BinarySearch(g.ends, was+1)
		// GET makes the coordinator read a quorum first, so that a new one does not write beside the last batch.
		setMark := write(g.place.DB, "SET", names.Mark(g.place), strconv.AppendInt(nil, g.end, 10), []byte("GET"))
		units = append(units, Unit{g.place, g.writes[first:], was, g.end, setMark.Args})
	}
	return units
}
